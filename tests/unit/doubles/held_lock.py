"""The deploy lock of a fake host, held by the test's run."""

from pathlib import Path

from roles.engine.steps.lock import new_lock

HELD = new_lock("deploy of site 0123456789ab, clustered")


def hold_lock(state: Path) -> dict[str, str]:
    """Take the lock; return the variables with which a script checks it."""
    state.mkdir(parents=True, exist_ok=True)
    (state / "lock").write_text(HELD.text() + "\n")
    return {
        "state": str(state),
        "redis_state": str(state),
        "lock_file": str(state / "lock"),
        "lock_id": HELD.id,
        "busy_timeout": "5",
    }
