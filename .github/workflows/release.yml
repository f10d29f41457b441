# A tag such as v1.0.0 makes the draft of a release, with the files of app/dist/build for both processors.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: The tag names the version in pom.xml
        run: |
          version=$(sed -n 's|.*<version>\(.*\)</version>.*|\1|p;T;q' pom.xml)
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "The tag is $GITHUB_REF_NAME, but pom.xml has $version."; exit 1; }

  tests:
    needs: version
    uses: ./.github/workflows/tests.yml

  full:
    needs: version
    uses: ./.github/workflows/nightly.yml

  # After the tests, so that nothing that they download can replace an uploaded file.
  build:
    needs: [tests, full]
    strategy:
      matrix:
        include:
          - runner: ubuntu-24.04
            files: scrimp*
          # The other files are the same for all processors.
          - runner: ubuntu-24.04-arm
            files: scrimp-*-aarch64.tar*
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Unlike the JDK of a distribution, it also runs with an older C library.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "17"
      - run: sudo apt-get update -q && sudo apt-get install -y -q --no-install-recommends asciidoctor binutils
      - run: app/dist/build
        env:
          IMAGE_BUILDER: docker
          DEBFULLNAME: ${{ vars.DEBFULLNAME }}
          DEBEMAIL: ${{ vars.DEBEMAIL }}
      - name: The archive and the image run
        run: |
          tar -C "$RUNNER_TEMP" -xf app/target/release/scrimp-*-linux-*.tar.gz
          "$RUNNER_TEMP/scrimp-${GITHUB_REF_NAME#v}/bin/scrimp" --version | grep -F "${GITHUB_REF_NAME#v}"
          docker image rm scrimp-lb
          docker load --input app/target/release/scrimp-*-image-*.tar
          docker run --rm --pull never scrimp-lb --version | grep -F "${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: app/target/release/${{ matrix.files }}
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          pattern: "{ubuntu-24.04,ubuntu-24.04-arm}"
          merge-multiple: true
      - run: |
          sha256sum scrimp* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --draft \
            --title "Scrimp LB ${GITHUB_REF_NAME#v}" --notes "CHANGELOG.md lists the changes." scrimp* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
