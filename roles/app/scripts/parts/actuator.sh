# shellcheck shell=sh disable=SC2154
# The URLs of an app's Actuator. They are in the app's own environment file, since the next revision may
# have others. The files of earlier kits lack them: then today's settings count.

# The port of the instance to ask, if it isn't the one in its environment.
instance_port=

url_of() { # url_of NAME ASKED: the URL of that name in the environment file; otherwise that of ASKED
    place=$(sed -n "s/^# $1: //p" "$environment_file" 2>/dev/null || true)
    place=${place:-$2}
    host=${place%%:*}
    there=${place#*:}
    there=${there%%/*}
    path=${place#"$host:$there"}
    if [ -z "$host" ]; then
        there=${instance_port:-$there}
    elif [ -n "$instance_port" ] && [ "$instance_port" != "$(port_in "$environment_file")" ]; then
        there=$(second_port "$there")
    fi
    echo "http://${host:-$url_address}:$there$path"
}

print_sessions_in_memory() { # print_sessions_in_memory NAME
    # Without this header, Spring Security would create a session to continue the request after a login.
    metric=$(curl --noproxy '*' -s --max-time 3 -H 'X-Requested-With: XMLHttpRequest' \
        "$(url_of Actuator "$actuator")$sessions_metric")
    in_memory=${metric##*'"value":'}
    [ "$in_memory" = "$metric" ] || echo "$1 ${in_memory%%[!0-9]*}"
}
