# shellcheck shell=sh disable=SC2016,SC2154
# Writes the files of a slot's next revision, if it is one that the server has kept.

places='^SPRING_\(DATA_REDIS_\(HOST\|PORT\|SSL_[A-Z]*\|SENTINEL_[A-Z]*\)\|SSL_BUNDLE_PEM_SESSIONCLUSTER_[A-Z_]*\)='

# Sets today's Redis hosts in an older environment: there may be more or fewer of them since.
renew_place() { # renew_place ENVIRONMENT
    [ -n "$redis_place" ] && grep -qx "SPRING_DATA_REDIS_USERNAME=\"$app_name\"" "$1" || return 0
    printf '%s\n' "$redis_place" | sort >"$work/today"
    ! grep "$places" "$1" | sort | cmp -s - "$work/today" || return 0
    grep -v "$places" "$1" >"$work/elsewhere"
    cat "$work/elsewhere" "$work/today" >"$1"
    # Spring Boot 2 reads variables that refer to these (roles/app/spring.py).
    grep -q '^SPRING_REDIS_USERNAME="[$]{' "$1" || return 0
    sed -i '/^SPRING_REDIS_\(HOST\|PORT\|SENTINEL_[A-Z]*\)=/d' "$1"
    sed -n 's/^\(SPRING_DATA_\(REDIS_\(HOST\|PORT\|SENTINEL_[A-Z]*\)\)\)=.*/SPRING_\2="${\1}"/p' "$work/today" >>"$1"
}

# Keeps Spring Session from reading Redis's configuration: only earlier versions of the kit permitted that.
disable_redis_setup() { # disable_redis_setup ENVIRONMENT
    grep -q '^SPRING_SESSION_REDIS_NAMESPACE=' "$1" || return 0
    for variable in SPRING_SESSION_REDIS_CONFIGUREACTION SPRING_SESSION_DATA_REDIS_CONFIGUREACTION; do
        grep -q "^$variable=" "$1" || echo "$variable=\"none\"" >>"$1"
    done
}

copy_kept_revision() { # copy_kept_revision FOLDER
    cp -rp "$revisions/$revision/." "$1"
    # Redis accepts only today's password. sed gets it from a file, since process lists show arguments.
    escaped=$(printf '%s' "$redis_password" | sed 's/[\\/&]/\\&/g')
    printf 's/^\(SPRING_DATA_REDIS_\(SENTINEL_\)\?PASSWORD=\).*/\\1"%s"/\n' "$escaped" >"$work/renew"
    [ -z "$redis_password" ] || sed -i -f "$work/renew" "$1/environment"
    renew_place "$1/environment"
    disable_redis_setup "$1/environment"
}
