"""Local: the profile loses sessions by design, so there is no session to follow."""

from roles.engine.member import Member
from tests.verify.deployed import Deployed
from tests.verify.evidence import Evidence


def test_sessions_are_kept(lb: Member, deployed: Deployed, evidence: Evidence) -> None:
    deployed.check_profile(evidence)
    evidence.skip_sessions(lb.name, "the profile local doesn't keep them. Use sticky or clustered")
