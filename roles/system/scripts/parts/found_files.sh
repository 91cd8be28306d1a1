# shellcheck shell=sh disable=SC2154
# Functions for the scripts that gather a host's facts. They start few processes, to be fast on hosts with many files.

print_sum() { # print_sum KEY FILE...: prints the checksum of the concatenated files
    key=$1
    shift
    if [ $# = 1 ]; then
        sum=$(sha256sum <"$1")
    else
        sum=$(cat "$@" 2>/dev/null | sha256sum)
    fi
    echo "$key ${sum%% *}"
}

print_line() { # print_line KEY FILE: prints the file's first line, if it exists
    [ -f "$2" ] || return 0
    read -r line <"$2"
    echo "$1 $line"
}

# Inserts an app's name into a path template, and stores the result in the variable `place`. For example,
# `resolve_app_path /etc/ANOTHER/ANOTHER.env blog` sets `place` to /etc/blog/blog.env.
resolve_app_path() { # resolve_app_path TEMPLATE APP
    place=
    rest=$1
    while [ "${rest#*ANOTHER}" != "$rest" ]; do
        place=$place${rest%%ANOTHER*}$2
        rest=${rest#*ANOTHER}
    done
    place=$place$rest
}

# Prints the ports of the other apps that the kit has deployed on this host, whether they are running or not.
print_neighbours() {
    for neighbour in "${state%/*}"/*/; do
        neighbour=${neighbour%/}
        neighbour=${neighbour##*/}
        [ "$neighbour" != "$app_name" ] || continue
        resolve_app_path "$another_environment_file" "$neighbour"
        [ ! -e "$place" ] ||
            sed -n "s/^SERVER_PORT=\"\(.*\)\"$/neighbour $neighbour app_port \1/p" "$place"
        resolve_app_path "$another_site_link" "$neighbour"
        [ ! -e "$place" ] ||
            sed -n "s/^ *listen \([0-9]*\)[ ;].*/neighbour $neighbour http_port \1/p" "$place"
    done
}
