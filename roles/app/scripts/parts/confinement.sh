# shellcheck shell=sh disable=SC2154
# Runs code from a JAR as the app's user, in a sandbox without network, for two minutes at most. The code can write only
# to a scratch folder, which is deleted afterwards. Inside the sandbox, subfolders of the scratch folder replace the
# app's state, log and cache folders. Results leave the sandbox only through standard output. If root read a result file
# instead, the code could replace that file with a symlink to a secret.

# The options of the sandboxed JVM, which must leave memory and CPU time for the live app. The heap is small, and the
# optimizing compiler is off because it wouldn't speed up such a short-lived JVM.
#
# archive.sh starts the app in this JVM to create a class data sharing archive. The small heap has two drawbacks:
# - An app that needs more heap to start gets no archive.
# - A production JVM with a heap of 32 GB or more can't use the archive. Such a JVM uses uncompressed pointers, but the
#   small heap produces an archive for compressed pointers.
confined_java="-Xmx256m -XX:+ExitOnOutOfMemoryError -XX:TieredStopAtLevel=1"

# The time limit of a command, in seconds.
longest=120

# Runs COMMAND in the sandbox, a transient systemd unit with the same CPU priority as this script.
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
    # One caller, archive.sh, runs in the background as the systemd service `archive_unit`. PartOf and After ensure that
    # stopping that service also stops the sandbox.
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

# Runs COMMAND in the sandbox, and prints its output. The caller must set the variable `most` to the output limit in
# bytes.
confined_output() { # confined_output COMMAND
    rm -rf "$scratch" "$work/all"
    install -d -m 0700 -o "$app_name" "$scratch" "$scratch/state" "$scratch/logs" \
        "$scratch/cache" "$scratch/tmp"
    # head has a timeout, because another process of the app's user could keep the pipe open forever. The errors of head
    # are discarded, because a broken pipe is expected if the caller stops reading early.
    { confined "$1" && : >"$work/all"; } | timeout -k 5 150 head -c "$most" 2>/dev/null
}

# Succeeds if the command of the last `confined_output` succeeded. A marker file is needed because a pipeline returns
# only the exit code of its last command.
confined_command_succeeded() { [ -e "$work/all" ]; }
