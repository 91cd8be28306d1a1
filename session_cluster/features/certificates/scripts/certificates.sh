# shellcheck shell=sh
# Creates a self-signed certificate, whose key never leaves this host. The key and the certificate share one file,
# so that nginx never combines an old certificate with a new key.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
cat >"$work/request" <<END
[req]
prompt = no
distinguished_name = name
x509_extensions = extensions
[name]
CN = session-cluster
[extensions]
subjectAltName = $alternatives
basicConstraints = critical, CA:FALSE
keyUsage = critical, digitalSignature
extendedKeyUsage = serverAuth
END
report=$(openssl req -x509 -config "$work/request" -newkey ec -pkeyopt ec_paramgen_curve:P-256 \
    -noenc -keyout "$work/key" -out "$work/certificate" -days "$days" 2>&1) || {
    say "could not create a certificate: $report"
    exit 1
}
served=
[ ! -e "$certificate_file" ] || served=yes
cat "$work/key" "$work/certificate" | place_input "$certificate_file" 0600
if [ -n "$served" ] && systemctl is-active --quiet nginx; then
    systemctl reload nginx
fi
