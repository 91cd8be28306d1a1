# shellcheck shell=sh disable=SC2016
# Prepares a version of the static files; the next reload of nginx may switch to it. In its folder:
#   files/   what nginx serves
#   hashed   the names of its own files that contain a hash, each ended by NUL
. engine/scripts/parts/common.sh

unpack() {
    if [ "$(sha256sum <"$incoming" | cut -d' ' -f1)" != "$sha256" ]; then
        say "The static files differ from those that were sent: run it again."
        exit 1
    fi
    rm -rf .unpacking
    mkdir -m 0700 .unpacking
    # With the time of today: nginx takes files of the same time and size for the same.
    tar -xzm --no-same-owner -C .unpacking -f "$incoming"
    chmod -R u=rwX,go=rX .unpacking
    sync -f .unpacking
    mv .unpacking "$version"
}

# A page that was loaded before the cutover asks for its assets after it, and with several load balancers a new
# page may ask one that has not yet switched.
lend_assets() { # lend_assets FROM TO
    (cd "$1/files" && xargs -0r sh -c '
        for name in "$@"; do [ -e "$0/$name" ] || cp -l --parents "./$name" "$0" || exit; done
    ' "$static_releases/$2/files" <../hashed)
}

wait_for_other_runs "$state" "$busy_timeout"
trap 'rm -rf "$work" "$state"/static-*' EXIT
mkdir -p "$static_releases"
cd "$static_releases" || exit
[ -e "$version" ] || unpack
if [ -n "$served" ] && [ -e "$served" ]; then
    lend_assets "$served" "$version"
    lend_assets "$version" "$served"
fi
for each in *; do
    case " $kept $served $version " in *" $each "*) ;; *) rm -rf .old && mv "$each" .old && rm -rf .old ;; esac
done
