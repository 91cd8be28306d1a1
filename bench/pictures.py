"""Creates sessions that contain a picture."""

from collections.abc import Mapping

import httpx

from bench.measure import MeasurementError
from session_cluster.shared.visits.walk import new_picture


def upload_picture(base: str, size: int) -> dict[str, str]:
    """Upload a picture of `size` bytes to a site, and return the visitor's cookies.

    Raises MeasurementError if the upload fails.
    """
    with httpx.Client(base_url=base, timeout=30) as visitor:
        upload = visitor.post("/image", files={"image": ("picture.png", new_picture(size))})
        if not upload.is_redirect:
            raise MeasurementError(
                f"The upload of a picture of {size} bytes failed with status {upload.status_code}."
            )
        return dict(visitor.cookies)


def cookie_header(cookies: Mapping[str, str]) -> str:
    """Return cookies as the value of a `Cookie` header."""
    return "; ".join(f"{name}={value}" for name, value in cookies.items())


def cookie_with_picture(base: str, size: int) -> str:
    """Upload a picture, and return the `Cookie` header that gets it.

    Raises MeasurementError if the site doesn't return the picture.
    """
    cookie = cookie_header(upload_picture(base, size))
    download = httpx.get(f"{base}/image/raw", headers={"Cookie": cookie})
    if len(download.content) != size:
        raise MeasurementError(
            f"The download of a picture of {size} bytes returned {download.status_code} "
            f"with {len(download.content)} bytes."
        )
    return cookie
