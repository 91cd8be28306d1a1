# shellcheck shell=sh disable=SC2154
# The last steps of installing a release, whose files are first put into the folder `unpacked`.
unpacked=$(dirname "$release_folder")/.unpacking

# Adds the kit's files, and writes the checksums of the JARs to "$unpacked.sums".
complete_files() {
    : >"$unpacked/java.options"
    rm -rf "$unpacked/version"
    [ -z "$version" ] || echo "$version" >"$unpacked/version"
    chmod -R u=rwX,go=rX "$unpacked"
    # Sync the files and compute their checksums in parallel, because sync is disk-bound and sha256sum is CPU-bound.
    find "$unpacked" -type f -exec sync {} + &
    (cd "$unpacked" && find . -name '*.[jw]ar' -exec sha256sum {} + >"$unpacked.sums")
    wait $!
    sync "$unpacked.sums"
}

publish_release() {
    rm -rf "$release_folder"
    mv "$unpacked" "$release_folder"
    # Delete the uploads that interrupted deploys have left behind.
    rm -f "$(dirname "$release_folder")"/incoming*.jar*
    # SHA256SUMS is written last and marks the release as complete. A release without that file is unpacked again.
    mv "$unpacked.sums" "$release_folder/SHA256SUMS"
}
