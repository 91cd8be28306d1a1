#!/bin/sh
# Refuses a machine on which the lab can't work, before anything is installed.
# The lab's hosts run systemd on this machine's kernel, and the kit connects to their addresses directly.
set -eu

refuse() { # refuse REASON [REMEDY]
    echo "The lab can't run here: $1." >&2
    echo "${2:-Run} this command in a Debian 12 or 13 VM with 4 GB of memory, which you can make with Lima, UTM or" \
        "VirtualBox, or rent. Deploying to your own VMs needs no lab: see docs/getting-started.md." >&2
    exit 1
}

[ "$(uname -s)" = Linux ] || refuse "it needs Linux, and this system is $(uname -s)"
command -v docker >/dev/null || exit 0

other_engine="Switch to this machine's own Docker engine (unset DOCKER_HOST; docker context use default), or run"
case $(docker --version 2>&1) in
*podman*) refuse "it needs Docker, and the command docker runs Podman" ;;
esac
if engine=$(docker info --format '{{.Name}} {{.SecurityOptions}}' 2>/dev/null) && [ -n "${engine%% *}" ]; then
    [ "${engine%% *}" = "$(uname -n)" ] ||
        refuse "Docker runs its containers on ${engine%% *}, where this machine can't reach them" "$other_engine"
    case $engine in
    *name=rootless*) refuse "rootless Docker hides the containers' addresses" "$other_engine" ;;
    *name=userns*) refuse "with Docker's userns-remap, the containers can't manage their cgroups" ;;
    esac
    exit 0
fi
# No engine answers. engine.sh can start only the one at the default socket.
endpoint=${DOCKER_HOST:-$(docker context inspect --format '{{.Endpoints.docker.Host}}' 2>/dev/null || true)}
case $endpoint in
"" | unix:///var/run/docker.sock | unix:///run/docker.sock) ;;
*) refuse "docker uses the engine at $endpoint, which doesn't answer" "$other_engine" ;;
esac
