# shellcheck shell=sh disable=SC2034,SC2154
# Reads app servers of formats 1 and 2, whose one unit has a main process and perhaps an older one.

has_earlier_format() { [ -e "$healthy/environment" ] && [ ! -e "$slots/active" ]; }

as_slot() { # as_slot STATE PROCESS PORT FOLDER: sets the variables of use_slot, and `process`
    # The IDs are those in the visitors' affinity cookies.
    identity=$(value_in "$4/environment" SERVER_ADDRESS)
    if [ "$3" = "$(value_in "$healthy/environment" SERVER_PORT)" ]; then
        use_slot blue
    else
        use_slot green
        identity=$identity:$3
    fi
    slot_state=$1 process=$2 slot_port=$3 slot_files=$4 slot_store=$(store_in "$4/environment")
    slot_id=$(printf %s "$identity" | sha256sum | cut -c1-8) slot_revision=$(basename "$(readlink -f "$4")")
    slot_unit=$unit slot_environment=$4/environment slot_properties=$4/properties slot_unit_file=$4/unit
}

for_each_instance() { # for_each_instance COMMAND
    main=$(systemctl show -p MainPID --value "$unit")
    main_port=$({
        tr '\0' '\n' <"/proc/$main/cmdline" | sed -n 's/^-Dsession-cluster.port=//p'
        value_in "$configuration/instance.env" SERVER_PORT
        value_in "$healthy/environment" SERVER_PORT
    } 2>/dev/null | sed -n 1p)
    old_process='' old_port=0 old_fingerprint='' old_until=0
    # shellcheck source=/dev/null
    [ ! -e "$state/old-instance" ] || . "$state/old-instance"
    if [ "$old_process" != "$main" ] && ss -Hltnp "sport = :$old_port" | grep -q "pid=$old_process,"; then
        older=$(grep -lsxF "$old_fingerprint" "$revisions"/*/fingerprint | sed -n '1s|/fingerprint$||p')
        as_slot draining "$old_process" "$old_port" "${older:-$revisions/$(cat "$state/previous")}"
        slot_until=$old_until
        "$1"
    fi
    as_slot active "$main" "$main_port" "$healthy"
    "$1"
}

# An interrupted run may have restarted the app with a release that it never checked.
runs_healthy_revision() {
    [ -e "$state/starting" ] || [ "$(cat "$healthy/fingerprint")" = "$(
        fingerprint_of "$environment_file" "$properties_file" "$unit_file" "$(basename "$(readlink "$current")")"
    )" ]
}

# Converts the state of version 0.1.0 of the kit: two folders, healthy and previous, and lists of releases. If
# that version has deployed after a newer one, its `previous` is the newer one's `healthy`, and the lists name
# both releases and revisions.
adopt_folders() {
    [ -d "$healthy" ] && [ ! -L "$healthy" ] || return 0
    mkdir -p "$revisions"
    if [ -L "$state/previous" ]; then
        name=$(basename "$(readlink "$state/previous")")
        rm "$state/previous"
        printf '%s' "$name" >"$state/previous"
    elif [ -d "$state/previous" ]; then
        adopt_folder "$state/previous"
        printf '%s' "$name" >"$state/previous"
    fi
    adopt_folder "$healthy"
    ln -s "revisions/$name" "$healthy"
    adopt_releases
    for list in history rolled-back; do
        [ ! -e "$state/$list" ] || adopt_list "$state/$list"
    done
    { grep -vxF "$name" "$state/history" || true; } >"$state/history.new"
    echo "$name" >>"$state/history.new"
    mv "$state/history.new" "$state/history"
}

adopt_folder() { # adopt_folder FOLDER: makes it a revision, and sets name to the revision's
    name=$(cat "$1/release").0
    rm -rf "${revisions:?}/$name"
    mv "$1" "$revisions/$name"
}

# Version 0.1.0 kept no settings of older releases: they get those of the newest.
adopt_releases() {
    [ -e "$state/history" ] || return 0
    while read -r older; do
        [ -e "$releases/$older/SHA256SUMS" ] || continue
        [ -z "$(find "$revisions" -maxdepth 1 -name "$older.*" -print -quit)" ] || continue
        kept=$revisions/$older.0
        cp -rp "$revisions/$name" "$kept"
        echo "$older" >"$kept/release"
        fingerprint_of "$kept/environment" "$kept/properties" "$kept/unit" "$older" >"$kept/fingerprint"
    done <"$state/history"
}

adopt_list() { # adopt_list FILE: replaces releases with revisions, without duplicates
    while read -r listed; do
        for each in "$listed" "$listed.0"; do
            [ ! -e "$revisions/$each" ] || { echo "$each" && break; }
        done
    done <"$1" | awk '!seen[$0]++' >"$1.new"
    mv "$1.new" "$1"
}
