"""The steps of `deploy`, some of which `rollback`, `drain`, `rotate` and `patch` use too."""
