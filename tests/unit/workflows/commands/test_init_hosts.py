"""Hosts and keys for `init`, written as for ssh. No test connects to a host."""

import pytest

from roles.engine.errors import RefusedError
from roles.engine.ssh import route as ssh_route
from session_cluster.commands.init.answers import Answers, ask_artifact, ask_ssh_key
from session_cluster.commands.init.hosts import Host, NamedHosts
from tests.unit.doubles.jars import write_jar

IP = "192.0.2.1"


def read(**given):
    hosts = NamedHosts()
    hosts.ask(Answers(dict.fromkeys(("host", "lb", "app", "redis")) | given), uses_redis=True)
    return hosts


@pytest.mark.parametrize(
    "text", [f"me@{IP}:2222", f"ssh://me@{IP}:2222/", f"ssh -p 2222 me@{IP}", f"me@{IP} -p2222"]
)
def test_one_host_gets_all_roles(text):
    hosts, name = read(host=text), f"{IP}-2222"
    assert hosts.by_name == {name: Host(name, IP, 2222, "me", IP)}
    assert hosts.groups == {"lb": [name], "app": [name], "redis": [name]}


@pytest.mark.parametrize(("text", "port"), [("2001:db8::1", None), ("[2001:db8::1]:22", 22)])
def test_ipv6_address_may_have_a_port(text, port):
    assert read(host=f"vm=me@{text}").by_name["vm"] == Host(
        "vm", "2001:db8::1", port, "me", "2001:db8::1"
    )


def test_host_is_recognized_by_its_name_or_address():
    hosts = read(lb=f"www1=me@{IP}", app=f"{IP}:22,localhost:2201,localhost:2202", redis="www1")
    assert hosts.groups["app"] == ["www1", "localhost-2201", "localhost-2202"]
    assert hosts.groups["redis"] == ["www1"]


def test_alias_keeps_the_user_of_its_configuration(tmp_path, monkeypatch):
    (tmp_path / "config").write_text(f"Host shop\nHostName {IP}\nUser ubuntu\n")
    options = ssh_route._options
    monkeypatch.setattr(
        ssh_route,
        "_options",
        lambda name, file, *login: options(name, file or f"{tmp_path}/config", *login),
    )
    host = read(host="shop").by_name["shop"]
    assert host.has_user and (host.user, host.address) == ("", IP)


@pytest.mark.parametrize("text", ["me@", f"{IP}:99999", f"http://{IP}", "-i key", "a=", f"{IP}/24"])
def test_other_text_gets_examples(text):
    with pytest.raises(RefusedError, match="is no host: write it as in ubuntu@"):
        read(host=text)


def test_public_key_leads_to_the_private_one(tmp_path):
    key, answers = tmp_path / "id", Answers({"ssh_key": f"{tmp_path}/id.pub"})
    (tmp_path / "id.pub").touch()
    with pytest.raises(RefusedError, match="no readable private key"):
        ask_ssh_key(answers)
    key.write_text("PRIVATE KEY")
    key.chmod(0o644)
    with pytest.raises(RefusedError, match="chmod 600"):
        ask_ssh_key(answers)
    key.chmod(0o400)
    assert ask_ssh_key(answers) == str(key)


@pytest.mark.parametrize("name", ["shop-plain.jar", "shop.jar.original"])
def test_by_product_of_a_build_leads_to_the_executable_jar(tmp_path, name):
    executable = write_jar(tmp_path / "shop.jar")
    with pytest.raises(RefusedError, match=f"Deploy {executable} instead"):
        ask_artifact(Answers({"jar": str(write_jar(tmp_path / name, "Name: shop"))}))
