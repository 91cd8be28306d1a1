# shellcheck shell=sh disable=SC2034,SC2154
# Changes the slot that use_slot has selected. Runs and the supervisor both use these functions.

must_load=0

# The next start ends before it opens its port, unless it loads them all (slot.xml).
require_saved_sessions() { must_load=$(cut -d' ' -f1 "$slot_folder/saved" 2>/dev/null || echo 0); }

write_record() {
    printf 'slot_%s=%s\n' revision "$slot_revision" store "$slot_store" id "$slot_id" port "$slot_port" \
        start_mb "${slot_start_mb:-0}" until "$slot_until" is_past "$slot_is_past" | place_input "$slot_files/record" 0600
}

# Root opens no path in a folder that the app can change.
in_sessions() { # in_sessions COMMAND
    setpriv --reuid="$app_name" --regid="$app_name" --clear-groups \
        timeout 10 sh -c "cd $saved_sessions@$slot && $1" 2>/dev/null || true
}

slot_log() { # slot_log SINCE: without stack frames
    journalctl -q -a -u "$slot_unit" --since "@$1" -o cat | sed '/^[[:space:]]*at /d'
}

slot_variables() {
    echo "SERVER_PORT=$slot_port"
    url_of Actuator :0
    [ -z "$its_port" ] || echo "MANAGEMENT_SERVER_PORT=$its_port"
    locations=file:$slot_properties
    [ ! -e "$slot_files/files" ] || locations=file:$app_files_folder/,$locations
    if [ "$slot_store" = sticky ]; then
        # The later file wins, so Spring itself decides whether a revision has sources of its own.
        locations=file:$slot_defaults,$locations
        printf '%s\n' "SLOT_ID=$slot_id" "SLOT_REPORT=$slot_runtime@$slot/sessions" "SLOT_MUST_LOAD=${must_load:-0}" \
            "SLOT_SOURCES=,file:$slot_beans" "SERVER_SERVLET_SESSION_STOREDIR=$saved_sessions@$slot"
    fi
    echo "SPRING_CONFIG_ADDITIONALLOCATION=$locations"
}

place_settings() { # place_settings ENVIRONMENT PROPERTIES: they may contain passwords
    place_input "$1" 0600 <"$slot_files/environment"
    install -D -m 0640 -g "$app_name" "$slot_files/properties" "$2.new"
    mv "$2.new" "$2"
}

install_app_files() {
    if [ ! -e "$slot_files/files" ]; then
        rm -rf "$slot_app_files"
        return
    fi
    mkdir -p "$app_files_folder"
    # The folder itself stays, because a running slot has mounted it.
    install -d -m 0750 -g "$app_name" "$slot_app_files"
    if ! has_its_files; then
        find "$slot_app_files" -mindepth 1 -delete
        cp -r "$slot_files/files/." "$slot_app_files"
    fi
    chgrp -R "$app_name" "$slot_app_files"
    chmod -R u=rwX,g=rX,o= "$slot_app_files"
}

# Not in the unit itself, because 00-slot.conf resets its mounts.
install_mounts() {
    mounts=$(
        [ ! -e "$slot_files/files" ] || echo "BindReadOnlyPaths=$slot_app_files:$app_files_folder"
        sed -n 's/^# Mounts: /BindPaths=/p' "$slot_files/unit"
    )
    if [ -n "$mounts" ]; then
        printf '[Service]\n%s\n' "$mounts" | place_input "$slot_unit_file.d/10-mounts.conf" 0644
    else
        rm -f "$slot_unit_file.d/10-mounts.conf"
    fi
}

install_slot() { # installs $slot_files; those of the active revision are at the paths that operators know
    its_release=$(cat "$slot_files/release")
    if [ "$slot_state" = active ] && [ "${slot_files##*/}" = checked ]; then
        place_settings "$environment_file" "$properties_file"
        place_link "$slot_environment" "$environment_file"
        place_link "$slot_properties" "$properties_file"
        place_link "$current" "$releases/$its_release"
    else
        place_settings "$slot_environment" "$slot_properties"
    fi
    slot_variables | place_input "$configuration/$slot-slot.env" 0644
    place_input "$slot_unit_file" 0644 <"$slot_files/unit"
    mkdir -p "$slot_unit_file.d"
    {
        printf '[Service]\nSyslogIdentifier=%s\n' "$slot/$its_release"
        # Units of format 1 find their JAR through the link.
        sed -n "s|^WorkingDirectory=$current$|WorkingDirectory=$releases/$its_release|p" "$slot_files/unit"
    } | place_input "$slot_unit_file.d/00-release.conf" 0644
    install_app_files
    install_mounts
}

# A draining slot keeps its session store, whatever the active revision uses.
copy_active_revision() { # copy_active_revision FOLDER
    cp -rp "$slots/active/checked/." "$1"
    [ "$(store_in "$1/environment")" != "$slot_store" ] || return 0
    store_lines='Session profile: |^SPRING_AUTOCONFIGURE_EXCLUDE='
    {
        grep -E "$store_lines|^SPRING_[A-Z_]*(REDIS|SESSIONCLUSTER)" "$slot_files/environment"
        grep -vE "$store_lines" "$slots/active/checked/environment"
    } >"$1/environment"
}

suspend_slot() { # suspend_slot RUN: stops it, and keeps the sessions that Tomcat saves
    mkdir -p "$slot_folder"
    echo "$1" >"$slot_folder/suspended"
    rm -f "$slot_folder/saved"
    [ "$slot_state" != empty ] || return 0
    stopped=$(now)
    count_sessions
    in_sessions 'rm -f ./*.ser'
    systemctl stop "$slot_unit"
    # The file begins with the number of sessions, a serialized Integer.
    saved=$(in_sessions 'mv SESSIONS.ser saved.ser && od -An -tu1 -j77 -N4 saved.ser' |
        awk '{ print (($1 * 256 + $2) * 256 + $3) * 256 + $4 }')
    damaged=$(slot_log "$stopped" | sed -n 's/.*Cannot serialize session attribute .* for session \[\([^]]*\).*/\1/p' |
        sort -u | wc -l)
    [ -z "$live" ] || echo "${saved:-$live} $((${unsaveable:-0} > damaged ? ${unsaveable:-0} : damaged))" >"$slot_folder/saved"
}

start_slot() { # starts $slot_files, with the saved sessions unless the slot gets another store
    install_slot
    in_sessions 'rm -f next.ser'
    # Tomcat deletes what it has loaded, so it gets a link. Requests aren't held for longer than this.
    ! grep -qsx "slot_id=$slot_id" "$slot_folder/checked/record" ||
        in_sessions 'find saved.ser -mmin -15 -exec ln {} next.ser \;'
    systemctl daemon-reload
    : >"$slot_runtime@$slot.start"
    failure="start: systemd did not start $slot_unit within $start_timeout s"
    timeout "$start_timeout" systemctl start "$slot_unit"
}

count_lost() { # sets kept and lost after a start; fails if they are unknown
    [ -e "$slot_folder/saved" ] || return 1
    read -r saved damaged <"$slot_folder/saved"
    count_sessions
    kept=$((${loaded:-0} > damaged ? ${loaded:-0} - damaged : 0))
    lost=$((saved > kept ? saved - kept : 0))
}

end_suspension() {
    in_sessions 'rm -f saved.ser next.ser'
    rm -rf "$slot_folder/candidate" "$slot_folder/suspended" "$slot_runtime@$slot.start"
}

kill_candidate() {
    [ ! -e "$slot_folder/candidate" ] || systemctl kill --signal=KILL "$slot_unit" 2>/dev/null || true
}

accept_candidate() {
    use_slot "$slot" candidate
    [ "$slot_start_mb" != 0 ] || slot_start_mb=$(megabytes_of "$(slot_process)")
    write_record
    rm -rf "$slot_folder/checked" "$slot_folder/lost"
    mv "$slot_folder/candidate" "$slot_folder/checked"
    end_suspension
    use_slot "$slot"
}

revert_slot() { # returns to the checked revision, with the saved sessions
    kill_candidate
    use_slot "$slot"
    if [ "$slot_state" = empty ]; then
        empty_slot
        return
    fi
    systemctl stop "$slot_unit"
    rm -rf "$slot_folder/candidate"
    start_slot || true
    end_suspension
    await_readiness
}

empty_slot() {
    rm -rf "$slot_folder/checked" "$slot_folder/saved"
    systemctl stop "$slot_unit" 2>/dev/null || true
    systemctl reset-failed "$slot_unit" 2>/dev/null || true
    end_suspension
    rm -rf "$saved_sessions@$slot" "$slot_environment" "$slot_properties" "$slot_app_files"
}

# If memory runs out, the kernel ends the slot with the higher score.
set_oom_score() { { echo "$1" >"/proc/$(slot_process)/oom_score_adj"; } 2>/dev/null || true; }
