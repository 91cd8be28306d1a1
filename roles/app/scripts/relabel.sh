# shellcheck shell=sh
# Installs a release whose JAR the server already runs under another release_label, without an upload or extraction.
. engine/scripts/parts/common.sh
. app/scripts/parts/unpacking.sh

checksums_in() { cut -d' ' -f1 "$1" | sort; }

wait_for_other_runs "$state" "$busy_timeout"
rm -rf "$unpacked" "$unpacked.sums"
mkdir -m 0755 "$unpacked"
# A class archive works only for the paths that it was made with.
find "$same_jar" -mindepth 1 -maxdepth 1 ! -name '*.jsa' ! -name SHA256SUMS -exec cp -R -t "$unpacked" {} +
complete_files
if [ "$(checksums_in "$unpacked.sums")" != "$(checksums_in "$same_jar/SHA256SUMS")" ]; then
    rm -rf "$unpacked" "$unpacked.sums"
    # A new ctime makes the next deploy check these files too (is_whole), and so upload the whole JAR.
    find "$same_jar" -name '*.[jw]ar' -exec touch -a {} +
    say "The files in $same_jar don't match their checksums: deploy again."
    exit 1
fi
publish_release
