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

need() { # need COMMAND PACKAGE...: adds the packages if the command is missing
    PATH="$PATH:/usr/sbin:/sbin" command -v "$1" >/dev/null || missing+=("${@:2}")
}

for task in "$@"; do
    case "$task" in
    engine)
        need dockerd docker.io
        need iptables iptables
        ;;
    build)
        need javac default-jdk-headless
        need mvn maven
        ;;
    python) python3 -c 'import ensurepip' 2>/dev/null || missing+=(python3 python3-venv) ;;
    lab)
        need ssh openssh-client
        need age age
        ;;
    mmdebstrap) need mmdebstrap mmdebstrap ;;
    checks)
        need nginx nginx-light
        need redis-server redis-server
        need shellcheck shellcheck
        need systemd-analyze systemd
        need nft nftables
        # The tests run the agent as hosts do.
        need /usr/bin/pydoc3 python3
        ;;
    browser)
        # A bare Debian has no font for Korean.
        need chromium-headless-shell chromium-headless-shell fonts-nanum
        /usr/bin/python3 -c 'import seccomp' 2>/dev/null || missing+=(python3-seccomp)
        ;;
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
if ! as_root env DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends \
    -o DPkg::Lock::Timeout="$lock_timeout" "${missing[@]}" >>"$log" 2>&1; then
    tail -n 15 "$log" >&2
    echo "apt could not install ${missing[*]}. Its last messages are above, the full log is in $log." >&2
    echo "Fix the cause (often no network, or a half-configured package), then repeat this command." >&2
    exit 1
fi
rm -f "$log"
