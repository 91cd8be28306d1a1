#!/usr/bin/env bash
# Creates a virtual environment with the pinned packages, unless it is already up to date.
# usage: venv.sh [FOLDER REQUIREMENTS]
# The default is .venv with requirements.txt, and the command session-cluster of this checkout.
set -euo pipefail
cd "$(dirname "$0")/.."
folder=${1:-.venv}
requirements=${2:-requirements.txt}

wanted=$(sha256sum "$requirements")
if [ "$(cat "$folder/requirements.sum" 2>/dev/null)" = "$wanted" ] &&
    "$folder/bin/python" -c '' 2>/dev/null; then
    exit 0
fi
setup/packages.sh python
echo "Installing the pinned Python packages of $requirements …"
rm -rf "$folder"
python3 -m venv "$folder"
pip=("$folder/bin/pip" install --quiet --disable-pip-version-check --require-hashes)
"${pip[@]}" -r setup/requirements/uv.txt

with_uv() { # several times faster than pip, but ignores an index from pip's configuration
    case "$("$folder/bin/pip" config list)" in *index*) return 1 ;; esac
    "$folder/bin/uv" pip install --quiet --compile-bytecode --system-certs --python "$folder/bin/python" \
        --require-hashes -r "$requirements"
}
with_uv || "${pip[@]}" -r "$requirements"
if [ "$folder" = .venv ]; then
    .venv/bin/pip install --quiet --disable-pip-version-check --no-deps --no-build-isolation --editable .
fi
echo "$wanted" >"$folder/requirements.sum"
