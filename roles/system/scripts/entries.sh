# shellcheck shell=sh
. system/scripts/parts/entries.sh
print_entries
