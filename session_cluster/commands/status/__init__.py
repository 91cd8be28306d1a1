"""`status`, and what counts as healthy."""
