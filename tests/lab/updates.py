"""Offer updates to lab hosts."""

from tests.lab.rig import Rig

# Containers boot no kernel of their own, so a small package stands in for Debian's.
KERNEL = """set -e; mkdir -p /srv/updates/kernel/DEBIAN /srv/updates/kernel/boot; cd /srv/updates
build() {
    printf '%s\\n' 'Package: linux-image-lab' "Version: $1" 'Architecture: all' \
        'Maintainer: lab' 'Description: kernel' >kernel/DEBIAN/control
    dpkg-deb --build kernel kernel.deb
}
rm -f kernel/boot/*; build 1; dpkg -i kernel.deb
touch kernel/boot/vmlinuz-2; build 2
sum() { sha256sum $1 | cut -d' ' -f1; }
{
    cat kernel/DEBIAN/control; echo 'Filename: ./kernel.deb'
    echo "Size: $(wc -c <kernel.deb)"; echo "SHA256: $(sum kernel.deb)"
} >Packages
printf '%s\\n' 'Label: Debian-Security' "Date: $(date -Ru)" SHA256: \
    " $(sum Packages) $(wc -c <Packages) Packages" >Release
echo 'deb [trusted=yes] file:/srv/updates ./' >/etc/apt/sources.list.d/updates.list"""


def offer_kernel(rig: Rig, *hosts: str) -> None:
    """Offer a new kernel as a security update."""
    for host in hosts:
        rig.run(host, KERNEL)


def outdate(rig: Rig, group: str, package: str) -> None:
    """Lower the version in dpkg's records, so that Debian's real package is an update."""
    lower = (
        f"v=$(dpkg-query -W -f '${{Version}}' {package}); sed -i \"s/ $v\\(\\$\\|)\\)/ $v~\\1/g\""
    )
    for host in rig.members(group):
        rig.run(host, f"{lower} /var/lib/dpkg/status")
