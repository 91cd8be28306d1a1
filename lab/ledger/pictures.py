"""Decode pictures, and compute the results that the site's edits should have."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from io import BytesIO

from PIL import Image, UnidentifiedImageError

from session_cluster.shared.visits.walk import PICTURE_SIDE_PIXELS


@dataclass(frozen=True)
class Pixels:
    """A decoded picture: its size, and three bytes per pixel."""

    width: int
    height: int
    colours: bytes


@dataclass(frozen=True)
class Edit:
    """An edit that the site offers: the path and fields of its form, and its expected result."""

    path: str
    makes: Callable[[Pixels], Pixels]
    form: Mapping[str, str] = field(default_factory=dict)


def read_pixels(content: bytes) -> Pixels | None:
    """Decode a picture; return None if the bytes are not a picture."""
    try:
        with Image.open(BytesIO(content)) as picture:
            seen = picture.convert("RGB")
    except (UnidentifiedImageError, OSError, SyntaxError):
        return None
    return Pixels(seen.width, seen.height, seen.tobytes())


def _image(pixels: Pixels) -> Image.Image:
    return Image.frombytes("RGB", (pixels.width, pixels.height), pixels.colours)


def _grey(pixels: Pixels) -> Pixels:
    grey = bytearray()
    for at in range(0, len(pixels.colours), 3):
        red, green, blue = pixels.colours[at : at + 3]
        grey += bytes([(299 * red + 587 * green + 114 * blue) // 1000] * 3)
    return Pixels(pixels.width, pixels.height, bytes(grey))


def _cut(pixels: Pixels) -> Pixels:
    half = _image(pixels).crop((0, 0, PICTURE_SIDE_PIXELS, PICTURE_SIDE_PIXELS // 2))
    return Pixels(half.width, half.height, half.tobytes())


# In this order, each edit changes the picture, and repeating an edit changes nothing.
EDITS = (
    Edit("/edit/grayscale", _grey),
    Edit(
        "/edit/crop",
        _cut,
        {
            "x": "0",
            "y": "0",
            "width": str(PICTURE_SIDE_PIXELS),
            "height": str(PICTURE_SIDE_PIXELS // 2),
        },
    ),
)
