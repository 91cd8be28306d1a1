# shellcheck shell=sh
# Installs the follower service, which closes the app's connections to the former Redis primary after a failover. If
# follower_unit_text is empty, the script uninstalls the service instead.
# The service needs the kernel option CONFIG_INET_DIAG_DESTROY, which Debian and Ubuntu have.
. engine/scripts/parts/common.sh
wait_for_other_runs "$state" "$busy_timeout"
if [ -z "$follower_unit_text" ]; then
    systemctl disable --quiet --now "$follower_unit"
    rm -f "$follower_unit_file" "$follower_program" "$earlier_follower_script"
    systemctl daemon-reload
    exit 0
fi
place "$follower_program" 0644 "$follower_program_text"
chmod 0755 "$(dirname "$follower_program")"
place "$follower_unit_file" 0644 "$follower_unit_text"
systemctl daemon-reload
rm -f "$earlier_follower_script"
systemctl enable --quiet "$follower_unit"
# If the app isn't running yet, systemd starts the service later, together with the app.
! systemctl is-active --quiet "$unit" || systemctl restart "$follower_unit"
