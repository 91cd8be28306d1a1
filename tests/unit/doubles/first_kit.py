"""A fake deploy of a healthy release with the first version of the kit (16bd434)."""

import subprocess

from tests.unit.doubles.fake_app_server import FakeAppServer

KEEP_AS_HEALTHY = r"""
set -eu
work=$(mktemp -d)
healthy=$state/healthy previous=$state/previous
note() {
    { grep -vxF "$2" "$1" 2>/dev/null || true; } >"$1.new"
    printf '%s\n' "$2" >>"$1.new"
    mv "$1.new" "$1"
}
strike() {
    [ ! -e "$1" ] || { grep -vxF "$2" "$1" || true; } >"$1.new"
    [ ! -e "$1.new" ] || mv "$1.new" "$1"
}
mkdir -p "$work/new" "$state"
printf 'SERVER_PORT="%s"\n' "$port" >"$work/new/environment"
echo "# of $release" >"$work/new/properties"
echo "Description=$release" >"$work/new/unit"
echo "$release" >"$work/new/release"
echo "sum of $release" >"$work/new/fingerprint"
if [ -e "$healthy/fingerprint" ] && [ "$(cat "$healthy/fingerprint")" != "sum of $release" ]; then
    rm -rf "$previous"
    mv "$healthy" "$previous"
fi
rm -rf "$healthy" "$healthy.new"
cp -rp "$work/new" "$healthy.new"
mv -T "$healthy.new" "$healthy"
note "$state/history" "$release"
strike "$state/rolled-back" "$release"
{
    tail -n 5 "$state/history"
    cat "$previous/release" "$healthy/release" 2>/dev/null || true
} >"$work/kept"
for folder in "$releases"/*/; do
    folder=${folder%/}
    grep -qxF "${folder##*/}" "$work/kept" || rm -rf "$folder"
done
ln -sfn "$releases/$release" "$current"
cp "$healthy/environment" "$environment_file"
"""


def deploy_with_the_first_kit(server: FakeAppServer, release: str) -> None:
    """Install a release, and store it as healthy in the first version's format."""
    server.install(release)
    variables = {
        "state": server.state,
        "releases": server.folder / "releases",
        "current": server.folder / "current",
        "environment_file": server.folder / "site.env",
        "release": release,
        "port": server.port,
    }
    given = "".join(f"{name}='{value}'\n" for name, value in variables.items())
    subprocess.run(["sh", "-c", given + KEEP_AS_HEALTHY], check=True)
