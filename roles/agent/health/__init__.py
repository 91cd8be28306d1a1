"""The health and drift of a host, for the status, the verification and the metrics."""
