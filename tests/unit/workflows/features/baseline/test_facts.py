"""Facts about the hardening of a host."""

from pathlib import Path

from roles.engine.installed_files import checksum
from session_cluster.features.baseline.files import baseline_files
from session_cluster.shared.cluster.paths import Paths
from tests.unit.doubles.folder_host import FolderHost


def test_facts_have_checksum_of_installed_baseline(host: FolderHost) -> None:
    texts = baseline_files()
    Path(host.paths["state"]).mkdir()
    host.write("etc/sshd.conf", texts[Paths.sshd_baseline])
    host.write("etc/kernel.conf", texts[Paths.kernel_baseline])
    assert host.facts().baseline is None
    host.write("state/baseline", "")
    assert host.facts().baseline == checksum(*baseline_files().values())
