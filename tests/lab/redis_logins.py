"""Read the passwords of a lab's Redis hosts, and check if they are still accepted."""

from session_cluster.shared.cluster.paths import Paths
from tests.lab.rig import APP, Rig

FILES = {
    "default": Paths.redis_admin_password_file,
    APP: f"/etc/redis/{APP}.password",
    Paths.sentinel_user: Paths.sentinel_password_file,
}
# Matches what an app logs when Redis refuses its login. Lettuce reports the second error if the
# connection has closed before Lettuce begins to wait for the result of the login.
REFUSED_LOGIN = "(WRONGPASS|RedisHandshakeHandler not registered)"
Passwords = dict[tuple[str, str], str]


def passwords(rig: Rig) -> Passwords:
    """Return the password of each user on each Redis host."""
    found = {
        (host, user): rig.run(host, f"cat {file} 2>/dev/null || true")
        for host in rig.members("redis")
        for user, file in FILES.items()
    }
    return {login: password for login, password in found.items() if password}


def refused(rig: Rig, known: Passwords) -> bool:
    """Return whether Redis and Sentinel refuse all of these passwords."""
    answers = [
        rig.run(host, f"REDISCLI_AUTH={password} redis-cli --user {user} -p {port} ping 2>&1")
        for (host, user), password in known.items()
        for port in (6379, 26379)
        if port == 6379 or (host, Paths.sentinel_user) in known
    ]
    return all("WRONGPASS" in answer and "PONG" not in answer for answer in answers)
