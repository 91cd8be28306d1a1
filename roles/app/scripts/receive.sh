# shellcheck shell=sh
# Stores a revision and its release from another server, as if this server had run them. Only the address is
# replaced by this server's own.
. engine/scripts/parts/common.sh
. app/scripts/parts/revisions.sh
. app/scripts/parts/earlier_formats.sh

wait_for_other_runs "$state" "$busy_timeout"
adopt_folders
if [ "$(sha256sum <"$incoming" | cut -d' ' -f1)" != "$sha256" ]; then
    say "The upload differs from what the other server sent: run it again."
    rm -f "$incoming"
    exit 1
fi
unpacked=$releases/.receiving
rm -rf "$unpacked"
mkdir -m 0700 "$unpacked"
tar -x --no-same-owner -C "$unpacked" -f "$incoming"
rm -f "$incoming"
given=$unpacked/$revision
sed "s/^SERVER_ADDRESS=.*/SERVER_ADDRESS=\"$address\"/" "$given/environment" >"$given/environment.new"
chmod 0600 "$given/environment.new"
mv "$given/environment.new" "$given/environment"
fingerprint_of "$given/environment" "$given/properties" "$given/unit" "$release" >"$given/fingerprint"
rm -rf "${releases:?}/$release" "${revisions:?}/$revision"
mv "$unpacked/$release" "$releases/$release"
(umask 077 && mkdir -p "$revisions")
mv "$given" "$revisions/$revision"
rm -rf "$unpacked"
say "received $revision from another server"
