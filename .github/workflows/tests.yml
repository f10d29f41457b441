name: Tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  # The README's command with the slow tests, as a user who is not root.
  verify:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        java: ["17", "25"]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
      # Chromium's sandbox needs user namespaces.
      - run: sudo sysctl -q kernel.apparmor_restrict_unprivileged_userns=0
      # With CI=true, a test fails if its program is missing.
      - run: env -u CI mvn -B -ntp verify -Pslow-tests

  gate:
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/run
