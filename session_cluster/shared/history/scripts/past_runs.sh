# shellcheck shell=sh
# Prints `run LINE` for each line of the audit log and its rotated files, `effect LINE` for each line of
# effects_file, and `damaged FILE` for each file that can't be read to its end.
# If `latest_rollouts` is a number, prints only that many of the latest deploys and rollbacks.
print_runs() {
    for file in "$audit_log" "$audit_log"[.-][0-9]*; do
        [ -e "$file" ] || continue
        # The echo ends a last line that was cut off.
        { gzip -cdf "$file" 2>/dev/null || echo "damaged $file" >&3; echo; } | sed -n 's/^./run &/p'
    done
}

export LC_ALL=C
exec 3>&1
if [ -n "$latest_rollouts" ]; then
    # Each of these lines begins with its time.
    print_runs | grep -aE '^run \{"time": .*"what": "(deploy|rollback)"' | sort | tail -n "$latest_rollouts"
else
    print_runs
    [ ! -e "$effects_file" ] || sed 's/^/effect /' "$effects_file"
fi
