# shellcheck shell=sh disable=SC2154
# Functions for changing the configuration of keepalived, which all apps on a host share. Several apps may use the same
# virtual IP address. The address is removed only when no app uses it any more.

# Takes the lock for changing keepalived, and waits until any earlier change has been confirmed or reverted. Each deploy
# must confirm its change before a timeout, or the host reverts the change (see virtual_ip.sh).
lock_keepalived() {
    mkdir -p "$(dirname "$virtual_ip_trial")"
    exec 7>"$virtual_ip_trial.step"
    flock -w "$busy_timeout" 7 || {
        say "another app's run is still changing keepalived on this host after $busy_timeout s"
        exit 1
    }
    # This loop needs no timeout, because a timer on the host reverts an unconfirmed change.
    while [ -e "$virtual_ip_trial" ]; do sleep 0.2; done
}

# Prints the shell commands that make keepalived load its files. If no virtual address is left and the kit wrote
# keepalived.conf, the commands remove the configuration and stop keepalived instead.
loading() {
    cat <<END
[ "\$(systemctl show -p NeedDaemonReload --value keepalived)" != yes ] || systemctl daemon-reload
if [ -s $keepalived_conf ] && { [ -n "\$(find $keepalived_folder -name '*.conf' 2>/dev/null)" ] ||
    ! grep -q '^# Made by the deploy' $keepalived_conf; }; then
    systemctl reload-or-restart keepalived
else
    rm -rf $keepalived_conf $keepalived_folder $keepalived_unit_options
    systemctl disable --quiet --now keepalived
    systemctl daemon-reload
fi
END
}
