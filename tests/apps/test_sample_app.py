"""Run the sample app's own tests with Spring Boot 3 and 4."""

import subprocess

import pytest

from lab.topology import PROJECT


@pytest.mark.thorough
@pytest.mark.parametrize("version", ["boot4", "boot3"])
def test_sample_app_passes_its_own_tests(version):
    command = ["setup/sample-app.sh", "test", version]
    result = subprocess.run(command, cwd=PROJECT, capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr
