"""Brings the app servers to a revision, and keeps their sessions. Read it in this order:

plan/model.py       slots, the goal, and a plan's steps
plan/planner.py     decides the steps, as a pure function
runner.py           carries them out, with slots.py, load_balancers.py and checks.py
returning/          checks between the steps that a visitor's session survives them
recovery.py         returns to a state that serves visitors after a failure

observing.py and goals.py make the planner's input from facts and settings. announcement.py and
progress.py put its output into words.
"""
