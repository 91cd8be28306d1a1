# shellcheck shell=sh disable=SC2154
# Runs code from a JAR as the app's user, in a sandbox without network, for two minutes at most. The code can write only
# to a scratch folder, which is deleted afterwards. Inside the sandbox, subfolders of the scratch folder replace the
# app's state, log and cache folders. Results leave the sandbox only through standard output, so that root never opens a
# path that the code could have changed.

# The options of the sandboxed JVM. The heap is small, because the host is serving visitors. As a result, two kinds of
# apps get no usable class data sharing archive: apps that need more heap to start, and apps whose real heap is 32 GB or
# more. Such a large heap uses uncompressed pointers, which don't match the archive. The optimizing compiler is off,
# because it would take CPU time from the live app without speeding up such a short-lived JVM.
confined_java="-Xmx256m -XX:+ExitOnOutOfMemoryError -XX:TieredStopAtLevel=1"

# The time limit of a command, in seconds.
longest=120

# Runs COMMAND in the sandbox, with the same priority as this script. COMMAND runs in a separate systemd unit. PartOf
# and After make systemd stop that unit first when the background service that runs archive.sh is stopped.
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

take() { # take COMMAND: runs COMMAND in the sandbox, and prints up to `most` bytes of its output
    rm -rf "$scratch" "$work/all"
    install -d -m 0700 -o "$app_name" "$scratch" "$scratch/state" "$scratch/logs" \
        "$scratch/cache" "$scratch/tmp"
    # head has a timeout, because another process of the app's user could keep the pipe open forever. The errors of head
    # are discarded, because a broken pipe is expected if the caller stops reading early.
    { confined "$1" && : >"$work/all"; } | timeout -k 5 150 head -c "$most" 2>/dev/null
}

# Succeeds if the command of the last `take` succeeded. A marker file is needed because a pipeline returns only the exit
# code of its last command.
confined_command_succeeded() { [ -e "$work/all" ]; }
