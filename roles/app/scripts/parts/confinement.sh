# shellcheck shell=sh disable=SC2154
# Runs code from a JAR: as the app's user, in a sandbox without network, for two minutes at most. It can write
# only to a scratch folder, which is also mounted over the app's own folders and is deleted afterwards. Root
# opens no path that this code could change, and uses only what a command in the sandbox prints.

# The heap is small because the host is serving visitors, and it is enough for a start. An app that needs
# more, or whose own heap is 32 GB or more (uncompressed pointers), only gets no archive. The run is too
# short to benefit from the optimizing compiler, which would take CPU time from the visitors.
confined_java="-Xmx256m -XX:+ExitOnOutOfMemoryError -XX:TieredStopAtLevel=1"

# The time limit of a command, in seconds.
longest=120

# It has this script's priority. It ends with the service that makes the archive, and before it.
confined() ( # confined COMMAND
    command=$1
    set -f
    IFS='
'
    set --
    for directive in $sandbox; do
        set -- "$@" -p "$directive"
    done
    own="$scratch/state:$app_state $scratch/logs:$app_logs $scratch/cache:$app_cache"
    timeout -k 5 140 systemd-run --quiet --wait --collect --pipe \
        --description="Unpack a release of $app_name" "$@" \
        -p PartOf="$archive_unit.service" -p After="$archive_unit.service" \
        -p User="$app_name" -p ReadWritePaths="$scratch" -p WorkingDirectory="$app_state" \
        -p BindPaths="$own $scratch/tmp:/tmp $scratch/tmp:/var/tmp" \
        -p RuntimeMaxSec=$longest -p TimeoutStopSec=5 -p Nice="$(nice)" -p CPUWeight="$((100 - 5 * $(nice)))" -p OOMScoreAdjust=1000 \
        --setenv=SPRING_PROFILES_ACTIVE="$spring_profiles" \
        --setenv=SPRING_AUTOCONFIGURE_EXCLUDE="$excluded" \
        --setenv=SPRING_MAIN_BANNERMODE=off --setenv=SERVER_PORT=0 --setenv=LANG=C.UTF-8 \
        sh -c "exec 2>/dev/null; $command"
)

take() { # take COMMAND: prints its output, `most` bytes at most
    rm -rf "$scratch" "$work/all"
    install -d -m 0700 -o "$app_name" "$scratch" "$scratch/state" "$scratch/logs" \
        "$scratch/cache" "$scratch/tmp"
    # Has a time limit, since another process of the app's user could keep the pipe open forever. The reader
    # of this output may stop early, hence no error messages.
    { confined "$1" && : >"$work/all"; } | timeout -k 5 150 head -c "$most" 2>/dev/null
}

# A pipeline returns only the exit code of its last command.
took_all() { [ -e "$work/all" ]; }
