# A tag such as v1.0.0-rc1 publishes the release files and the image, and needs no settings. A stable release such as v1.0.0
# is also signed, and publishes the site with the manual, install.sh and the APT repository.
# See app/docs/development/releasing.md.
# Every action that could read the signing key is pinned to a commit.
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
    # The signing key is a secret of github-pages. GitHub creates the other environment, without secrets or rules.
    environment: ${{ contains(github.ref_name, '-') && 'pre-release' || 'github-pages' }}
    permissions:
      contents: read
      pages: read
    outputs:
      # Empty for a pre-release.
      site: ${{ steps.check.outputs.site }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - id: check
        run: app/dist/publish check
        env:
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
          GH_TOKEN: ${{ github.token }}

  gate:
    needs: settings
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/install gate && CI=true mvn -B -ntp verify

  # After the gate, so that nothing that its tests download can replace an uploaded file.
  build:
    needs: gate
    strategy:
      fail-fast: false
      matrix:
        include:
          - runner: ubuntu-24.04
            files: scrimp*
          # The other files are the same for all processors.
          - runner: ubuntu-24.04-arm
            files: scrimp-*-aarch64.tar*
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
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
      - if: contains(github.ref_name, '-')
        run: app/dist/set-version "${GITHUB_REF_NAME#v}"
      - run: app/dist/build
        env:
          IMAGE_BUILDER: docker
          DEBFULLNAME: ${{ vars.DEBFULLNAME }}
          DEBEMAIL: ${{ vars.DEBEMAIL }}
      - name: Check the image
        run: |
          docker image rm scrimp-lb
          app/dist/try-image app/target/release/scrimp-*-image-*.tar "${GITHUB_REF_NAME#v}"
      - name: Check the package, the archive and, for a stable release, install.sh
        uses: ./.github/actions/debian
        with:
          command: >-
            .ci/install debian && ln -s /checkout/app/target app/target &&
            app/dist/check package archive ${{ !contains(github.ref_name, '-') && 'install' || '' }}
      - uses: actions/upload-artifact@v7
        with:
          name: release-${{ matrix.runner }}
          path: app/target/release/${{ matrix.files }}
          if-no-files-found: error

  publish:
    needs: [settings, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # One at a time, so that an older version cannot replace the site of a newer one.
    concurrency: publish
    environment: ${{ contains(github.ref_name, '-') && 'pre-release' || 'github-pages' }}
    permissions:
      contents: write
      packages: write
      pages: write
      id-token: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      # By name, because the tests of the gate could have uploaded an artifact that matches a pattern.
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release-ubuntu-24.04
          path: app/target/release
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release-ubuntu-24.04-arm
          path: app/target/release
      - name: Build the manual with the same MkDocs as .ci/run
        if: needs.settings.outputs.site != ''
        run: |
          mkdir app/target/documentation
          docker run --rm --env SITE_URL --env SOURCE_URL --env DEBIAN_FRONTEND=noninteractive \
            --volume "$PWD:/src:ro" --volume "$PWD/app/target/documentation:/out" debian:bookworm bash -ec '
              apt-get update -q
              apt-get install -y -q --no-install-recommends mkdocs mkdocs-material python3-pymdownx
              /src/app/dist/build-manual /out'
        env:
          SITE_URL: ${{ needs.settings.outputs.site }}
          SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}
      - id: release
        run: app/dist/publish release
        env:
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
          REGISTRY: ghcr.io
          GH_TOKEN: ${{ github.token }}
      # Each attempt has its own artifact, because the deployment refuses two with the same name.
      - if: steps.release.outputs.latest == 'true'
        uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        with:
          name: site-${{ github.run_attempt }}
          path: app/target/site
      - if: steps.release.outputs.latest == 'true'
        uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
        with:
          artifact_name: site-${{ github.run_attempt }}

  # The native executable is a preview. It is built after the release, which it can therefore neither delay nor prevent.
  native:
    needs: publish
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - if: contains(github.ref_name, '-')
        run: app/dist/set-version "${GITHUB_REF_NAME#v}"
      - uses: ./.github/actions/native
      - uses: actions/upload-artifact@v7
        with:
          name: native-${{ matrix.runner }}
          path: app/target/native/scrimp-*
          if-no-files-found: error

  publish-native:
    needs: native
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    concurrency: publish-native
    environment: ${{ contains(github.ref_name, '-') && 'pre-release' || 'github-pages' }}
    permissions:
      contents: write
      packages: write
      pages: read
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: native-ubuntu-24.04
          path: app/target/native
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: native-ubuntu-24.04-arm
          path: app/target/native
      - run: app/dist/publish native
        env:
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
          REGISTRY: ghcr.io
          GH_TOKEN: ${{ github.token }}
