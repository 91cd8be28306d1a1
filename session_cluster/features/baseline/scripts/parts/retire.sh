# shellcheck shell=sh disable=SC2154
. features/baseline/scripts/parts/baseline.sh

roles="$roles baseline"

has_baseline() { [ -e "$baseline_mark" ]; }

print_baseline() { say "delete the hardening of sshd and the kernel, unless another app uses it"; }

remove_baseline() { leave_baseline; }
