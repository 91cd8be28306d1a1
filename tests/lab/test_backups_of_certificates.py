"""Backups of a site whose certificate the operator keeps on the load balancer."""

import pytest

from lab import commands
from tests.lab.rig import APP, WORKER, Rig

pytestmark = [pytest.mark.light, pytest.mark.sweep]
FOLDER = "/etc/own-certificates"
DIRECTIVES = f"ssl_certificate {FOLDER}/live/cert.pem; ssl_certificate_key {FOLDER}/live/key.pem;"
# Like certbot, the operator points nginx at symlinks.
MAKE_CERTIFICATE = f"""
mkdir -p {FOLDER}/live && cd {FOLDER} &&
openssl req -x509 -newkey rsa:2048 -nodes -days 90 -keyout key.pem -out cert.pem \\
    -subj /CN=shop.test -addext subjectAltName=DNS:shop.test 2>/dev/null &&
ln -s ../key.pem ../cert.pem live/ && echo '{DIRECTIVES}' >ssl.conf"""


def site_with(folder, directives):
    (folder / "site.conf").write_text(
        f"server {{ listen 443 ssl; server_name shop.test; {directives}"
        f" location / {{ proxy_pass http://{APP}; }} }}"
    )
    return f"nginx_site={folder}/site.conf"


def test_included_certificate_is_left_out_and_linked_one_is_restored(tmp_path):
    rig = Rig.of(f"session-test-own-certificate{WORKER}", "bookworm", 1, 1, light=True)
    with rig.running():
        rig.run("lb1", MAKE_CERTIFICATE)
        site = site_with(tmp_path, f"include {FOLDER}/ssl.conf;")
        rig.deploy_well(site)
        backup = commands.backup(rig.topology, site, f"backup_folder={tmp_path}/included")
        assert backup.exit_code == 0, backup.output
        assert "certificate is left out" in backup.output and "A test restore" in backup.output

        site = site_with(tmp_path, DIRECTIVES)
        rig.deploy_well(site)
        backup = commands.backup(rig.topology, site, f"backup_folder={tmp_path}/linked")
        assert backup.exit_code == 0, backup.output
        checksums = f"sha256sum {FOLDER}/live/*"
        before = rig.run("lb1", f"{checksums} && rm -r {FOLDER}")
        (file,) = (tmp_path / "linked").glob("*.tar")
        restore = rig.deploy(site, f"backup={file}", script="restore.py")
        assert restore.exit_code == 0, restore.output
        assert rig.run("lb1", checksums) == before
        rig.run("lb1", "nginx -t")
