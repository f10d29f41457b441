name: Native
description: Builds and tests the native executable and its image, and leaves them in app/target/native.

runs:
  using: composite
  steps:
    - uses: graalvm/setup-graalvm@0def53c0fd8534bc13416c9469f5be45265824fd # v1.6.3
      with:
        distribution: graalvm-community
        java-version: "25"
    # Chromium's sandbox needs user namespaces.
    - run: sudo sysctl -q kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
    - run: app/dist/build-native
      shell: bash
