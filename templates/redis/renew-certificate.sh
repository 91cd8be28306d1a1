#!/bin/sh
# Made by the deploy. Creates Redis's certificate, and renews it before it expires. Deploys and a daily timer run this
# script with the arguments CERTIFICATE AUTHORITY ADDRESS PORT PASSWORD_FILE.
# AUTHORITY is the file of the CA that signs CERTIFICATE. The app servers trust this CA, so they accept a renewed
# certificate without any change. Each of the two files also contains its private key. The keys are stored only on the
# Redis hosts.
set -eu
certificate=$1 authority=$2 address=$3 port=$4 password_file=$5
authority_days=7300
certificate_days=397
redis_cli="{{ redis_cli }}"
renewed_before=$((60 * 86400))
umask 077
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

cat >"$work/request" <<END
[req]
prompt = no
distinguished_name = name
[name]
CN = Redis
[authority]
basicConstraints = critical, CA:TRUE, pathlen:0
keyUsage = critical, keyCertSign
subjectKeyIdentifier = hash
[redis]
basicConstraints = critical, CA:FALSE
keyUsage = critical, digitalSignature
extendedKeyUsage = serverAuth
subjectAltName = IP:$address, IP:127.0.0.1
END

sign() { # sign KIND NAME DAYS [OPTION...]: creates $work/key and $work/certificate
    kind=$1 name=$2 days=$3
    shift 3
    openssl req -x509 -config "$work/request" -extensions "$kind" -subj "/CN=$name" -days "$days" \
        -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc \
        -keyout "$work/key" -out "$work/certificate" "$@" 2>"$work/said" || {
        cat "$work/said"
        exit 1
    }
}

fits() {
    openssl x509 -in "$certificate" -noout -checkend "$renewed_before" &&
        openssl x509 -in "$certificate" -noout -checkip "$address" | grep -q "does match" &&
        openssl verify -CAfile "$authority" "$certificate"
}

# Prints the fingerprint of the first certificate in standard input.
fingerprint() { openssl x509 -noout -fingerprint -sha256 2>/dev/null; }

uses_another() { # uses_another PORT: succeeds if the service on PORT presents a certificate other than CERTIFICATE
    used=$(openssl s_client -connect "127.0.0.1:$1" </dev/null 2>/dev/null | fingerprint) &&
        [ "$used" != "$(fingerprint <"$certificate")" ]
}

if [ ! -s "$authority" ]; then
    sign authority "Authority of Redis on $address" "$authority_days"
    cat "$work/key" "$work/certificate" >"$authority.new"
    mv "$authority.new" "$authority"
fi
if ! fits >/dev/null 2>&1; then
    sign redis "Redis on $address" "$certificate_days" -CA "$authority" -CAkey "$authority"
    openssl x509 -in "$authority" >"$work/issuer"
    cat "$work/key" "$work/certificate" "$work/issuer" >"$certificate.new"
    chown "root:{{ redis_account }}" "$certificate.new"
    chmod 0640 "$certificate.new"
    mv "$certificate.new" "$certificate"
    echo "Redis has a new certificate, valid for $certificate_days days"
fi
if uses_another "$port"; then
    # CONFIG SET loads the new certificate without closing existing connections.
    REDISCLI_AUTH=$(cat "$password_file") "$redis_cli" --tls --insecure --cacert "$certificate" -p "$port" \
        config set tls-cert-file "$certificate" tls-key-file "$certificate" tls-ca-cert-file "$certificate" |
        grep -x OK
fi
# Restart Sentinel if it still presents an old certificate, because Sentinel loads the certificate only at startup.
# Sentinel runs only on sites with several Redis hosts.
sentinel_port=$(sed -n 's/^tls-port //p' "{{ sentinel_conf }}" 2>/dev/null) || true
if [ -n "$sentinel_port" ] && uses_another "$sentinel_port"; then
    systemctl restart "{{ sentinel_service }}"
fi
