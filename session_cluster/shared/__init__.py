"""Code for all workflows: the cluster, a run, test visitors, output and reports."""
