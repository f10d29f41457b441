# Runs a script of .ci as root in a Debian 12 container, on x86-64 and arm64.
name: Debian

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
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
          docker run --rm --init --privileged --env COMMAND --env DEBIAN_FRONTEND=noninteractive \
            --volume "$PWD:/checkout:ro" --volume "$RUNNER_TEMP/src:/src" --workdir /src \
            --volume /tmp --volume /var/tmp \
            --volume "$(dirname "$(dirname "$(command -v node)")"):/opt/node:ro" \
            --volume "$RUNNER_TEMP/micromamba/micromamba:/usr/local/bin/micromamba:ro" \
            debian:bookworm bash -ec '
              apt-get update -q
              apt-get install -y -q --no-install-recommends default-jdk-headless maven
              cp -r /checkout/. .
              PATH=/opt/node/bin:$PATH $COMMAND'
        env:
          COMMAND: ${{ inputs.command }}
      - name: Print the reports of failed tests
        if: always()
        run: |
          sudo find "$RUNNER_TEMP/src" -path '*-reports/TEST-*.xml' \
            -exec grep -qE '<(failure|error)' {} ';' -exec cat {} ';'
