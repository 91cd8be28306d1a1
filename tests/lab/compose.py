"""A stand-in for Docker Compose on a lab host, whose privileges don't suffice for an engine.

The containers are real. They run next to the host, in a network of their own that the host has
joined. A published port is Docker's own docker-proxy on the host, and a NAT rule as Docker writes
it. This can't show:

- what Compose itself does: this class reads compose.yaml, and knows only `up` and `rm`;
- the official images, for which one image with Debian's packages stands in;
- that a VM sees its containers' processes, and Docker's filter rules and IPv6.
"""

import shlex
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from io import BytesIO
from pathlib import Path
from tarfile import TarFile

import yaml
from docker.errors import NotFound

from lab.engine import engine
from lab.image import ensure_image, ensure_image_upon, installing
from lab.packages import ensure_image_of_group
from tests.lab.guides import Reader, missing_lines
from tests.lab.rig import Rig, wait_until

HOST, BRIDGE, PROXY = "app1", "br-compose", "/usr/sbin/docker-proxy"
RECIPE = (
    f"{installing('nginx', 'redis-server', 'socat')} && rm /etc/nginx/sites-enabled/default"
    f" && cd /tmp && apt-get download -qq docker.io && dpkg -x docker.io*.deb docker"
    f" && cp docker{PROXY} {PROXY} && rm -r docker*"
)
# What each image runs, and the port at which that listens.
IMAGES = {
    "nginx": ("nginx -g 'daemon off;'", 80),
    # It saves nothing, so the sessions would not survive its restart.
    "redis": ("redis-server --protected-mode no --save ''", 6379),
    "alpine/socat": ("socat", 6379),
    "shop": ("java -XX:TieredStopAtLevel=1 -jar /app.jar", 8080),
}
# The host is not the containers' gateway, so their responses need a translated source.
NETWORK = f"""
apt-get install -qq --no-install-recommends iptables openssl >/dev/null
ip link set eth1 down && ip link set eth1 name {BRIDGE} && ip link set {BRIDGE} up
iptables -t nat -N DOCKER
iptables -t nat -A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
iptables -t nat -A OUTPUT ! -d 127.0.0.0/8 -m addrtype --dst-type LOCAL -j DOCKER
iptables -t nat -A POSTROUTING -o {BRIDGE} -j MASQUERADE
"""


@dataclass(frozen=True)
class Compose:
    """The project in `folder`, with the JAR as image `shop`. No service may be named as HOST."""

    rig: Rig
    folder: Path
    jar: Path
    image: str

    @property
    def network(self):
        return f"{self.rig.topology.name}-compose"

    def run(self, action, *arguments):
        """Do what `docker compose` does with these arguments."""
        services = yaml.safe_load((self.folder / "compose.yaml").read_text())["services"]
        chosen = {name: services[name] for name in arguments if not name.startswith("-")}
        for name, service in chosen.items():
            {"up": self._start, "rm": self._remove}[action](name, service)
        for name, service in chosen.items() if action == "up" else ():
            self._wait_for(name, IMAGES[service["image"]][1])

    def container(self, name):
        return engine().containers.get(f"{self.network}-{name}")

    def _address(self, name):
        return self.container(name).attrs["NetworkSettings"]["Networks"][self.network]["IPAddress"]

    def _start(self, name, service):
        api, command = engine().api, f"{IMAGES[service['image']][0]} {service.get('command', '')}"
        variables = (self.folder / service["env_file"]).read_text() if "env_file" in service else ""
        api.create_container(
            self.image,
            shlex.split(command),
            name=f"{self.network}-{name}",
            environment=variables.split(),
            stop_signal="SIGQUIT" if service["image"] == "nginx" else "SIGTERM",
            host_config=api.create_host_config(network_mode=self.network),
            networking_config={
                "EndpointsConfig": {self.network: api.create_endpoint_config(aliases=[name])}
            },
        )
        container = self.container(name)
        if service["image"] == "shop":
            container.put_archive("/", _archive(self.jar, "app.jar"))
        for source, target in (volume.split(":") for volume in service.get("volumes", ())):
            if source.startswith("./"):
                container.put_archive("/", _archive(self.folder / source, target))
            else:
                _copy(self.rig.container(HOST), container, source)
        container.start()
        for port, rule, proxy in self._published(name, service):
            start = f"systemd-run -q --unit docker-port-{port} sh -c 'exec {proxy} 3>/dev/null'"
            self.rig.run(HOST, f"{start} && iptables -t nat -A {rule}")

    def _remove(self, name, service):
        published = list(self._published(name, service))
        # A rule that outlived its container would leave a new connection without any response.
        for _, rule, _ in published:
            self.rig.run(HOST, f"iptables -t nat -D {rule}")
        self.container(name).stop()
        for port, _, _ in published:
            self.rig.run(HOST, f"systemctl stop docker-port-{port}")
        self.container(name).remove()

    def _published(self, name, service):
        """Yield each port on the host, with its NAT rule and the command of its proxy."""
        for mapping in service.get("ports", ()):
            address, port, inner = ["0.0.0.0", *mapping.split(":")][-3:]
            target = self._address(name)
            only = "" if address == "0.0.0.0" else f"-d {address}"
            rule = f"DOCKER {only} ! -i {BRIDGE} -p tcp --dport {port} -j DNAT"
            proxy = f"{PROXY} -proto tcp -host-ip {address} -host-port {port}"
            yield (
                port,
                f"{rule} --to-destination {target}:{inner}",
                f"{proxy} -container-ip {target} -container-port {inner}",
            )

    def _wait_for(self, name, port):
        wait_until(lambda: self.container(name).exec_run(f"ss -Hltn sport = :{port}").output)


@dataclass(frozen=True)
class ComposeReader(Reader):
    """Also types the commands that the guide runs on the VM."""

    compose: Compose | None = None

    def _type(self, line, shown, exit_codes):
        if line.startswith("session-cluster"):
            return super()._type(line, shown, exit_codes)
        output = ""
        for command in self._for_lab(line).split(" && "):
            match shlex.split(command, comments=True):
                case ["docker", "compose", *arguments]:
                    self.compose.run(*arguments)
                case _:
                    output += self.compose.rig.run(HOST, command, user="admin")
        assert missing_lines(shown, output) == [], f"{line} has printed:\n{output}"
        return output


def _archive(file, name):
    archive = BytesIO()
    with TarFile(fileobj=archive, mode="w") as tar:
        tar.add(file, name)
    return archive.getvalue()


def _copy(source, destination, path):
    destination.put_archive(str(Path(path).parent), b"".join(source.get_archive(path)[0]))


def _remove_project(name):
    for container in engine().containers.list(all=True, filters={"name": f"^{name}-"}):
        container.remove(force=True)
    with suppress(NotFound):
        network = engine().networks.get(name)
        for host in network.containers:
            network.disconnect(host)
        network.remove()


def ensure_compose_image(suite):
    base = ensure_image_of_group(ensure_image(suite), suite, "app")
    return ensure_image_upon(base, f"{suite}-compose", RECIPE)


@contextmanager
def compose_project(rig, folder, jar):
    """Provide a project without containers; at the end, remove those that it has."""
    project = Compose(rig, folder, jar, ensure_compose_image(rig.topology.suite))
    _remove_project(project.network)
    try:
        engine().networks.create(project.network, internal=True).connect(rig.container(HOST))
        rig.run(HOST, f"set -e{NETWORK}")
        source = engine().containers.create(project.image, name=f"{project.network}-proxy")
        _copy(source, rig.container(HOST), PROXY)
        yield project
    finally:
        _remove_project(project.network)
