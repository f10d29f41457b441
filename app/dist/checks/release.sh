# shellcheck shell=bash
# The files of a release.

# build_release DIRECTORY: builds a copy of the sources.
build_release() {
  mkdir -p "$work/$1"
  tar -C "$top" --exclude=target --exclude=.git -c . | tar -C "$work/$1" -x --touch --no-same-permissions
  quietly "$work/$1/app/dist/build"
  say "the release is built in $1"
}

check_release() {
  (
    umask 077
    TZ=Pacific/Auckland LC_ALL=C build_release second/place
  )
  diff -r "$release" "$work/second/place/app/target/release" || fail "two builds differ"
  same "files with a checksum" 3 "$(cd "$release" && sha256sum --check SHA256SUMS | grep -c OK)"
  say "two builds give the same bytes"

  quietly lintian --allow-root --fail-on error,warning "$release"/*.deb
  say "lintian has no error and no warning"

  python3 - "$release/scrimp-proxy.cdx.json" <<'END' || fail "the list of the jar's parts"
import json, sys
parts = [part for part in json.load(open(sys.argv[1]))["components"] if part["group"] != "io.scrimplb"]
names = {part["name"] for part in parts}
assert {"netty-transport", "jgroups", "picocli"} <= names and "assertj-core" not in names, names
# The file debian/copyright has to name each license.
named = {"Apache-2.0", "MIT", "MIT-0", "BSD-2-Clause", "BSD-3-Clause"}
for part in parts:
    assert {each["license"].get("id") for each in part["licenses"]} & named, part["name"]
END
  say "the list of the jar's parts names libraries and licenses"
}
