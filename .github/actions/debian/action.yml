name: Debian
description: Runs a command as root in a Debian 12 container, in a copy of the checkout. Only for a disposable runner.

inputs:
  command:
    description: A command for Bash. The original checkout, with its build output, is in /checkout.
    required: true

runs:
  using: composite
  steps:
    # Debian 12 has no micromamba and no JDK 25, and its Node.js is too old. The container gets them from here.
    - uses: actions/setup-node@v5
      with:
        node-version: "26"
    # Pinned, because it also runs beside the files of a release.
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      with:
        micromamba-binary-path: ${{ runner.temp }}/micromamba/micromamba
        init-shell: none
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: "25"
    - run: '"$GITHUB_ACTION_PATH/run"'
      shell: bash
      env:
        COMMAND: ${{ inputs.command }}
    - name: Print the reports of failed tests
      if: always()
      shell: bash
      run: |
        sudo find "$RUNNER_TEMP/src" -path '*-reports/TEST-*.xml' \
          -exec grep -qE '<(failure|error)' {} ';' -exec cat {} ';'
