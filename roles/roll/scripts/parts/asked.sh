# shellcheck shell=sh disable=SC2016,SC2154
# Writes the revision that a turn switches to: `how` is deploy, rollback or restore.

places='^SPRING_\(DATA_REDIS_\(HOST\|PORT\|SSL_[A-Z]*\|SENTINEL_[A-Z]*\)\|SSL_BUNDLE_PEM_SESSIONCLUSTER_[A-Z_]*\)='

# Sets today's Redis hosts in an older environment: there may be more or fewer of them since.
renew_place() { # renew_place ENVIRONMENT
    [ -n "$redis_place" ] && grep -qx "SPRING_DATA_REDIS_USERNAME=\"$app_name\"" "$1" || return 0
    printf '%s\n' "$redis_place" | sort >"$work/today"
    ! grep "$places" "$1" | sort | cmp -s - "$work/today" || return 0
    grep -v "$places" "$1" >"$work/elsewhere"
    cat "$work/elsewhere" "$work/today" >"$1"
    # Spring Boot 2 reads variables that refer to these (roles/app/old_boot.py).
    grep -q '^SPRING_REDIS_USERNAME="[$]{' "$1" || return 0
    sed -i '/^SPRING_REDIS_\(HOST\|PORT\|SENTINEL_[A-Z]*\)=/d' "$1"
    sed -n 's/^\(SPRING_DATA_\(REDIS_\(HOST\|PORT\|SENTINEL_[A-Z]*\)\)\)=.*/SPRING_\2="${\1}"/p' "$work/today" >>"$1"
}

# Keeps Spring Session from reading Redis's configuration: only earlier versions of the kit permitted that.
leave_redis_alone() { # leave_redis_alone ENVIRONMENT
    grep -q '^SPRING_SESSION_REDIS_NAMESPACE=' "$1" || return 0
    for variable in SPRING_SESSION_REDIS_CONFIGUREACTION SPRING_SESSION_DATA_REDIS_CONFIGUREACTION; do
        grep -q "^$variable=" "$1" || echo "$variable=\"none\"" >>"$1"
    done
}

# Lets a unit start a second instance: those of version 0.1.0 can't.
let_reload() { # let_reload UNIT
    ! grep -q '^ExecReload=' "$1" || return 0
    sed -i -e "s|^EnvironmentFile=.*|&\nEnvironmentFile=-$instance_file|" \
        -e 's|^ExecStart=\([^ ]*\) \(.*\)|ExecStart=\1 -Dsession-cluster.port=${SERVER_PORT} \2\
ExecReload=/bin/sh -c '\''"$$@" \&'\'' sh \1 -Dsession-cluster.port=${SERVER_PORT} \2\
NotifyAccess=all|' "$1"
}

write_asked() { # write_asked FOLDER: writes the revision that this turn switches to
    (
        umask 077
        mkdir "$1"
        if [ "$how" = deploy ]; then
            printf '%s' "$environment" >"$1/environment"
            printf '%s' "$properties" >"$1/properties"
            printf '%s' "$unit_text" >"$1/unit"
            echo "$release" >"$1/release"
        else
            cp -rp "$revisions/$revision/." "$1"
            # Redis accepts only today's password. sed gets it from a file, since process lists show
            # arguments.
            escaped=$(printf '%s' "$redis_password" | sed 's/[\\/&]/\\&/g')
            printf 's/^\(SPRING_DATA_REDIS_\(SENTINEL_\)\?PASSWORD=\).*/\\1"%s"/\n' "$escaped" >"$work/renew"
            sed -f "$work/renew" "$revisions/$revision/environment" >"$1/environment"
            renew_place "$1/environment"
            leave_redis_alone "$1/environment"
        fi
    )
}

end_unchanged() { # end_unchanged [REASON]: ends the turn before it has changed anything
    [ "$#" = 0 ] || say "$1"
    say "outcome: restored"
    exit 1
}
