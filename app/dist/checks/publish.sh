# shellcheck shell=bash
# Runs ../publish against a real registry on a loopback address. A script stands in for gh, and the images are tiny.

forge=$work/forge
registry=127.0.0.1:5000

check_publish() {
  local -x RELEASE_SIGNING_KEY SITE_URL=$site_url SSL_CERT_FILE=$forge/registry.crt
  RELEASE_SIGNING_KEY=$(make_signing_key)
  start_forge
  check_publish_refusals

  publishes 1.9.0-rc1 false true
  publishes 1.9.0 true false
  publishes 2.0.0-rc1 false true
  publishes 1.10.0 true false
  quietly run_publish v1.10.0
  same "the output of a repeated run" latest=true "$(cat "$forge/output")"
  echo changed >>"$forge/app/target/release/scrimp-proxy.jar"
  refuses_to_publish v1.10.0 'already exists with other files'
  publishes 1.9.1 false false
  check_published_image latest 1.10.0
  check_publish_native
  say "each tag gets signed files and an image for both processors; only the highest release becomes the latest"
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
  'release download') cat "releases/$3/SHA256SUMS" ;;
  'release create')
    mkdir "releases/$3"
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
  refuses_to_publish v1.0.0 'the manual is missing'
  quietly "$top/app/dist/build-manual" "$forge/app/target/documentation"
  for step in check release; do
    refuses_to_publish v1.0.1 'pom.xml has version 1.0.0' $step
    refuses_to_publish very-old 'must look like' $step
    RELEASE_SIGNING_KEY='' refuses_to_publish v1.0.0 'is not set' $step
    RELEASE_SIGNING_KEY=nonsense refuses_to_publish v1.0.0 'not a GnuPG key' $step
    RELEASE_SIGNING_KEY=$protected refuses_to_publish v1.0.0 'cannot sign' $step
    SITE_URL=http://releases.test refuses_to_publish v1.0.0 'https://' $step
  done
  rm "$forge"/app/target/release/*-linux-aarch64.tar.gz
  refuses_to_publish v1.0.0 'aarch64.tar.gz is missing'
  same "published files after the refusals" "" "$(find "$forge"/{releases,registry} -mindepth 1)"
  say "with a wrong tag, key or address, or with a missing file, nothing is published"
}

check_publish_native() {
  local version native=$forge/app/target/native
  for version in 1.11.0 1.12.0; do
    stage_release "$version-native"
    install -D -t "$native" "$forge"/app/target/release/*-image-*.tar
    touch "$native/scrimp-$version"-native-{x86_64,aarch64}.gz
  done
  rm "$native/scrimp-1.12.0-native-aarch64.gz"
  publishes 1.11.0 true false
  has "the checksums" scrimp-1.11.0-native-x86_64.gz "$(cat "$forge/releases/v1.11.0/SHA256SUMS")"
  publishes 1.12.0 true false
  same "native files when one is missing" "" "$(find "$forge/releases/v1.12.0" -name '*-native-*')"
  check_published_image latest-native 1.11.0-native
  say "the native executables and their image are published only if all were built"
}

# publishes VERSION LATEST PRERELEASE
publishes() {
  stage_release "$1"
  quietly run_publish "v$1"
  same "the output for $1" "latest=$2" "$(cat "$forge/output")"
  has "the release $1" "--latest=$2 --prerelease=$3" "$(cat "$forge/arguments")"
  quietly env -C "$forge/releases/v$1" sh -c 'gpgv --keyring ./key.gpg SHA256SUMS.asc SHA256SUMS && sha256sum --check SHA256SUMS'
  quietly ls "$forge"/app/target/site/{index.html,search/search_index.json,download.html,install.sh,apt/InRelease}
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
