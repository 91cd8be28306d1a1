"""Test the visitors' random pictures, and the expected results of edits."""

from io import BytesIO

import pytest
from PIL import Image

from lab.ledger.pictures import EDITS, Pixels, read_pixels
from lab.ledger.truth import edited, uploaded
from session_cluster.shared.visits.walk import PICTURE_SIDE_PIXELS, new_picture


def solid(colour: tuple[int, int, int]) -> Pixels:
    return Pixels(PICTURE_SIDE_PIXELS, PICTURE_SIDE_PIXELS, bytes(colour) * PICTURE_SIDE_PIXELS**2)


def test_new_pictures_are_unique() -> None:
    assert len({new_picture() for _ in range(50)}) == 50


def test_picture_is_small_unless_size_is_given() -> None:
    assert 300 < len(new_picture()) < 3000
    large = new_picture(100_000)
    assert len(large) == 100_000
    pixels = read_pixels(large)
    assert pixels is not None and (pixels.width, pixels.height) == (
        PICTURE_SIDE_PIXELS,
        PICTURE_SIDE_PIXELS,
    )


@pytest.mark.parametrize("content", [b"", b"<html>", new_picture()[:200]])
def test_invalid_picture_has_no_pixels(content: bytes) -> None:
    assert read_pixels(content) is None


@pytest.mark.parametrize(
    ("colour", "luma"),
    [((255, 255, 255), 255), ((255, 0, 0), 76), ((0, 255, 0), 149), ((0, 0, 255), 29)],
)
def test_grayscale_converts_colours_as_the_site_does(
    colour: tuple[int, int, int], luma: int
) -> None:
    assert EDITS[0].makes(solid(colour)) == solid((luma, luma, luma))


def test_crop_keeps_upper_half() -> None:
    image = Image.new("RGB", (PICTURE_SIDE_PIXELS, PICTURE_SIDE_PIXELS), "white")
    image.paste("black", (0, 0, PICTURE_SIDE_PIXELS, PICTURE_SIDE_PIXELS // 2))
    stream = BytesIO()
    image.save(stream, "PNG")
    pixels = read_pixels(stream.getvalue())
    assert pixels is not None
    assert EDITS[1].makes(pixels) == Pixels(
        PICTURE_SIDE_PIXELS,
        PICTURE_SIDE_PIXELS // 2,
        bytes(3 * PICTURE_SIDE_PIXELS * PICTURE_SIDE_PIXELS // 2),
    )


def test_edit_changes_picture_and_repeating_it_does_not() -> None:
    states = [uploaded(new_picture())]
    for edit in EDITS:
        states.append(edited(states[-1], edit))
        assert edited(states[-1], edit) == states[-1]
    assert len(set(states)) == 1 + len(EDITS)
