# shellcheck shell=sh disable=SC2154
. features/monitoring/scripts/parts/metrics.sh

roles="metrics $roles"

print_metrics() { say "delete the timer that writes metrics"; }
