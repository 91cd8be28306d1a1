# shellcheck shell=sh disable=SC2154
# Deletes the app's certificate from certbot, which ends its renewal. The ACME account is kept, because other
# certificates may use it.

leave_acme() {
    rm -f "$renewal_hook" "$renewal_retry_file"
    [ -e "$renewal_file" ] || return 0
    certbot delete --non-interactive --cert-name "$lineage" >"$work/said" 2>&1 || {
        say "certbot could not delete its certificate $lineage: $(tail -n 3 "$work/said")"
        return 1
    }
}
