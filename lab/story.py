"""Upload a picture as a visitor, and show the session that this creates in Redis."""

from base64 import b64decode
from io import BytesIO

import httpx
from PIL import Image

from lab.lab import Lab
from session_cluster.shared.cluster.paths import Paths

MOST_KEYS = 10_000


def listing(lab: Lab, namespace: str) -> str:
    """Return the session keys, as redis-cli prints them."""
    return ask_redis(lab, f"SCAN 0 MATCH '{namespace}:*' COUNT {MOST_KEYS}")


def upload_through_the_lb(lab: Lab) -> str:
    """Upload a picture as a visitor does, and return the session's UUID."""
    stream = BytesIO()
    Image.linear_gradient("L").save(stream, "PNG")
    files = {"image": ("gradient.png", stream.getvalue(), "image/png")}
    with httpx.Client(base_url=lab.url, follow_redirects=True) as visitor:
        visitor.get("/image").raise_for_status()
        visitor.post("/image", files=files).raise_for_status()
        return b64decode(visitor.cookies["SESSION"]).decode()


def fields(lab: Lab, key: str) -> str:
    """Return the fields of a session's hash, as redis-cli prints them."""
    return ask_redis(lab, f"HKEYS {key}")


def forget(lab: Lab, key: str) -> None:
    """Delete a session."""
    ask_redis(lab, f"DEL {key}")


def ask_redis(lab: Lab, command: str) -> str:
    """Run a command as Redis's administrator and return the reply, as redis-cli prints it."""
    # Only the administrator may list all keys: an app's user can access only its own.
    password = f"$(cat {Paths.redis_admin_password_file})"
    return lab.run("redis1", f'REDISCLI_AUTH="{password}" redis-cli --no-raw {command}').strip()
