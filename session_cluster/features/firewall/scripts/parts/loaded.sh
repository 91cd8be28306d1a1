# shellcheck shell=sh disable=SC2154
is_firewall_loaded() {
    systemctl is-enabled --quiet "$firewall_unit" &&
        [ "$(nft -s list table inet session_cluster 2>/dev/null | sha256sum)" = \
            "$(cat "$firewall_note" 2>/dev/null)" ]
}
