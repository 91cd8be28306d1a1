#!/usr/bin/env bash
# Runs Maven and prints nothing unless it fails. Builds run one at a time, because they share a repository.
# usage: maven.sh ARGUMENT…
set -euo pipefail
cd "$(dirname "$0")/.."
setup/packages.sh build
mkdir -p .lab
# These runs are too short for the optimizing compiler, which would double their CPU time.
quick="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
export MAVEN_OPTS="$quick ${MAVEN_OPTS:-}"
exec flock .lab/maven mvn --quiet --batch-mode -Dstyle.color=never "-DargLine=$quick" "$@"
