"""Entry points that systemd runs. They act when no run can."""
