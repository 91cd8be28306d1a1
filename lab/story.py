"""Upload a picture as a visitor, and show the session that this creates in Redis."""

from io import BytesIO

import httpx
from PIL import Image

from lab.lab import Lab
from session_cluster.shared.cluster.paths import Paths

MOST_KEYS = 10_000
STATE = "/var/lib/session-cluster"


def listing(lab: Lab, namespace: str) -> str:
    """Return the session keys, as redis-cli prints them."""
    return ask_redis(lab, f"SCAN 0 MATCH '{namespace}:*' COUNT {MOST_KEYS}")


class Visitor:
    """Somebody who uploads a picture, and keeps their cookies like a browser."""

    def __init__(self, lab: Lab, picture: Image.Image | None = None) -> None:
        # Nobody closes the client, so it must keep no connection open.
        self._client = httpx.Client(
            base_url=lab.url, follow_redirects=True, timeout=60, headers={"Connection": "close"}
        )
        stream = BytesIO()
        (picture or Image.linear_gradient("L")).save(stream, "PNG")
        self._picture = stream.getvalue()

    def upload(self) -> None:
        self._client.get("/image").raise_for_status()
        files = {"image": ("gradient.png", self._picture, "image/png")}
        self._client.post("/image", files=files).raise_for_status()

    def missing_picture(self) -> str | None:
        """Describe the response that the visitor gets instead of the picture; None if it comes."""
        response = self._client.get("/image/raw")
        return None if response.content == self._picture else f"status {response.status_code}"

    @property
    def cookie_in_memory(self) -> str:
        return self._client.cookies["JSESSIONID"]


def server_of(lab: Lab, visitor: Visitor) -> str:
    """Return the app server that has a visitor's session in memory."""
    slot_id = visitor.cookie_in_memory.rpartition(".")[2]
    search = f"grep -rsx slot_id={slot_id} {STATE}/*/slots/*/checked/record || true"
    servers = (host.name for host in lab.topology.hosts if host.group == "app")
    return next(name for name in servers if lab.run(name, search))


def fields(lab: Lab, key: str) -> str:
    """Return the fields of a session's hash, as redis-cli prints them."""
    return ask_redis(lab, f"HKEYS {key}")


def ask_redis(lab: Lab, command: str) -> str:
    """Run a command as Redis's administrator and return the reply, as redis-cli prints it."""
    # Only the administrator may list all keys: an app's user can access only its own.
    password = f"$(cat {Paths.redis_admin_password_file})"
    names = [host.name for host in lab.topology.hosts]
    # In a lab of one host, that has all roles.
    host = "redis1" if "redis1" in names else names[0]
    return lab.run(host, f'REDISCLI_AUTH="{password}" redis-cli --no-raw {command}').strip()
