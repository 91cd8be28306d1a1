# shellcheck shell=sh
# Installs nginx's files, sets the worker limits and reloads nginx. If anything fails, the previous files are restored,
# because nginx would otherwise load the faulty files at the next boot.
#
# After the reload, the script waits up to drain_timeout seconds for nginx's old workers to finish their requests,
# which may be on an app server that the new configuration marks as down.
. engine/scripts/parts/common.sh
. engine/scripts/parts/agent.sh
. engine/scripts/parts/reverting.sh
. lb/scripts/parts/nginx.sh
. lb/scripts/parts/routings.sh
interval=0.05
# The time at which this script reloaded or restarted nginx; empty until then.
told=
# "yes" once systemd has loaded the new unit files. The rollback function, go_back, then needs a daemon-reload.
units_read=

# Lists only the children of the service's master process, because the host may run a second nginx.
workers() { pgrep -P "$master" -f 'nginx: worker process$' | sort; }

has_old_workers() { pgrep -P "$master" -f 'nginx: worker process is shutting down' >/dev/null; }

keep_file() { keep "$2"; } # keep_file MODE PATH

go_back() {
    put_back
    # Reload the units explicitly. systemd detects changes by modification time, so it doesn't notice that older files
    # were restored.
    [ -z "$units_read" ] || systemctl daemon-reload
    # nginx may have loaded the new files already.
    if [ -n "$told" ] && systemctl is-active --quiet nginx; then
        systemctl reload nginx 2>/dev/null || true
    fi
}

give_up() { # give_up ERROR DETAILS
    say "$1, so its previous files were restored: $2"
    say "the last lines of journalctl -u nginx:"
    say "$(last_lines nginx "$told")"
    say "Fix the cause and run the same deploy again."
    exit 1
}

# Backs up an nginx file of the old site, the hand-made site that the kit adopts (takes over). The adoption removes or
# rewrites the file, so undoing the adoption requires the backup.
set_aside() { # set_aside PATH
    keep "$1"
    mkdir -p "$adopted/nginx${1%/*}"
    cp -pP --remove-destination "$1" "$adopted/nginx$1"
    sync -f "$adopted"
}

disable_old_site() {
    for path in $removed_files; do
        [ -e "$path" ] || continue
        set_aside "$path"
        rm "$path"
    done
    while read -r path text; do
        ! grep -qF "$rewritten_mark" "$path" || continue
        # If a symlink points into nginx's folder, edit the link's target. Writing to the link's path would replace the
        # link in sites-enabled with a regular file. nginx would then ignore later edits in sites-available.
        target=$(readlink -f "$path")
        case "$target" in "${nginx_conf%/*}"/*) path=$target ;; esac
        set_aside "$path"
        place_decoded "$path" "$(stat -L -c %a "$path")" "$text"
    done <"$work/rewritten_lines"
}

# Fails if any nginx file of the old site is enabled. This check guards against the following sequence:
# 1. A deploy begins an adoption, and then stalls.
# 2. After a timeout, the host cancels the adoption and restores the old site.
# 3. The deploy resumes, and would enable the new site next to the old site.
refuse_next_to_old_site() {
    in_use=$(while read -r path _; do grep -LF "$rewritten_mark" "$path" || true; done <"$work/rewritten_lines")
    for path in $removed_files $in_use; do
        [ ! -e "$path" ] || { say "the old site's $path is still, or again, in use" && exit 1; }
    done
}

# Reloads nginx, and waits until the old workers have stopped accepting connections.
reload_nginx() {
    master=$(systemctl show -p MainPID --value nginx)
    before=$(workers)
    report=$(systemctl reload nginx 2>&1) || give_up "nginx could not reload" "$report"
    limit=$(($(now) + reload_timeout))
    while workers | grep -qxF "$before"; do
        if [ "$(now)" -ge "$limit" ]; then
            give_up "nginx still runs its old workers $reload_timeout s after the reload" \
                "see also the end of /var/log/nginx/error.log"
        fi
        poll_sleep
    done
}

# Removes the kit's server block from nginx, if the block is left over from an adoption that was undone.
#
# The leftover block has outdated routes, and listens on the same Unix socket as the block that is about to be
# installed. If a single reload replaced the block, old and new workers would briefly both accept requests on that
# socket. The old workers would send their requests along the outdated routes.
unload_earlier_adoption() {
    [ ! -e "$own_site_link" ] || return 0
    grep -qsF "listen unix:$inner_socket" "$site_link" || return 0
    systemctl is-active --quiet nginx || return 0
    rm -f "$site_link" "$upstream_file"
    told=$(now)
    reload_nginx
}

wait_for_other_runs "$state" "$busy_timeout"
lock_nginx "$busy_timeout"
printf '%s' "$rewritten_lines" >"$work/rewritten_lines"
for_each_file keep_file
keep "$(readlink -f "$nginx_conf")" "$site_link" "$own_site_link" "$default_site_link" "$nginx_shutdown_file" "$nginx_names_file"
trap 'go_back; rm -rf "$work"' EXIT
routing_before=$(routing_id "$upstream_file")
hold_before=$(cat "$hold_unit_file" "$hold_script" 2>/dev/null || true)
for path in $(edited_by_hand); do place_input "$edited_files/${path##*/}" 0600 <"$path"; done
case "$(cat "$adopted/state" 2>/dev/null || true)" in
trial*)
    unload_earlier_adoption
    disable_old_site
    ;;
"") refuse_next_to_old_site ;;
esac
! drops_debians_site || rm -f "$default_site_link"
size_workers "$nginx_conf" "$connections" "$open_files"
install_site
chmod 0755 "$error_pages" "$(dirname "$error_pages")"
limit_shutdown "$nginx_shutdown_file" "$nginx_conf" "$(dirname "$site_link")"

# Tests the configuration, and prints all files that nginx reads.
if ! report=$(nginx -T 2>&1); then
    say "nginx rejects the new configuration, so the old one stays: $report"
    exit 1
fi
case "$report" in
*"# configuration file $site_link:"*) ;;
*)
    # This happens with the package from nginx.org, whose nginx.conf includes conf.d but not sites-enabled.
    say "nginx does not read $site_link, so the old configuration stays. Add" \
        "\`include $(dirname "$site_link")/*;\` to the http block of $nginx_conf and run the same" \
        "deploy again."
    exit 1
    ;;
esac
if [ "$(systemctl show -p NeedDaemonReload --value nginx)" = yes ]; then
    units_read=yes
    systemctl daemon-reload
fi
hold_unit=${hold_unit_file##*/}
if [ "$hold_before" != "$(cat "$hold_unit_file" "$hold_script")" ] || ! systemctl is-active --quiet "$hold_unit"; then
    # `systemctl enable` also reloads the unit files.
    units_read=yes
    systemctl enable --quiet "$hold_unit"
    # The hold service delays requests while a JVM restarts. Reload the service if possible, because a restart would
    # drop the waiting requests.
    systemctl reload-or-restart "$hold_unit"
fi
replace_routing "$routing_before" "$(routing_id "$upstream_file")"
# Delete the checksum that tells later deploys which files nginx has loaded. The new checksum is written once the reload
# has succeeded. If the script fails in between, the next deploy finds no checksum, and reloads nginx again.
rm -f "$state/lb"
told=$(now)
if systemctl is-active --quiet nginx; then
    reload_nginx
    if [ "$drain_timeout" -gt 0 ] && has_old_workers; then call_agent steps.await_old_workers; fi
else
    report=$(systemctl restart nginx 2>&1) || give_up "nginx could not start" "$report"
    report=$(systemctl enable --quiet nginx 2>&1) || give_up "nginx could not be enabled" "$report"
fi
systemctl is-active --quiet "${log_limit_timer##*/}" || systemctl enable --quiet --now "${log_limit_timer##*/}"
echo "$fingerprint" >"$state/lb"
trap 'rm -rf "$work"' EXIT
