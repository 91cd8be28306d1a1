"""What commands, the rollout and the adoption share: the cluster, a run, and test visitors."""
