"""Offer updates to lab hosts."""

from collections.abc import Iterator
from contextlib import contextmanager

from tests.lab.rig import Rig

# `build NAME VERSION [FIELD]` makes a package from the folder NAME_VERSION, and `offer SOURCE LABEL
# FILE...` publishes packages.
TOOLS = """set -e; mkdir -p /srv/updates; cd /srv/updates
build() {
    mkdir -p $1_$2/DEBIAN
    printf '%s\\n' "Package: $1" "Version: $2" 'Architecture: all' 'Maintainer: lab' \
        'Description: test' ${3:+"$3"} >$1_$2/DEBIAN/control
    dpkg-deb --build $1_$2 $1_$2.deb
}
sum() { sha256sum $1 | cut -d' ' -f1; }
offer() (
    source=$1 label=$2; shift 2; mkdir -p $source; cp "$@" $source; cd $source
    for file; do
        dpkg-deb -f $file
        printf '%s\\n' "Filename: ./$file" "Size: $(wc -c <$file)" "SHA256: $(sum $file)" ''
    done >Packages
    printf '%s\\n' "Label: $label" "Date: $(date -Ru)" SHA256: \
        " $(sum Packages) $(wc -c <Packages) Packages" >Release
    echo "deb [trusted=yes] file:$PWD ./" >/etc/apt/sources.list.d/lab-$source.list
)
"""
# Containers boot no kernel of their own, so small packages stand in for Debian's.
KERNEL = """build linux-image-lab 1; dpkg -i linux-image-lab_1.deb
mkdir -p linux-image-lab-2_2/boot; touch linux-image-lab-2_2/boot/vmlinuz-2
build linux-image-lab-2 2; build linux-image-lab 2 'Depends: linux-image-lab-2'
offer kernel Debian-Security linux-image-*_2.deb"""

# The only source that is left is for security updates, and offers none.
HIDE_DEBIANS = """mkdir -p /root/debian /var/lib/apt/lab/partial
mv /etc/apt/sources.list* /root/debian; mkdir /etc/apt/sources.list.d
echo 'Dir::State::Lists "/var/lib/apt/lab";' >/etc/apt/apt.conf.d/lab-lists
build lab-unused 1; offer unused Debian-Security lab-unused_1.deb"""
RESTORE_DEBIANS = """rm -rf /srv/updates /var/lib/apt/lab /etc/apt/apt.conf.d/lab-lists
rm -r /etc/apt/sources.list.d; mv /root/debian/* /etc/apt"""


@contextmanager
def without_debians_updates(rig: Rig) -> Iterator[None]:
    """Hide Debian's sources, whose lists take apt seconds to read each time."""
    for host in rig.topology.hosts:
        rig.run(host.name, TOOLS + HIDE_DEBIANS)
    try:
        yield
    finally:
        for host in rig.topology.hosts:
            rig.run(host.name, RESTORE_DEBIANS)


def offer_kernel(rig: Rig, *hosts: str) -> None:
    """Offer a new kernel as a security update."""
    for host in hosts:
        rig.run(host, TOOLS + KERNEL)
