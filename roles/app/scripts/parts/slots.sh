# shellcheck shell=sh disable=SC2034,SC2154
# Reads the two slots of an app server. In $slots:
#   active            a link to the slot that gets new visitors; the other one is draining, or empty
#   NAME/checked/     the revision that passed the health checks there, and the slot's record
#   NAME/suspended    exists while that revision is stopped for a restart; has the ID of the run
#   NAME/candidate/   the revision that runs instead, and has yet to pass
#   NAME/lost         the number of sessions that ended while no run was there to report it

use_slot() { # use_slot NAME [candidate]: sets the slot_ variables
    slot=$1 slot_unit=$app_name@$1.service slot_folder=$slots/$1
    slot_unit_file=${unit_file%/*}/$slot_unit
    slot_environment=$configuration/$1.env slot_properties=$configuration/$1.yml
    slot_app_files=$configuration/$1.files
    slot_files=$slot_folder/${2:-checked} slot_state=empty other_slot=blue
    [ "$1" = green ] || other_slot=green
    slot_revision='' slot_store='' slot_id='' slot_port=0 slot_start_mb=0 slot_until=0 slot_is_past=''
    [ -e "$slot_files/record" ] || return 0
    # shellcheck source=/dev/null
    . "$slot_files/record"
    slot_state=draining
    # shellcheck disable=SC3013
    [ ! "$slots/active" -ef "$slot_folder" ] || slot_state=active
}

# The active slot serves its sessions too, so no load balancer knows it.
is_standby() {
    [ "$slot_state $slot_store" = "draining clustered" ] && grep -qsx slot_store=clustered "$slots/active/checked/record"
}

has_its_files() { [ ! -e "$slot_files/files" ] || diff -rq "$slot_files/files" "$slot_app_files" >/dev/null 2>&1; }

slot_process() { systemctl show -p MainPID --value "$slot_unit"; }

listens() { [ -n "$(ss -Hltn "sport = :$slot_port")" ]; }

megabytes_of() { awk '/^VmRSS:/ { print int($2 / 1024) }' "/proc/$1/status" 2>/dev/null || true; }

available_mb() { awk '/^MemAvailable:/ { print int($2 / 1024) }' /proc/meminfo; }

value_in() { sed -n "s/^$2=\"\(.*\)\"$/\1/p" "$1" 2>/dev/null || true; } # value_in ENVIRONMENT NAME

store_in() { sed -n 's/^# .*Session profile: //p' "$1"; }

# Reads what slot.xml reports. The app writes that file, so only numbers are accepted.
count_sessions() { # sets loaded, live, expired and unsaveable; the last is empty if none can be saved
    counts=$slot_runtime@$slot/sessions
    # shellcheck disable=SC2046
    set -- $([ ! -f "$counts" ] || sed -En '/^((0|[1-9][0-9]{0,9}) ){4}(true|false)$/p; q' "$counts")
    loaded=${1:-} live=${2:-} expired=${3:-} unsaveable=''
    [ "${5:-}" = true ] || return 0
    # An earlier kit may have started the JVM with only the first variable. It then saves where no start looks.
    both="^(SLOT_REPORT=|SERVER_SERVLET_SESSION_STOREDIR=$saved_sessions@)"
    [ "$(grep -szcE "$both" "/proc/$(slot_process)/environ")" = 1 ] || unsaveable=$((live > 200 ? $4 * live / 200 : $4))
}

count_crashes() { # count_crashes SINCE: how often systemd has restarted the slot, within ten minutes at most
    set -- "$1" "$(($(date +%s) - 600))"
    journalctl -q -o cat --since "@$(($1 > $2 ? $1 : $2))" "UNIT=$slot_unit" \
        MESSAGE_ID=5eb03494b6584870a536b337290809b3 2>/dev/null | wc -l
}
