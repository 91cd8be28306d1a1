"""Entry points that change Redis. They hold Redis's step lock, which all apps of a host share."""
