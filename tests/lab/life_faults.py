"""The faults that strike a run of a site's life, and how the operator removes their causes."""

from contextlib import suppress

from lab.errors import LabError
from tests.lab.rig import REDIS_ADMIN, wait_until

# Faults of the release, as the counter's environment variables.
BAD_RELEASES = {"no start": {"CRASH_AFTER": "no number"}, "500": {"COUNT_FAILS": "true"}}
SERVER_FAULTS = ("crash", "reboot", "lost connection", "full disk")
REDIS_FAULTS = ("full Redis", "Redis restarts", "Redis restarts empty")
FAULTS = (*BAD_RELEASES, *SERVER_FAULTS, *REDIS_FAULTS)

FOLDERS = "/etc /var/log /var/lib/redis /var/lib/session-cluster /var/lib/session-cluster-sessions"
# A lab's hosts write to this machine's disk. This script keeps what a run changes on a small disk
# in memory instead. `save` stops all processes and copies it back, for a power cut.
SMALL_DISK = {
    "/usr/local/sbin/small-disk": f"""#!/bin/sh
case $1 in
mount)
    mkdir -p /srv/root /srv/small
    mount --bind / /srv/root
    mount -t tmpfs -o size=200m none /srv/small
    for folder in {FOLDERS}; do
        [ -d $folder ] || continue
        mkdir -p /srv/small$folder
        cp -a $folder/. /srv/small$folder
        mount --bind /srv/small$folder $folder
    done
    ;;
save)
    kill -STOP -1
    for folder in {FOLDERS}; do
        [ -d /srv/small$folder ] || continue
        find /srv/root$folder -mindepth 1 -delete 2>/dev/null
        cp -a $folder/. /srv/root$folder
    done
    ;;
esac
""",
    "/etc/systemd/system/small-disk.service": """[Unit]
DefaultDependencies=no
Before=sysinit.target systemd-journal-flush.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/small-disk mount
[Install]
WantedBy=sysinit.target
""",
}
FILL_REDIS = (
    "for n = 1, 9000 do redis.pcall('SETEX', 'filler:' .. n, 86400, string.rep('x', 999)) end"
)
KILL_REDIS = "systemctl kill --signal=KILL redis-server || true"


def install_small_disks(rig):
    """Call this after the first deploy. The servers reboot."""
    for server in rig.members("app"):
        for path, text in SMALL_DISK.items():
            rig.run(server, f"cat >{path} <<'END'\n{text}END\nchmod 755 {path}")
        rig.run(server, "systemctl enable -q small-disk")
        rig.container(server).restart()


def _redis_host(rig):
    return (rig.members("redis") or rig.members("app"))[0]


def _on_redis(rig, script):
    # A site that has never been `clustered` has no Redis.
    rig.run(_redis_host(rig), f"! systemctl is-active -q redis-server || {{ {script}; }}")


def strike(rig, fault, server, hits_new_jvm):
    if fault == "crash":
        which = "--newest" if hits_new_jvm else "--oldest"
        rig.run(server, f"pkill -KILL {which} -x java || true")
    elif fault == "reboot":
        rig.run(server, "exec /usr/local/sbin/small-disk save")
        rig.container(server).restart(timeout=0)
    elif fault == "lost connection":
        rig.run(server, "pkill -KILL -f '^sshd: admin' || true")
    elif fault == "full disk":
        rig.run(server, "cat /dev/zero >/srv/small/full 2>/dev/null || true")
    elif fault == "full Redis":
        fill = f'{REDIS_ADMIN} eval "{FILL_REDIS}" 0'
        _on_redis(rig, f"{fill}; {REDIS_ADMIN} config set maxmemory 8mb")
    elif fault == "Redis restarts":
        _on_redis(rig, KILL_REDIS)
    elif fault == "Redis restarts empty":
        _on_redis(rig, f"{REDIS_ADMIN} flushall; {KILL_REDIS}")


def remove_cause(rig, fault, server):
    if fault == "full disk":
        rig.run(server, "rm -f /srv/small/full")
    elif fault == "full Redis":
        limit = "$(sed -n 's/^maxmemory //p' /etc/redis/*.conf | tail -n 1)"
        delete = f"{REDIS_ADMIN} --scan --pattern 'filler:*' | xargs -r env {REDIS_ADMIN} del"
        _on_redis(rig, f"{REDIS_ADMIN} config set maxmemory {limit}; {delete}")


def await_rest(rig, servers):
    """Wait until the hosts have done what they do by themselves after a fault."""
    is_at_rest = """
        case $(systemctl is-system-running) in running | degraded) ;; *) exit 1 ;; esac
        for slot in /var/lib/session-cluster/*/slots/*/; do
            [ ! -e $slot/suspended ] || exit 1
            port=$(sed -n 's/^slot_port=//p' $slot/checked/record 2>/dev/null)
            [ -z "$port" ] || ss -Hltn sport = :$port | grep -q . || exit 1
        done
        ! systemctl is-enabled -q redis-server 2>/dev/null || systemctl is-active -q redis-server
    """

    def rests(host):
        with suppress(LabError):
            return rig.run(host, is_at_rest) is not None

    for host in dict.fromkeys([*servers, _redis_host(rig)]):
        wait_until(lambda host=host: rests(host))
