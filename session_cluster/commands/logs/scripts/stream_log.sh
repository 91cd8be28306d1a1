# shellcheck shell=sh
# Searches a log until the search ends, or the control machine closes the channel, whose input is file descriptor 3.
# Without a terminal, sshd sends no signal when that happens.
. engine/scripts/parts/agent.sh

ask_agent queries.search_log &
search=$!
{
    read -r _ <&3
    pkill -P "$search"
} >/dev/null 2>&1 &
watcher=$!
wait "$search"
code=$?
kill "$watcher" 2>/dev/null
exit "$code"
