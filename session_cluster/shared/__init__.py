"""Code that all workflows share: the cluster model, run state, test visitors and reports."""
