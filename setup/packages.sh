#!/usr/bin/env bash
# Installs the Debian packages that a task needs and this machine lacks, in one transaction.
# usage: packages.sh TASK...   (engine, build, python, lab, mmdebstrap, checks, browser, bench)
set -euo pipefail
cd "$(dirname "$0")"
# shellcheck source=setup/privileges.sh
. ./privileges.sh

# How long to wait for another process that uses apt or dpkg, in seconds.
lock_timeout=300
missing=()

has() { PATH="$PATH:/usr/sbin:/sbin" command -v "$1" >/dev/null; }

need() { # need COMMAND PACKAGE...: adds the packages if the command is missing
    has "$1" || missing+=("${@:2}")
}

is_missing() { [[ " ${missing[*]} " == *" $1 "* ]]; }

need_python() {
    if has python3 && ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))'; then
        echo "Python 3.11 or newer is required, but python3 is $(python3 --version 2>&1). Put a newer python3 first" \
            "on PATH, or use Debian 12, Ubuntu 24.04 or later." >&2
        exit 1
    fi
    python3 -c 'import ensurepip' 2>/dev/null || missing+=(python3 python3-venv)
}

need_browser() {
    if grep -qsx ID=ubuntu /etc/os-release; then
        has google-chrome || has chromium-headless-shell || {
            echo "The browser tests need Google Chrome on Ubuntu, whose Chromium is a snap that they can't start." \
                "Install it from google.com/chrome, then repeat this command. make test needs no browser." >&2
            exit 1
        }
    else
        need chromium-headless-shell chromium-headless-shell
    fi
    # A bare system has no font for Korean.
    [ -n "$(fc-list :lang=ko 2>/dev/null)" ] || missing+=(fonts-nanum fontconfig)
    /usr/bin/python3 -c 'import seccomp' 2>/dev/null || missing+=(python3-seccomp)
}

for task in "$@"; do
    case "$task" in
    engine)
        has dockerd && has docker || missing+=(docker.io)
        need iptables iptables
        # On a kernel with AppArmor, Docker starts no container unless it can load its profile.
        ! grep -qs Y /sys/module/apparmor/parameters/enabled || need apparmor_parser apparmor
        ;;
    build)
        need javac default-jdk-headless
        need mvn maven
        ;;
    python) need_python ;;
    lab)
        need ssh openssh-client
        need age age
        ;;
    mmdebstrap)
        need mmdebstrap mmdebstrap
        # Ubuntu lacks the keys of Debian's archive.
        ! has apt-get || [ -e /usr/share/keyrings/debian-archive-keyring.gpg ] || missing+=(debian-archive-keyring)
        ;;
    checks)
        need nginx nginx
        need redis-server redis-server
        need shellcheck shellcheck
        need systemd-analyze systemd
        need nft nftables
        # The tests run the hosts' scripts on this machine.
        need bwrap bubblewrap
        need curl curl
        need ip iproute2
        need ps procps
        need openssl openssl
        # The tests run the agent as hosts do.
        need /usr/bin/pydoc3 python3
        ;;
    browser) need_browser ;;
    bench) need wrk wrk ;;
    *)
        echo "packages.sh: unknown task $task" >&2
        exit 2
        ;;
    esac
done
[ "${#missing[@]}" -gt 0 ] || exit 0

if ! command -v apt-get >/dev/null; then
    echo "This machine has no apt-get. Install ${missing[*]}, then repeat this command." >&2
    exit 1
fi
echo "Installing ${missing[*]} …"
# Don't let the packages start their services. Exit code 101 of policy-rc.d forbids it (invoke-rc.d(8)).
policy=/usr/sbin/policy-rc.d
if [ ! -e "$policy" ]; then
    trap 'as_root rm -f "$policy"' EXIT
    printf '#!/bin/sh\nexit 101\n' | as_root tee "$policy" >/dev/null
    as_root chmod 0755 "$policy"
fi
refresh() { (cd ../roles && as_root sh ../setup/package_lists.sh "$1"); } # refresh SECONDS

log=$(mktemp)
held() { # held STATUS: succeeds if another process uses apt or dpkg; exits after any other failure
    [ "$1" -ne 0 ] || return 1
    [ "$1" -ne 3 ] || return 0
    cat "$log" >&2
    echo "The package lists could not be refreshed: see the messages above." >&2
    exit 1
}
status=0
refresh 0 >"$log" 2>&1 || status=$?
if held "$status"; then
    echo "Waiting for $(sed 's/^held //' "$log"), up to $lock_timeout s …"
    status=0
    refresh "$lock_timeout" >"$log" 2>&1 || status=$?
    if held "$status"; then
        echo "Still waiting for $(sed 's/^held //' "$log") after $lock_timeout s." \
            "Repeat this command when it has ended." >&2
        exit 1
    fi
fi
# Debian 13's docker.io only recommends the client.
if is_missing docker.io && [[ $(LC_ALL=C apt-cache depends docker.io) == *"Recommends: docker-cli"* ]]; then
    has docker || missing+=(docker-cli)
fi
if ! as_root env DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends \
    -o DPkg::Lock::Timeout="$lock_timeout" "${missing[@]}" >>"$log" 2>&1; then
    tail -n 15 "$log" >&2
    echo "apt could not install ${missing[*]}. Its last messages are above, the full log is in $log." >&2
    echo "Fix the cause (often no network, or a half-configured package), then repeat this command." >&2
    exit 1
fi
rm -f "$log"
# The tests start their own nginx and Redis. The packages' services would listen on this machine after the next boot.
for service in nginx redis-server; do
    ! is_missing "$service" || as_root systemctl disable --quiet "$service"
done
