"""Defines the pydantic types and the base class for the roles' settings, and reserved app names."""

from collections.abc import Mapping
from ipaddress import ip_interface, ip_network
from typing import Annotated, Any

from pydantic import (
    AfterValidator,
    BaseModel,
    BeforeValidator,
    ConfigDict,
    Field,
    StringConstraints,
)

# The app's name also becomes the name of a system user, of systemd units and of folders. So the
# names in the next three lists are reserved.
#
# Users and groups that exist on Debian hosts.
ACCOUNTS = """
root daemon bin sys sync games man lp mail news uucp proxy www-data backup list irc gnats nobody
nogroup adm tty disk kmem dialout fax voice cdrom floppy tape sudo audio dip operator src shadow
utmp video sasl plugdev staff users input sgx kvm render crontab netdev wheel messagebus polkitd
tcpdump uuidd syslog landscape tss lxd ntp chrony admin
"""
# Common systemd units, and the units that the kit installs.
SERVICES = """
nginx redis redis-server redis-sentinel sentinel ssh sshd cron atd dbus rsyslog networking
network-manager networkd resolved timesyncd udev ntpsec ntpd openntpd chronyd apparmor nftables ufw
iptables fail2ban docker containerd apache2 haproxy keepalived postfix exim4 unattended-upgrades
cloud-init qemu-guest-agent console-setup keyboard-setup kmod procps sysstat logrotate
apt-daily apt-daily-upgrade dpkg-db-backup e2scrub-reap fstrim man-db session-cluster
session-cluster-firewall
"""
# Folders of /etc, /usr/share, /var/lib, /var/log and /var/cache, and names with a meaning in nginx
# or Redis.
FOLDERS = """
default apt dpkg systemd init opt ssl security pam profile java openjdk skel terminfo alternatives
ca-certificates kernel network modprobe modules ldap python3 perl debconf doc locale misc zoneinfo
private journal ldconfig adduser ucf python vim initramfs-tools polkit-1 xml-core sgml-base cloud
git os-prober grub plymouth snapd selinux installer wtmp btmp lastlog faillog audit runit
fontconfig dhcp
"""
RESERVED = frozenset((ACCOUNTS + SERVICES + FOLDERS).split())


def _network(value: str) -> str:
    try:
        return str(ip_network(value.strip()))
    except ValueError:
        raise ValueError(_accepted_networks(value)) from None


def _accepted_networks(value: str) -> str:
    """Return the part of an error message that suggests what to write instead of `value`."""
    try:
        host = ip_interface(value.strip())
    except ValueError:
        return 'networks such as ["203.0.113.0/24", "2001:db8::/32"]'
    return f"the network {host.network} or the address {host.ip}"


def _digits_as_text(value: object) -> object:
    return str(value) if type(value) is int else value


def keys_as_text(value: object) -> object:
    """Convert a mapping's keys to strings, so that ports and statuses may be written as numbers."""
    return {str(key): value[key] for key in value} if isinstance(value, Mapping) else value


Port = Annotated[int, Field(ge=1, le=65535)]
UnprivilegedPort = Annotated[int, Field(ge=1024, le=65535)]
Line = Annotated[str, StringConstraints(pattern=r"^[^\x00-\x1f\x7f-\x9f\"]*$")]
TextLine = Annotated[str, StringConstraints(pattern=r"^[^\x00-\x1f\x7f-\x9f]*$")]
ShellCommand = Annotated[str, StringConstraints(pattern=r"^[^\x00]*$")]
EnvironmentName = Annotated[str, StringConstraints(pattern=r"^[A-Z_][A-Z0-9_]*$")]
CookieName = Annotated[str, StringConstraints(pattern=r"^[!#$%&'*+.^_`|~0-9A-Za-z-]*$")]
Network = Annotated[str, AfterValidator(_network)]
# Integers are accepted too, because the --data option parses a label such as 123 as an integer.
Label = Annotated[
    str, StringConstraints(pattern=r"^[A-Za-z0-9._-]{0,40}$"), BeforeValidator(_digits_as_text)
]
KeyPrefix = Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9:._/-]+$")]


def _unreserved(name: str) -> str:
    if name in RESERVED or name.startswith("systemd-"):
        raise ValueError("a name that nothing else on a host uses")
    return name


AppName = Annotated[
    str, StringConstraints(pattern=r"^[a-z][a-z0-9-]{0,30}$"), AfterValidator(_unreserved)
]


def setting(*, example: object, accepts: str | None = None, default: object = ...) -> Any:
    """Declare the pydantic field of a setting.

    `example` is a sample value for docs/settings.md. `accepts` describes the valid values in words,
    for that page and for error messages.

    Defaults normally come from group_data/, which has one file per inventory group. pyinfra ignores
    the file of a group without hosts. So `default` is needed only if the setting belongs to a group
    that may be empty.
    """
    return Field(default, examples=[example], description=accepts)


class RoleSettings(BaseModel):
    """The settings of one role; group_data/ explains them."""

    model_config = ConfigDict(frozen=True, extra="forbid", strict=True, defer_build=True)

    app_name: AppName = setting(
        example="shop",
        accepts="lower-case letters, digits and -, at most 31 characters, starting with a letter",
    )
