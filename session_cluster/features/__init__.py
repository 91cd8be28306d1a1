"""The optional features, each in one folder. No module outside this package imports one.

A feature's folder has these parts, each only if the feature needs it:

declarations.py          its settings, facts, paths and packages (shared/cluster/features.py)
extensions.py            the functions that the core calls during a run (rollout/extensions.py)
steps.py                 the steps that deploy.py and the other scripts call by name
scripts/parts/facts.sh   prints its facts
scripts/parts/retire.sh  tells the command `retire` what to remove
"""
