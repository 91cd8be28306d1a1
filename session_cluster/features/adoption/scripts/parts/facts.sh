# shellcheck shell=sh disable=SC2154
[ -z "$old_ports" ] || ask_agent queries.old_apps
