"""The kit's terminal output, which replaces pyinfra's output."""
