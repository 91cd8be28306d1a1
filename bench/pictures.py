"""Creates sessions that contain a picture."""

import httpx

from bench.measure import MeasurementError
from session_cluster.visits.walk import new_picture


def cookie_with_picture(base: str, size: int) -> str:
    """Upload a picture of `size` bytes to a site, and return the visitor's cookies.

    Raises MeasurementError if the site doesn't return the picture.
    """
    with httpx.Client(base_url=base) as visitor:
        upload = visitor.post("/image", files={"image": ("picture.png", new_picture(size))})
        download = visitor.get("/image/raw")
        if not upload.is_redirect or len(download.content) != size:
            raise MeasurementError(
                f"Uploading a picture of {size} bytes returned {upload.status_code}, and "
                f"downloading it {download.status_code} with {len(download.content)} bytes."
            )
        return "; ".join(f"{name}={value}" for name, value in visitor.cookies.items())
