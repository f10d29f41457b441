# shellcheck shell=bash
# Runs ../publish against a real registry on a loopback address. A script stands in for gh, and the images are tiny.

forge=$work/forge
registry=127.0.0.1:5000

check_publish() {
  local -x RELEASE_SIGNING_KEY PAGES_URL=$site_url/ SSL_CERT_FILE=$forge/registry.crt
  RELEASE_SIGNING_KEY=$(make_signing_key)
  start_forge
  check_publish_refusals

  # A new repository has neither a key nor a site.
  RELEASE_SIGNING_KEY='' PAGES_URL='' publishes_pre_release 1.9.0-rc1
  publishes 1.9.0 true
  publishes_pre_release 2.0.0-rc1
  check_published_image latest 1.9.0
  publishes 1.10.0 true
  quietly run_publish v1.10.0
  same "the output of a repeated run" latest=true "$(cat "$forge/output")"
  echo changed >>"$forge/app/target/release/scrimp-proxy.jar"
  refuses_to_publish v1.10.0 'already exists with other files'
  publishes 1.9.1 false
  check_published_image latest 1.10.0
  say "a pre-release needs no settings, a stable release is signed, and only the highest one becomes the latest"
  check_publish_native
}

start_forge() {
  mkdir -p "$forge"/{bin,releases,registry}
  make_network forge
  quietly openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=registry -addext subjectAltName=IP:127.0.0.1 \
    -keyout "$forge/registry.key" -out "$SSL_CERT_FILE"
  perl -le 'print "Owner:", crypt("test", q($2y$04$) . "." x 22)' >"$forge/passwords"
  cat >"$forge/registry.yml" <<END
version: 0.1
storage: { filesystem: { rootdirectory: "$forge/registry" } }
auth: { htpasswd: { realm: test, path: "$forge/passwords" } }
http: { addr: "$registry", tls: { certificate: "$SSL_CERT_FILE", key: "$forge/registry.key" } }
END
  in_network forge docker-registry serve "$forge/registry.yml" &>"$forge/registry.log" &
  await "the registry" in_network forge curl --fail --insecure --noproxy '*' https://$registry/
  install /dev/stdin "$forge/bin/gh" <<'END'
#!/bin/sh -e
case "$1 $2" in
  'api --paginate') ls releases ;;
  'api repos/Owner/Scrimp-LB/pages') [ -n "$PAGES_URL" ] && echo "$PAGES_URL" || { echo '{"message":"Not Found"}'; exit 1; } ;;
  'release download') cat "releases/$3/$5" ;;
  'release create' | 'release upload')
    [ "$2" = upload ] || mkdir "releases/$3"
    [ -d "releases/$3" ]
    echo "$*" >arguments
    for file; do [ ! -f "$file" ] || cp "$file" "releases/$3"; done ;;
  *) exit 1 ;;
esac
END
}

# stage_release VERSION: writes what the build jobs would upload.
stage_release() {
  local files=$forge/app/target/release processor container
  rm -rf "$files"
  install -D -t "$files" "$deb"
  echo "<version>$1</version>" | tee "$forge/pom.xml" "$files/scrimp-$1"-linux-{x86_64,aarch64}.tar.gz >"$files/scrimp-proxy.jar"
  for processor in x86_64:amd64 aarch64:arm64; do
    container=$(buildah --log-level error from --format docker scratch)
    quietly buildah copy "$container" "$forge/pom.xml" /
    quietly buildah config --arch "${processor#*:}" --healthcheck "CMD check-$1-${processor#*:}" "$container"
    quietly buildah commit --rm --format docker "$container" "docker-archive:$files/scrimp-$1-image-${processor%:*}.tar:scrimp-lb:latest"
  done
}

# run_publish TAG [STEP]
run_publish() {
  : >"$forge/output"
  in_network forge env -C "$forge" PATH="$forge/bin:$PATH" GITHUB_REF_NAME="$1" GITHUB_REPOSITORY=Owner/Scrimp-LB \
    GITHUB_SERVER_URL=https://forge.test GITHUB_ACTOR=Owner GITHUB_OUTPUT=output GH_TOKEN=test REGISTRY=$registry \
    "$top/app/dist/publish" "${2:-release}" 2>&1
}

# refuses_to_publish TAG MESSAGE [STEP]
refuses_to_publish() {
  local output
  ! output=$(run_publish "$1" "${3:-}") || fail "$1 was accepted; expected: $2"
  has "the refusal to publish" "$2" "$output"
}

check_publish_refusals() {
  local step protected
  protected=$(make_signing_key passphrase)
  stage_release 1.0.0
  quietly run_publish v1.0.0 check
  same "the output of the check" "site=$site_url/" "$(cat "$forge/output")"
  refuses_to_publish v1.0.0 'the manual is missing'
  quietly "$top/app/dist/build-manual" "$forge/app/target/documentation"
  for step in check release; do
    refuses_to_publish v1.0.1 'pom.xml has version 1.0.0' $step
    refuses_to_publish very-old 'must look like' $step
    RELEASE_SIGNING_KEY='' refuses_to_publish v1.0.0 'needs the secret RELEASE_SIGNING_KEY;' $step
    PAGES_URL='' refuses_to_publish v1.0.0 'needs GitHub Pages with the source "GitHub Actions";' $step
    RELEASE_SIGNING_KEY='' PAGES_URL='' refuses_to_publish v1.0.0 'RELEASE_SIGNING_KEY and GitHub Pages' $step
    RELEASE_SIGNING_KEY=nonsense refuses_to_publish v1.0.0 'not a GnuPG key' $step
    RELEASE_SIGNING_KEY=$protected refuses_to_publish v1.0.0 'cannot sign' $step
    PAGES_URL=http://releases.test refuses_to_publish v1.0.0 'https://' $step
  done
  refuses_to_publish v1.0.0-rc1 '1.0.0-rc1-linux-x86_64.tar.gz is missing'
  rm "$forge"/app/target/release/*-linux-aarch64.tar.gz
  refuses_to_publish v1.0.0 'aarch64.tar.gz is missing'
  rm -r "$forge/app/target/documentation"
  same "published files after the refusals" "" "$(find "$forge"/{releases,registry} -mindepth 1)"
  say "with a wrong tag, key or address, or with a missing file, nothing is published"
}

# stage_native VERSION: writes what the native jobs would upload.
stage_native() {
  stage_release "$1-native"
  echo "<version>$1</version>" >"$forge/pom.xml"
  install -D -t "$forge/app/target/native" "$forge"/app/target/release/*-image-*.tar
  echo "$1" | tee "$forge/app/target/native/scrimp-$1"-native-{x86_64,aarch64}.gz >/dev/null
}

check_publish_native() {
  local version
  stage_native 1.10.0
  rm "$forge/app/target/native/scrimp-1.10.0-native-aarch64.gz"
  refuses_to_publish v1.10.0 'native-aarch64.gz is missing' native
  same "native files when one is missing" "" "$(find "$forge/releases" -name '*-native*')"

  for version in 1.10.0 1.9.1 2.0.0-rc1; do
    stage_native $version
    quietly run_publish v$version native
    same "native files of $version with a checksum" 4 "$(env -C "$forge/releases/v$version" sha256sum --check SHA256SUMS-native | grep -c OK)"
    check_published_image $version-native $version-native
  done
  check_published_image latest-native 1.10.0-native
  quietly env -C "$forge/releases/v1.10.0" gpgv --keyring ./key.gpg SHA256SUMS-native.asc SHA256SUMS-native
  same "signatures of the pre-release" "" "$(find "$forge/releases/v2.0.0-rc1" -name '*.asc')"

  quietly run_publish v2.0.0-rc1 native
  echo changed >>"$forge/app/target/native/scrimp-2.0.0-rc1-native-x86_64.gz"
  refuses_to_publish v2.0.0-rc1 'already exists with other files' native
  say "the native executables and their image join a release only if all were built, and are never replaced"
}

# publishes VERSION LATEST
publishes() {
  stage_release "$1"
  [[ -d $forge/app/target/documentation ]] || quietly "$top/app/dist/build-manual" "$forge/app/target/documentation"
  quietly run_publish "v$1"
  same "the output for $1" "latest=$2" "$(cat "$forge/output")"
  has "the release $1" "--latest=$2 --prerelease=false" "$(cat "$forge/arguments")"
  ! $2 || has "the notes of $1" "curl -fsSL $site_url/install.sh" "$(cat "$forge/arguments")"
  quietly env -C "$forge/releases/v$1" sh -c 'gpgv --keyring ./key.gpg SHA256SUMS.asc SHA256SUMS && sha256sum --check SHA256SUMS'
  quietly ls "$forge"/app/target/site/{index.html,search/search_index.json,download.html,install.sh,apt/InRelease}
  check_published_image "$1" "$1"
}

# publishes_pre_release VERSION: the tagged commit has another version.
publishes_pre_release() {
  stage_release "$1"
  echo '<version>1.0.0</version>' >"$forge/pom.xml"
  rm -rf "$forge/app/target/site"
  quietly run_publish "v$1" check
  same "the output of the check of $1" "" "$(cat "$forge/output")"
  quietly run_publish "v$1"
  same "the output for $1" latest=false "$(cat "$forge/output")"
  has "the release $1" "--latest=false --prerelease=true" "$(cat "$forge/arguments")"
  has "the notes of $1" "is not signed" "$(cat "$forge/arguments")"
  has "the notes of $1" "write \`$1\` as the version" "$(cat "$forge/arguments")"
  same "files of $1 with a checksum" 6 "$(env -C "$forge/releases/v$1" sha256sum --check SHA256SUMS | grep -c OK)"
  same "signatures, keys and installers of $1" "" "$(find "$forge"/{"releases/v$1",app} -name '*.asc' -o -name key.gpg -o -name install.sh)"
  check_published_image "$1" "$1"
}

# check_published_image TAG VERSION
check_published_image() {
  local processor copy
  for processor in amd64 arm64; do
    copy=dir:$(mktemp -d)
    quietly in_network forge skopeo --override-arch $processor copy --src-creds Owner:test "docker://$registry/owner/scrimp-lb:$1" "$copy"
    has "the health check of the image $1" "check-$2-$processor" "$(skopeo inspect --config --raw "$copy")"
  done
}
