# shellcheck shell=sh disable=SC2154
[ ! -e "$baseline_mark" ] || print_sum baseline "$sshd_baseline" "$kernel_baseline"
