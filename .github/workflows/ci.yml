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
    # The image has Docker, a JDK, and Google Chrome in place of Debian's Chromium.
    runs-on: ubuntu-24.04
    defaults:
      run:
        # Adds pipefail.
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades run earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - name: Run all tests
        # As root, because some tests are skipped for other users.
        run: |
          sudo git config --system --add safe.directory '*'
          sudo --preserve-env=CI make test-all | tee "$RUNNER_TEMP/tests.log"
      - name: Fail if a test was skipped
        run: grep -E '^[1-9][0-9]* passed, 0 failed, 0 skipped$' "$RUNNER_TEMP/tests.log"
