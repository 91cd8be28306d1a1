# shellcheck shell=sh
# Installs an uploaded JAR in its release folder. To make the app start faster, the script extracts the JAR with Spring
# Boot's jarmode=tools. A WAR is not extracted, because that tool would omit the WAR's files outside the class path.
. engine/scripts/parts/common.sh
. app/scripts/parts/confinement.sh
. app/scripts/parts/unpacking.sh

wait_for_other_runs "$state" "$busy_timeout"
scratch=$unpacked.scratch

# The upload omits the dependencies that the running release already has, so this script must reassemble the JAR.
# The variable `pieces` lists the parts of the JAR in order, one per line:
#   sent SIZE       the next SIZE bytes of the upload
#   kept CHECKSUM   the file of the running release that has this checksum
#
# with_paths reads that list from standard input, and replaces each checksum with the file's path.
with_paths() {
    awk -v sums="$current/SHA256SUMS" '
        BEGIN { while ((getline line <sums) > 0) path[substr(line, 1, 64)] = substr(line, 67) }
        { print $1, ($1 == "kept" ? path[$2] : $2) }'
}

# Reassembles the JAR from the uploaded parts and the libraries of the running release (see roles/app/delta.py).
reassemble_jar() (
    umask 077
    exec 3<"$incoming"
    printf '%s\n' "$pieces" | with_paths | while read -r kind what; do
        case "$kind" in
        sent) head -c "$what" <&3 ;;
        kept) cat "$current/$what" ;;
        esac
    done >"$incoming.whole"
    mv "$incoming.whole" "$incoming"
)

reassemble_jar
layers=$unpacked.layers
# The size limit for the extracted files, which together are normally about as large as the JAR.
most=$((2 * $(stat -c %s "$incoming") + 1024 * 1024))
rm -rf "$unpacked" "$unpacked.sums" "$layers"
mkdir -m 0755 "$unpacked"
mkdir -m 0700 "$layers"
mv "$incoming" "$unpacked/$jar"
chmod 0644 "$unpacked/$jar"
# Compute the checksum during the extraction, which can't change the JAR.
sha256sum <"$unpacked/$jar" >"$work/sum" &
summing=$!

# Validates the files that were extracted from the JAR into FOLDER:
# - Only regular files and folders are allowed, because root could follow a symlink out of FOLDER.
# - The total size must be within the limit. The files arrive in a tar stream, and even a small stream can expand
#   into a huge sparse file.
holds_files_only() { # holds_files_only FOLDER
    [ -z "$(find "$1" ! -type d ! -type f -print -quit)" ] &&
        [ "$(du -s --apparent-size -B1 "$1" | cut -f1)" -le "$most" ]
}

# Extract the JAR. This executes code from the JAR, so the function `confined_output` (confinement.sh) runs the command
# in a sandbox. The files leave the sandbox as a tar stream of limited size. `tar -x` makes root their owner, and drops
# setuid and setgid bits so that no file grants root's permissions.
#
# If the extraction fails, the release keeps the unextracted JAR. Extraction always fails before Spring Boot 3.3.
is_extracted=
if [ "$jar" = app.jar ] &&
    confined_output "$java $confined_java -Djarmode=tools -jar $unpacked/app.jar extract \
    --destination $scratch/layers >/dev/null && tar -c -C $scratch/layers ." |
    tar -x --no-same-owner --no-same-permissions -C "$layers" 2>/dev/null &&
    confined_command_succeeded && holds_files_only "$layers" && [ -f "$layers/app.jar" ]; then
    is_extracted=yes
fi
wait "$summing"
if [ "$(cut -d' ' -f1 "$work/sum")" != "$sha256" ]; then
    say "The JAR differs from the one on the control machine: deploy again."
    rm -rf "$unpacked" "$layers" "$scratch"
    exit 1
fi
if [ -n "$is_extracted" ]; then
    rm -rf "$unpacked"
    mv "$layers" "$unpacked"
fi
rm -rf "$layers" "$scratch"
complete_files
publish_release
