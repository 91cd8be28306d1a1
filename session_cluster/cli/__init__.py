"""Commands that run pyinfra, cron or a monitoring check."""
