"""Rolls a release and its settings out to the app servers, and keeps the visitors' sessions.

Read the package in this order:

plan/model.py       defines the slots, the goal, and a plan's steps
plan/planner.py     decides the steps, as a pure function
current_plan.py     reads the hosts for the planner, and plans again after a failure
rollout.py          builds the objects of a rollout, and follows the plan step by step
runner.py           executes a step, using slots.py, load_balancers.py and handover.py
check_policy.py     chooses a step's checks, which checks.py runs
returning/          checks between the steps that a test visitor's session still works
recovery.py         restores a working site after a failure

observing.py and goals.py build the planner's input from the hosts' facts and the settings.
announcement.py describes the plan to the user, and progress.py prints the steps as they run.
"""
