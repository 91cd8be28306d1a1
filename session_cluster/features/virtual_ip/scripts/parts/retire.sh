# shellcheck shell=sh disable=SC2154
. features/virtual_ip/scripts/parts/keepalived.sh

after_site_removal="$after_site_removal leave_virtual_ips"

# Removes from keepalived the virtual addresses that no site on this host uses any more. If another load balancer is
# configured for a removed address, that load balancer takes the address over at once.
leave_virtual_ips() {
    [ -e "$keepalived_folder" ] || return 0
    for file in "$keepalived_folder"/*.conf; do
        address=$(basename "$file" .conf)
        grep -qsF "# Virtual address: $address at " "${site_link%/*}"/* || rm -f "$file"
    done
    sh -c "$(loading)"
}
