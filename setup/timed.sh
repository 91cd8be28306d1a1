#!/usr/bin/env bash
# Runs make targets, three at a time, and prints how long each took and which tests were slowest.
# usage: timed.sh TARGET… [-- TARGET…]…   (-- waits for all targets before it, and stops if one failed)
set -uo pipefail
cd "$(dirname "$0")/.." || exit
REPORTS=$(mktemp -d)
export REPORTS
touch "$REPORTS/parts"
trap 'rm -rf "$REPORTS"' EXIT
# Background jobs ignore Ctrl-C, so end them here.
trap 'trap "" TERM; kill 0; exit 130' INT

run() { # run TARGET: prints its output only if it fails
    local began=$SECONDS result=ok
    [[ $1 != *-tests ]] || echo "Results appear in .lab/reports/$1.log as the tests end."
    "${MAKE:-make}" --no-print-directory "$1" >"$REPORTS/$1.log" 2>&1 || result=FAILED
    [ "$result" = ok ] || cat "$REPORTS/$1.log"
    printf '%-12s %5d s  %s\n' "$1" "$((SECONDS - began))" "$result" | tee -a "$REPORTS/parts"
}

failed() { grep -q FAILED "$REPORTS/parts"; }

for each in "$@" --; do
    if [ "$each" = -- ]; then
        wait
        ! failed || break
    else
        while [ "$(jobs -rp | wc -l)" -ge 3 ]; do wait -n; done
        run "$each" &
    fi
done
python3 -m setup.timings "$REPORTS" "$SECONDS"
! failed
