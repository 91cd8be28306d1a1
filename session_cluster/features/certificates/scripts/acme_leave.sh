# shellcheck shell=sh
# Stops renewing the app's certificate. nginx serves that certificate until it is replaced.
. engine/scripts/parts/common.sh
. features/certificates/scripts/parts/acme_leave.sh

wait_for_other_runs "$state" "$busy_timeout"
leave_acme
