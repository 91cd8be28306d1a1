"""Test the route to a host, from its inventory data and ssh's configuration."""

from pathlib import Path

import pytest
from paramiko import ECDSAKey

from roles.engine.errors import RefusedError
from roles.engine.ssh.route import Route, Stop, read_route

CONFIGURATION = """\
Host front
    HostName 192.0.2.11
    Port 2222
    UserKnownHostsFile /keys/front
Host 192.0.2.*
    ProxyJump visitor@gate:2200
Host gate
    HostName 203.0.113.1
    StrictHostKeyChecking accept-new
Host inner
    ProxyJump gate,second
Host second
    ProxyJump third
Host command
    ProxyCommand nc %h %p
    ProxyJump gate
"""
GATE = Stop("gate", "203.0.113.1", 22, ("~/.ssh/known_hosts",), "accept-new")


def route(folder: Path, hostname: str, configuration: str = CONFIGURATION, **data: object) -> Route:
    path = folder / "config"
    path.write_text(configuration)
    return read_route("app1", {"ssh_hostname": hostname, "ssh_config_file": str(path), **data})


def error_message(folder: Path, hostname: str, configuration: str) -> str:
    with pytest.raises(RefusedError) as raised:
        route(folder, hostname, configuration)
    return str(raised.value).replace(str(folder), "FOLDER")


def test_alias_is_resolved_by_ssh_configuration(tmp_path: Path) -> None:
    assert route(tmp_path, "front").end == Stop("front", "192.0.2.11", 2222, ("/keys/front",))


def test_inventory_overrides_ssh_configuration(tmp_path: Path) -> None:
    end = route(tmp_path, "front", ssh_port=22, ssh_known_hosts_file="known").end
    assert end == Stop("front", "192.0.2.11", 22, ("known",))


def test_host_without_ssh_hostname_is_looked_up_by_name(tmp_path: Path) -> None:
    path = tmp_path / "config"
    path.write_text("Host app1\nHostName 192.0.2.11\n")
    end = read_route("app1", {"ssh_config_file": str(path)}).end
    assert (end.name, end.address) == ("app1", "192.0.2.11")


def test_jump_host_can_be_set_by_pattern(tmp_path: Path) -> None:
    (jump,) = route(tmp_path, "192.0.2.12").jumps
    assert (jump.name, jump.address, jump.port) == ("gate", "203.0.113.1", 2200)


def test_jump_host_comes_after_its_own_jump_hosts(tmp_path: Path) -> None:
    jumps = route(tmp_path, "inner").jumps
    assert jumps[0] == GATE
    assert [jump.name for jump in jumps] == ["gate", "third", "second"]


def test_proxy_command_replaces_jump_hosts(tmp_path: Path) -> None:
    parsed = route(tmp_path, "command")
    assert (parsed.proxy_command, parsed.jumps) == ("nc command 22", ())


def test_route_has_defaults_without_any_configuration(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    end = Stop("app1", "app1", 22, ("~/.ssh/known_hosts",))
    assert read_route("app1", {}) == Route(end, (), None, tmp_path / ".ssh/config")


@pytest.mark.parametrize(
    ("hostname", "configuration", "problem"),
    [
        (
            "a",
            "Host a\nProxyJump b\nHost b\nProxyJump a",
            "makes a its own jump host: exclude it from the pattern that sets the jump host, as in "
            "`Host 10.0.0.* !a`.",
        ),
        ("app1", "nonsense", "can't be read for app1 (FOLDER/config line 1: no argument after"),
        ("app1", "Port many", "can't be read for app1 (FOLDER/config line 1: Bad port 'many'"),
    ],
)
def test_unusable_ssh_configuration_is_refused(
    tmp_path: Path, hostname: str, configuration: str, problem: str
) -> None:
    message = error_message(tmp_path, hostname, configuration)
    assert message.startswith(f"ssh's configuration FOLDER/config {problem}")


def test_configuration_is_interpreted_as_by_ssh(tmp_path: Path) -> None:
    # Several files in one Include, options after it, Match exec, ProxyJump none, and port 22.
    (tmp_path / "own file").write_text("Host app1\nProxyJump gate\nHost gate\nPort 22\n")
    (tmp_path / "other").write_text("Host other\nProxyJump none\n")
    configuration = f"""Include "{tmp_path}/own file" {tmp_path}/other
    Match host app1 exec "test %h = app1"
        HostName=192.0.2.11
    Match all
        HostName %h
    """
    parsed = route(tmp_path, "app1", configuration)
    assert parsed.end.address == "192.0.2.11"
    assert [(jump.name, jump.port) for jump in parsed.jumps[-1:]] == [("gate", 22)]
    assert route(tmp_path, "other", configuration).jumps == ()


@pytest.mark.parametrize("file", ["nowhere", "~/.ssh/config"])
def test_ssh_config_file_that_pyinfra_cannot_find_is_refused(file: str) -> None:
    with pytest.raises(RefusedError, match=r"ssh_config_file of app1, .*, is not a file on this"):
        read_route("app1", {"ssh_config_file": file})


@pytest.mark.parametrize(
    ("checking", "address", "is_unknown"),
    [
        (None, "192.0.2.1", False),
        (None, "192.0.2.2", True),
        ("ask", "192.0.2.2", True),
        ("yes", "192.0.2.2", True),
        ("accept-new", "192.0.2.2", False),
        ("no", "192.0.2.2", False),
    ],
)
def test_server_is_unknown_if_pyinfra_would_ask_or_refuse(
    tmp_path: Path, checking: str | None, address: str, is_unknown: bool
) -> None:
    known_hosts = tmp_path / "known_hosts"
    key = ECDSAKey.generate()
    known_hosts.write_text(f"[192.0.2.1]:2222 {key.get_name()} {key.get_base64()}\n")
    assert (
        Stop("gate", address, 2222, (str(known_hosts), "nowhere"), checking).is_unknown
        == is_unknown
    )
