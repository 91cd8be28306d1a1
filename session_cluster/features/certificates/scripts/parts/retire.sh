# shellcheck shell=sh disable=SC2154
. features/certificates/scripts/parts/acme_leave.sh

after_lb_removal="$after_lb_removal leave_acme"
