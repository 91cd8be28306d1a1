"""Your own VMs: copy this file to inventory/production.py and enter your hosts.

Put your settings into group_data/production.py, one per line. docs/settings.md lists them. Then
compare the hosts' SSH keys once, deploy and verify:

    python -m session_cluster.verify.host_keys inventory/production.py
    pyinfra -y inventory/production.py deploy.py
    pytest tests/verify --inventory inventory/production.py
"""

# How this machine logs in: any user who may use sudo. If sudo asks for a password, name the
# environment variable that contains it in group_data/production.py: sudo_password_from =
# "DEPLOY_SUDO". If sshd uses another port than 22, add "ssh_port".
_ssh = {"ssh_user": "deploy", "ssh_key": "~/.ssh/id_ed25519", "_sudo": True}

# Each host has a name and its data. This machine connects to `ssh_hostname`, the other hosts to the
# IP in `address`. Leave `address` out if both are the same.
lb = [
    ("www1", {**_ssh, "ssh_hostname": "203.0.113.10", "address": "10.0.0.10"}),
]
app = [
    ("app1", {**_ssh, "ssh_hostname": "203.0.113.11", "address": "10.0.0.11"}),
    ("app2", {**_ssh, "ssh_hostname": "203.0.113.12", "address": "10.0.0.12"}),
]
# Needed for the sessions of `clustered`, and for caches and locks in Redis. Leave it empty for an
# external Redis (redis_address). With three hosts, the site survives the loss of one:
# docs/redis.md.
redis = [
    ("sessions1", {**_ssh, "ssh_hostname": "203.0.113.13", "address": "10.0.0.13"}),
]
