"""Entry points that run as systemd services, and so work without the control machine."""
