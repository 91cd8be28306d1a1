"""What a run prints instead of pyinfra's output."""
