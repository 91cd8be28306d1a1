"""facts.sh on any host: its system, ports, lock and previous deploys."""

import os
import socket
import subprocess
import time
from hashlib import sha256
from pathlib import Path

import pytest

from roles.agent.redis.facts import RedisUser
from roles.agent.slots.facts import Revision
from roles.engine.steps.lock import new_lock
from session_cluster.features.virtual_ip.facts import FoundKeepalived, VirtualAddress
from session_cluster.shared.run.gathering import OPENS_IPV6_SOCKET
from tests.unit.doubles.folder_host import FolderHost


def test_new_host_reports_its_system_and_no_deploy(host: FolderHost) -> None:
    found = host.facts()
    assert found.system and found.user and found.memory_mb > 0
    assert found.processors > 0 and found.open_files_limit > 0
    assert set(found.free_mb) == {"/opt", "/var", "/etc"}
    assert found.packages == ("dpkg",)
    assert found.release is found.fingerprint is found.healthy is found.lb_installed is None
    assert not (found.installed or found.upstream or found.revisions)
    assert not found.active and not found.slot("active").is_fresh and not found.site_enabled


def test_failure_of_the_agent_fails_the_whole_script(host: FolderHost) -> None:
    host.write("state/slots/blue/checked/record", "slot_port=1\nslot_store=sticky\n")
    (host.folder / "state/history").mkdir()
    with pytest.raises(subprocess.CalledProcessError) as failure:
        host.facts()
    assert "state/history" in failure.value.stdout.splitlines()[-1]


def test_killed_part_fails_the_whole_script(host: FolderHost) -> None:
    host.write("bin/dpkg-query", "#!/bin/sh\nkill -KILL $PPID\n").chmod(0o755)
    with pytest.raises(subprocess.CalledProcessError):
        host.facts()


def test_host_has_ipv6_if_it_can_open_ipv6_socket(host: FolderHost) -> None:
    try:
        socket.socket(socket.AF_INET6).close()
        opened = True
    except OSError:
        opened = False
    assert host.facts().ipv6 is opened
    no_socket = OPENS_IPV6_SOCKET.replace("': <", "'ulimit -n 3; : <")
    assert host.facts(opens_ipv6_socket=no_socket).ipv6 is False


def test_missing_folder_has_free_space_of_root_folder(host: FolderHost) -> None:
    df = '#!/bin/sh\nshift 2\necho "Avail"\nfor folder; do echo " ${#folder}00 0 0"; done\n'
    host.write("bin/df", df).chmod(0o755)
    assert host.facts(folders="/not-there /var").free_mb == {"/not-there": 100, "/var": 400}


def test_port_is_reported_with_its_running_process_and_unit(host: FolderHost) -> None:
    ended = subprocess.Popen(["true"])
    ended.wait()
    own = os.getpid()
    holders = "".join(f'(("it",pid={pid},fd=3))' for pid in (ended.pid, own))
    sockets = "".join(
        f"tcp LISTEN 0 9 {any_}:1 {any_}:* users:{holders}\n" for any_ in ("*", "[::]")
    )
    host.write("bin/ss", f"#!/bin/sh\ncat <<'END'\n{sockets}END\n").chmod(0o755)
    unit = subprocess.check_output(["ps", "-o", "unit=", "-p", str(own)], text=True).strip()
    (listener,) = host.facts().listeners
    assert (listener.port, listener.unit) == (1, unit)
    assert listener.command == Path("/proc/self/comm").read_text().strip()


def test_checksum_of_redis_is_reported(host: FolderHost) -> None:
    assert host.facts().redis is None
    host.write("etc/users.acl", "")
    host.write("redis/loaded", "0123abcd  -\n")
    assert host.facts().redis == "0123abcd"


def test_state_after_previous_deploys_is_reported(host: FolderHost) -> None:
    host.write("etc/site.service", "[Service]")
    host.write("etc/instance.env", 'SERVER_PORT="8081"\n')
    host.write("state/previous", "r1.1")
    host.write("state/history", "r1.1\nr3.1\nr2.1\n")
    host.write("state/rolled-back", "r3.1\n")
    host.write("state/moved", "")
    for name, fingerprint in {"r1.1": "f1", "r2.1": "f2", ".new": "f3"}.items():
        host.write(f"state/revisions/{name}/release", f"{name[:2]}\n")
        host.write(f"state/revisions/{name}/fingerprint", f"{fingerprint}\n")
        environment = "# Made by the deploy. Session profile: sticky\n"
        host.write(f"state/revisions/{name}/environment", environment)
    (host.folder / "state/healthy").symlink_to("revisions/r2.1")
    host.write("redis/loaded", "loaded  -\n")
    found = host.facts()
    assert (found.port, found.previous, found.moved) == (8081, "r1.1", True)
    assert (found.revision, found.healthy) == ("r2.1", "f2")
    assert found.revisions == (
        Revision("r1.1", "r1", "f1", "sticky"),
        Revision("r2.1", "r2", "f2", "sticky"),
    )
    assert (found.history, found.rolled_back) == (("r1.1", "r3.1", "r2.1"), ("r3.1",))
    assert (found.redis, found.redis_files) == ("loaded", None)
    host.write("etc/redis.password", "5e55ion")
    host.write("etc/session-cluster.conf", "port 1\nmaxmemory 1187mb\n")
    users = host.write("etc/users.acl", "user default on ~* &*\nuser shop on ~shop:* ~c:*\n")
    found = host.facts()
    files = b"port 1\nmaxmemory 1187mb\n" + users.read_bytes()
    assert found.redis_files == sha256(files).hexdigest()
    assert found.redis_listens == 1
    assert found.redis_users == (RedisUser("default", ("",)), RedisUser("shop", ("shop:", "c:")))
    assert found.redis_memory_mb == 1187
    assert (found.redis, found.sessions_in_redis) == ("loaded", None)


def test_lock_is_reported_with_its_age(host: FolderHost) -> None:
    file = host.write("state/lock", new_lock("deploy").text() + "\n")
    renewed_at = time.time() - 600
    os.utime(file, (renewed_at, renewed_at))
    found = host.facts()
    assert found.lock == file.read_text().strip() and 600 <= found.lock_age < 660


def test_lock_released_while_facts_are_read_is_not_reported(host: FolderHost) -> None:
    lock = host.write("state/lock", new_lock("deploy").text() + "\n")
    host.write("bin/stat", f'#!/bin/sh\nrm -f {lock}\nexec /usr/bin/stat "$@"\n').chmod(0o755)
    assert host.facts().lock is None


def test_configuration_of_keepalived_is_reported(host: FolderHost) -> None:
    folder = "keepalived/session-cluster"
    assert host.facts().keepalived == FoundKeepalived()
    conf = host.write("keepalived/keepalived.conf", "global_defs {\n}\n")
    assert host.facts().keepalived.conf == "others"
    conf.write_text(f"include {host.folder}/{folder}/*.conf\n")
    assert host.facts().keepalived.conf == "joined"
    conf.write_text("# Made by the deploy\n")
    host.write(f"{folder}/192.0.2.9.conf", "    virtual_router_id 9\n")
    host.write("nginx/blog", "# Virtual address: 192.0.2.9 at 80\n")
    found = host.facts().keepalived
    assert found.conf == sha256(conf.read_bytes()).hexdigest()
    assert found.files == (sha256(b"    virtual_router_id 9\n").hexdigest(),)
    assert found.addresses == (VirtualAddress("192.0.2.9", 9, ("blog",)),)


@pytest.mark.parametrize("spelling", [str.lower, str], ids=["OpenSSH 9", "OpenSSH 10.5"])
@pytest.mark.parametrize("subsystem", ["", "Subsystem sftp internal-sftp"])
def test_options_of_sshd_are_read_in_any_case(host, spelling, subsystem):
    options = spelling(f"MaxSessions 3\n{subsystem}")
    host.write("bin/sshd", f"#!/bin/sh\necho '{options}'").chmod(0o755)
    found = host.facts()
    assert (found.max_sessions, found.lacks_sftp) == (3, not subsystem)
