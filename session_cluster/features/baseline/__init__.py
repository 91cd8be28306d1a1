"""Hardens sshd and the kernel."""
