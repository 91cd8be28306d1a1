#!/bin/sh
# Unpacks an uploaded JAR into its release folder in the same way as the kit, with a class data archive for a
# fast start if the JVM supports it. Code from the JAR runs as the app's user.
set -eu
: "${incoming:?}" "${release_folder:?}" "${app_name:?}" "${java:?}"
work=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$work"' EXIT
mv "$incoming" "$work/app.jar"
chown "$app_name" "$work"

# Limits memory, and skips the optimizing compiler, which doesn't pay off in such a short run.
as_app() { # as_app OPTION...
    (cd "$work" && runuser -u "$app_name" -- \
        "$java" -Xmx256m -XX:+ExitOnOutOfMemoryError -XX:TieredStopAtLevel=1 "$@" >/dev/null 2>&1)
}

rm -rf "$release_folder"
mkdir "$release_folder"
if as_app -Djarmode=tools -jar app.jar extract --destination layers; then
    cp -r "$work/layers/." "$release_folder"
else
    cp "$work/app.jar" "$release_folder"
fi
: >"$release_folder/java.options"
chmod -R u=rwX,go=rX "$release_folder"
if as_app -XX:ArchiveClassesAtExit="$work/app.jsa" -Dspring.context.exit=onRefresh \
    -jar "$release_folder/app.jar" && [ -s "$work/app.jsa" ]; then
    install -m 0644 "$work/app.jsa" "$release_folder/app.jsa"
    echo "-XX:SharedArchiveFile=$release_folder/app.jsa" >"$release_folder/java.options"
else
    echo "# no class archive: the app does not start without network and settings" >"$release_folder/java.options"
fi
cd "$release_folder"
find . -name '*.jar' -exec sha256sum {} + >"$work/sums"
# Written last: a release without it is unpacked again.
install -m 0644 "$work/sums" SHA256SUMS
