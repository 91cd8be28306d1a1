# shellcheck shell=sh
# Connects to all `endpoints` (ADDRESS/PORT) in parallel, and prints `open`, `refused` or `blocked` for each. `refused`
# means that the packets have passed the firewalls, but nothing listens on the port yet.
for endpoint in $endpoints; do
    case "$(LC_ALL=C timeout 5 bash -c "exec 3<>/dev/tcp/$endpoint && echo connected" 2>&1)" in
    *connected) echo "open $endpoint" ;;
    *refused*) echo "refused $endpoint" ;;
    *) echo "blocked $endpoint" ;;
    esac &
done
wait
