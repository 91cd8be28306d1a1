"""Simulate Ubuntu 24.04 and 26.04 with Debian 13's packages."""

from lab.image import ensure_image_upon, installing

RUST = "/usr/lib/cargo/bin"
RECIPE = " && ".join(
    [
        installing("needrestart", "rust-coreutils", "sudo-rs", "ufw"),
        # Restarts services after each run of apt, without asking.
        """echo '$nrconf{restart} = "a";' >/etc/needrestart/conf.d/automatic.conf""",
        f"ln -s {RUST}/sudo {RUST}/coreutils/* /usr/local/bin",
    ]
)


def ensure_ubuntu_image(base: str) -> str:
    """Return the image's tag, and build it if it is missing. Raises LabError."""
    return ensure_image_upon(base, "like-ubuntu", RECIPE)
