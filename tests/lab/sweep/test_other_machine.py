"""`make test` sets up a bare Debian 13 for a user with sudo, and the tests without a lab pass.

The tests otherwise run only where the developer works: perhaps as root, and with tools that the
set-up doesn't install. The container has no Docker engine, so the main job's story is left out.
"""

import re
import subprocess
from pathlib import Path

import pytest

from lab.image import PACKAGES, ensure_image, ensure_image_upon, installing
from lab.topology import PROJECT

pytestmark = pytest.mark.sweep

# What the README asks for. The lab's image has the user admin, who may use sudo.
UNWANTED = " ".join(sorted(set(PACKAGES) - {"ca-certificates", "sudo"}))
PURGE = f"apt-get purge -qq --auto-remove --allow-remove-essential {UNWANTED} >/dev/null"
BARE = f"{PURGE} && {installing('git', 'make')}"
# A proxy on the way to the package indexes may need the CAs that were added to this machine.
LOCAL_CAS = Path("/usr/local/share/ca-certificates")
WITHOUT_LAB = (
    'CORE="packages -- python core-jars -- lint core-tests"'
    ' TESTS="tests/apps tests/browser tests/unit"'
)
# A login gives the user's own PATH, without /usr/sbin, and umask.
SCRIPT = f"""
update-ca-certificates >/dev/null
su --login admin --command 'mkdir "my kit" && cd "my kit" && tar -x && make test {WITHOUT_LAB}'
echo "Enabled at boot: $(ls /etc/systemd/system/multi-user.target.wants | xargs)"
"""


def checkout_as_archive():
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.check_output(listing, cwd=PROJECT) + b".git\0"
    archive = ["tar", "--create", "--null", "--ignore-failed-read", "--files-from=-"]
    return subprocess.check_output(archive, input=names, cwd=PROJECT)


def test_tests_without_a_lab_pass_for_an_ordinary_user_on_a_bare_debian_13():
    image = ensure_image_upon(ensure_image("trixie"), "laptop", BARE)
    mounts = [f"--volume={LOCAL_CAS}:{LOCAL_CAS}:ro"] if LOCAL_CAS.is_dir() else []
    container = ["docker", "run", "--rm", "--init", "--interactive", *mounts, image]
    ended = subprocess.run(
        [*container, "sh", "-ec", SCRIPT],
        input=checkout_as_archive(),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )
    output = ended.stdout.decode(errors="replace")
    print(output)
    assert ended.returncode == 0
    passed, skipped = re.findall(r"^(\d+) passed, 0 failed, (\d+) skipped$", output, re.M)[0]
    # Only tests that need root or a network namespace may be skipped.
    assert int(passed) > 100 * int(skipped)
    assert not re.search("Enabled at boot: .*(nginx|redis)", output)
