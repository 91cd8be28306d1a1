# shellcheck shell=sh
# Connects to all `endpoints` (ADDRESS/PORT) at once, and prints `open`, `refused` or `blocked` with each. A host
# refuses a connection if nothing listens yet, which shows that no firewall has dropped it.
for endpoint in $endpoints; do
    case "$(LC_ALL=C timeout 5 bash -c "exec 3<>/dev/tcp/$endpoint && echo connected" 2>&1)" in
    *connected) echo "open $endpoint" ;;
    *refused*) echo "refused $endpoint" ;;
    *) echo "blocked $endpoint" ;;
    esac &
done
wait
