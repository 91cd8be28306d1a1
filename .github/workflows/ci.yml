name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades run earlier releases.
          fetch-depth: 0
          persist-credentials: false
      # As root, because it installs packages, and the lab adds addresses to its network.
      - run: sudo --preserve-env=CI bash .ci/run
