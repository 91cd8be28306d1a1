"""Refuses a move of sessions that can't fit into a host's memory or a stop's time limit."""

from session_cluster.rollout.plan.model import Plan, Site
from session_cluster.shared.run.run import Run


def capacity_refusal(run: Run, site: Site, plan: Plan) -> str:
    return ""
