#!/bin/sh
# OpenSSH calls this as SSH_ASKPASS. It passes the prompt to the running kit (prompts.py), and prints the answer.
if [ "${SSH_ASKPASS_PROMPT:-}" = none ]; then
    # The prompt is only a notice that needs no answer, such as the request to touch a security key.
    echo "$1" >/dev/tty
    exit
fi
exec "$SESSION_CLUSTER_PYTHON" -I "${0%/*}/askpass.py" "$1"
