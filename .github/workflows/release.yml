# A tag such as v1.0.0 publishes the release files, the image, and the site with the manual, install.sh and the APT repository.
# app/docs/development/releasing.md lists the settings that the repository needs.
# Any action in the jobs 'settings' and 'publish' could read the signing key, so each is pinned to a commit.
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
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - id: pages
        uses: actions/configure-pages@983d7736d9b0ae728b81ab479565c72886d7745b # v5.0.0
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
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: graalvm/setup-graalvm@v1
        with:
          distribution: graalvm-community
          java-version: "25"
      - run: app/dist/build-native
      - run: gunzip -c app/target/native/scrimp-*.gz >scrimp-native && chmod 755 scrimp-native
      - uses: ./.github/actions/debian
        with:
          command: env EXECUTABLE=/src/scrimp-native .ci/full programs network floods protection compose
      - uses: actions/upload-artifact@v4
        with:
          name: native-${{ matrix.runner }}
          path: app/target/native/scrimp-*
          if-no-files-found: error

  # After the tests, so that nothing that they download can replace an uploaded file.
  build:
    needs: [tests, full, native]
    # Also if 'native' has exceeded its time limit, which counts as a cancellation of that job.
    if: ${{ !cancelled() && needs.tests.result == 'success' && needs.full.result == 'success' }}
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
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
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
    if: ${{ !cancelled() && needs.build.result == 'success' }}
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
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - id: pages
        uses: actions/configure-pages@983d7736d9b0ae728b81ab479565c72886d7745b # v5.0.0
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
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
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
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
        uses: actions/upload-pages-artifact@7b1f4a764d45c48632c6b24a0339c27f5614fb0b # v4.0.0
        with:
          name: site-${{ github.run_attempt }}
          path: app/target/site
      - if: steps.release.outputs.latest == 'true'
        uses: actions/deploy-pages@d6db90164ac5ed86f2b6aed7e0febac5b3c0c03e # v4.0.5
        with:
          artifact_name: site-${{ github.run_attempt }}
