"""The report of each run."""
