# shellcheck shell=sh disable=SC2154
# For services that take over when a run dies: a live one renews its lock.

has_live_run() { [ "$(($(now) - $(stat -c %Y "$lock_file" 2>/dev/null || echo 0)))" -lt "$silence_seconds" ]; }
