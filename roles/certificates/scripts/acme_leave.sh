# shellcheck shell=sh
# Stops renewing the app's certificate. nginx keeps it until it gets another one.
. engine/scripts/parts/common.sh
. certificates/scripts/parts/acme_leave.sh

wait_for_other_runs "$state" "$busy_timeout"
leave_acme
