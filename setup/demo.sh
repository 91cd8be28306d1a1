#!/usr/bin/env bash
# Installs what is missing on this machine, then runs the demo.
set -euo pipefail
cd "$(dirname "$0")/.."
SECONDS=0
setup/packages.sh python build lab
setup/engine.sh start
setup/venv.sh
exec .venv/bin/python -m lab.demo "$SECONDS"
