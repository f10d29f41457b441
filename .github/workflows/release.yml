# A tag such as v1.0.0 publishes the release files, the image, and the site with the manual, install.sh and the APT repository.
# app/docs/development/releasing.md lists the settings that the repository needs.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  settings:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    # The signing key is a secret of this environment, which only release tags may use.
    environment: github-pages
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: pages
        uses: actions/configure-pages@v5
      - run: app/dist/publish check
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}

  tests:
    needs: settings
    uses: ./.github/workflows/tests.yml

  full:
    needs: settings
    uses: ./.github/workflows/nightly.yml

  # The native executable is a preview. If it fails, the release is published without it.
  native:
    needs: [tests, full]
    continue-on-error: true
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: graalvm/setup-graalvm@v1
        with:
          distribution: graalvm-community
          java-version: "25"
      - run: app/dist/build-native
      - uses: actions/upload-artifact@v4
        with:
          name: native-${{ matrix.runner }}
          path: app/target/native/scrimp-*
          if-no-files-found: error

  # After the tests, so that nothing that they download can replace an uploaded file.
  build:
    needs: [tests, full, native]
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
    timeout-minutes: 30
    # One at a time, so that an older version cannot replace the site of a newer one.
    concurrency: publish
    environment: github-pages
    permissions:
      contents: write
      packages: write
      pages: write
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: pages
        uses: actions/configure-pages@v5
      - uses: actions/download-artifact@v5
        with:
          pattern: "{ubuntu-24.04,ubuntu-24.04-arm}"
          merge-multiple: true
          path: app/target/release
      - name: Build the manual with the same MkDocs as .ci/run
        run: |
          mkdir app/target/documentation
          docker run --rm --env SITE_URL --env SOURCE_URL --env DEBIAN_FRONTEND=noninteractive \
            --volume "$PWD:/src:ro" --volume "$PWD/app/target/documentation:/out" debian:bookworm bash -ec '
              apt-get update -q
              apt-get install -y -q --no-install-recommends mkdocs mkdocs-material python3-pymdownx
              /src/app/dist/build-manual /out'
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
          SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}
      - uses: actions/download-artifact@v5
        with:
          pattern: native-*
          merge-multiple: true
          path: app/target/native
      - id: release
        run: app/dist/publish release
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
          REGISTRY: ghcr.io
          GH_TOKEN: ${{ github.token }}
      # Each attempt has its own artifact, because the deployment refuses two with the same name.
      - if: steps.release.outputs.latest == 'true'
        uses: actions/upload-pages-artifact@v4
        with:
          name: site-${{ github.run_attempt }}
          path: app/target/site
      - if: steps.release.outputs.latest == 'true'
        uses: actions/deploy-pages@v4
        with:
          artifact_name: site-${{ github.run_attempt }}
