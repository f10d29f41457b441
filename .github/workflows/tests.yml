name: Tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  # The README's command, as a user who is not root.
  verify:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        java: ["17", "25"]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
      # With CI=true, a test fails if its program is missing.
      - run: env -u CI mvn -B -ntp verify

  # All tests in their full size, and the checks of the release files. They need Debian 12, root and namespaces.
  full:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Debian 12 has no micromamba, and its Node.js is too old. The container gets both from here.
      - uses: actions/setup-node@v5
        with:
          node-version: "22"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: ${{ runner.temp }}/micromamba/micromamba
          init-shell: none
      # /tmp and /var/tmp are volumes, because the checks mount overlays there.
      - run: |
          docker run --rm --init --privileged --env CI=true --env DEBIAN_FRONTEND=noninteractive \
            --volume "$PWD:/checkout:ro" --volume /tmp --volume /var/tmp \
            --volume "$(dirname "$(dirname "$(command -v node)")"):/opt/node:ro" \
            --volume "$RUNNER_TEMP/micromamba/micromamba:/usr/local/bin/micromamba:ro" \
            debian:bookworm bash -ec '
              apt-get update -q
              apt-get install -y -q --no-install-recommends default-jdk-headless maven
              cp -r /checkout /src
              PATH=/opt/node/bin:$PATH /src/.ci/run'
