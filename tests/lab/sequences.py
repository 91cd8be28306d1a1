"""Play the state machine's events on a lab and in its model, and compare the slots."""

from tests.lab import releases
from tests.lab.agreement import NO_LOSS
from tests.lab.rig import STICKY, wait_until
from tests.unit.doubles.tomcat import App
from tests.unit.workflows.rollout.model import LINGER, Model

# Requests are held for one start, or two if it fails. These are slow next to other labs.
PATIENT = "readiness_timeout=280"


def play(event, model, rig, store, folder):
    """Let an event happen in both; `linger` is a release in sticky whose linger ends."""
    if event == "rollback":
        model.rollback()
        rig.deploy_well(PATIENT, script="rollback.py")
    elif event == "drain":
        model.run(draining="move")
        rig.deploy_well(f"session_profile={store}", script="drain.py")
    elif event == "fail":
        model.deploy("sticky", fails_on=["app1"])
        write = releases.light_that_answers_500 if rig.topology.light else releases.that_answers_500
        bad = write(folder / "bad.jar")
        outcome = rig.deploy(STICKY, bad, "smoke_timeout=3", PATIENT)
        assert "health check failed: smoke" in outcome.output
    elif event == "linger":
        # The model's linger lasts a whole session timeout, so a draining slot without visitors
        # would stop. Add enough sessions that nginx routes some to each server by their IDs.
        for _ in range(4):
            model.arrive()
        model.lingers = True
        label = model.deploy("sticky")
        model.lingers = False
        rig.deploy_well(STICKY, f"release_label={label}", "linger=20s")
        model.wait(LINGER + 60)
        wait_until(lambda: all(label in rig.slots(n)["draining"]["revision"] for n in model.hosts))
    else:
        label = model.deploy(event)
        ended = rig.deploy_well(f"session_profile={event}", f"release_label={label}", PATIENT)
        assert NO_LOSS in ended.output


def label_of(revision):
    return revision.partition(".")[0].partition("-")[2] or "r1"


def model_of(rig, store):
    """Return the model of a lab after its first deploy, which had this session profile."""
    model = Model({name: {} for name in rig.members("app")})
    for host in model.hosts.values() if rig.topology.light else ():
        # The light app can't take part in a handover.
        host.systemd.usual_app = App(knows_handover=False)
    model.deploy(store)
    return model


def assert_slots_match(rig, model):
    in_lab = {
        (name, state, label_of(slot["revision"]), slot["store"])
        for name in model.hosts
        for state, slot in rig.slots(name).items()
    }
    in_model = {(s.server, s.state, s.revision, s.profile) for s in model.slots() if s.revision}
    assert in_lab == in_model, f"lab: {sorted(in_lab)}, model: {sorted(in_model)}"
