"""Test the route to a host, from its inventory data and ssh's configuration."""

from pathlib import Path

import pytest

from roles.engine.errors import RefusedError
from roles.engine.ssh.route import SshRoute, read_route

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
    ProxyJump me@work@[2001:db8::1]
Host command
    ProxyCommand nc %h %p
    ProxyJump gate
"""


def route(
    folder: Path, hostname: str, configuration: str = CONFIGURATION, **data: object
) -> SshRoute:
    path = folder / "config"
    path.write_text(configuration)
    return read_route("app1", {"ssh_hostname": hostname, "ssh_config_file": str(path), **data})


def error_message(folder: Path, hostname: str, configuration: str) -> str:
    with pytest.raises(RefusedError) as raised:
        route(folder, hostname, configuration)
    return str(raised.value).replace(str(folder), "FOLDER")


@pytest.mark.parametrize(
    ("data", "expected"),
    [
        ({}, ("[192.0.2.11]:2222", ("/keys/front",))),
        ({"ssh_port": 22, "ssh_known_hosts_file": "known"}, ("192.0.2.11", ("known",))),
    ],
)
def test_inventory_overrides_ssh_configuration(tmp_path, data, expected):
    found = route(tmp_path, "front", **data)
    assert (found.known_name, found.known_hosts) == expected


def test_host_without_ssh_hostname_is_looked_up_by_name(tmp_path: Path) -> None:
    path = tmp_path / "config"
    path.write_text("Host app1\nHostName 192.0.2.11\n")
    end = read_route("app1", {"ssh_config_file": str(path)})
    assert (end.name, end.address) == ("app1", "192.0.2.11")


@pytest.mark.parametrize(
    ("hostname", "command"),
    [
        ("192.0.2.12", "ssh -l visitor -p 2200 -W '[192.0.2.12]:22' gate"),
        ("inner", "ssh -J gate -W '[inner]:22' second"),
        ("second", "ssh -l me@work -W '[second]:22' 2001:db8::1"),
        ("command", "nc command 22"),
        ("front", ""),
    ],
)
def test_jump_hosts_become_a_proxy_command(tmp_path, hostname, command):
    assert route(tmp_path, hostname).proxy_command.replace(f" -F {tmp_path}/config", "") == command


def test_route_is_direct_if_ssh_is_not_installed(monkeypatch):
    monkeypatch.setenv("PATH", "")
    found = read_route("without-ssh", {"ssh_user": "deploy"})
    assert (found.user, found.known_name, found.proxy_command) == ("deploy", "without-ssh", "")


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
    for name in ("own file", "other"):
        # ssh refuses an included file that the umask has left writable for the group.
        (tmp_path / name).chmod(0o600)
    configuration = f"""Include "{tmp_path}/own file" {tmp_path}/other
    Match host app1 exec "test %h = app1"
        HostName=192.0.2.11
    Match all
        HostName %h
    """
    parsed = route(tmp_path, "app1", configuration)
    assert parsed.proxy_command.endswith("-W '[192.0.2.11]:22' gate")
    assert route(tmp_path, "other", configuration).proxy_command == ""


@pytest.mark.parametrize("file", ["nowhere", "~/.ssh/config"])
def test_ssh_config_file_that_pyinfra_cannot_find_is_refused(file: str) -> None:
    with pytest.raises(RefusedError, match=r"ssh_config_file of app1, .*, is not a file on this"):
        read_route("app1", {"ssh_config_file": file})


def test_known_hosts_files_may_have_spaces_or_relative_paths(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("relative").touch()
    Path("my hosts").touch()
    files = (f"{tmp_path}/my hosts", f"{tmp_path}/not yet", f"{tmp_path}/plain", "relative")
    quoted = " ".join(f'"{file}"' for file in files)
    assert route(tmp_path, "app1", f"UserKnownHostsFile {quoted}").known_hosts == files


@pytest.mark.parametrize(
    ("printed", "files"), [("none", ()), ("/keys/a /keys/b c", ("/keys/a", "/keys/b c"))]
)
def test_revocation_lists_are_read_as_openssh_10_3_prints_them(printed, files):
    assert SshRoute("app1", {"revokedhostkeys": [printed]}).revocation_lists == files


@pytest.mark.parametrize("option", ["identityfile", "certificatefile"])
def test_tokens_in_paths_are_expanded_as_by_ssh(tmp_path, option):
    # `ssh -G` expands UserKnownHostsFile itself.
    path = "/keys/%%-%C-%h-%i-%k-%L-%l-%n-%p-%r-%u"
    found = route(tmp_path, "app1", f"{option} {path}\nUserKnownHostsFile {path}", ssh_user="me")
    assert found.paths(option) == list(found.known_hosts)
