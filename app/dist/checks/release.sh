# shellcheck shell=bash
# The files of a release.

# build_release DIRECTORY: builds a copy of the sources.
build_release() {
  mkdir -p "$work/$1"
  tar -C "$top" --exclude=target --exclude=.git -c . | tar -C "$work/$1" -x --touch --no-same-permissions
  # The part 'image' builds it.
  IMAGE_BUILDER=none quietly "$work/$1/app/dist/build"
  say "the release is built in $1"
}

check_release() {
  (
    umask 077
    TZ=Pacific/Auckland LC_ALL=C build_release second/place
  )
  local each
  for each in first second/place; do
    cp -r "$work/$each/app/target/release" "$work/$each/compared"
    # jlink does not promise the same bytes.
    tar -C "$work/$each/compared" --exclude=modules -xf "$work/$each"/compared/*.tar.gz
  done
  diff -r --exclude='*.tar.gz' --exclude=SHA256SUMS "$work"/{first,second/place}/compared || fail "two builds differ"
  same "files with a checksum" 7 "$(cd "$release" && sha256sum --check SHA256SUMS | grep -c OK)"
  say "two builds give the same bytes"

  has "the sources" io/scrimplb/proxy/ProxyServer.java "$(jar --list --file "$release"/*-sources.jar)"
  has "the javadoc" io/scrimplb/proxy/ProxyServer.html "$(jar --list --file "$release"/*-javadoc.jar)"
  quietly grep "GNU General Public License" "$work"/first/compared/scrimp-*/lib/scrimplb/java/legal/java.base/LICENSE
  dpkg-deb --extract "$deb" "$work/unpacked"
  for each in "$work/unpacked/usr" "$work"/first/compared/scrimp-*/; do
    check_links "$each/share/doc/scrimplb"
  done
  say "proxy-core has its sources and javadoc, and the links of the packaged documentation work"

  quietly lintian --allow-root --fail-on error,warning "$release"/*.deb
  say "lintian has no error and no warning"

  python3 - "$release/scrimp-proxy.cdx.json" <<'END' || fail "the list of the jar's parts"
import json, sys
parts = [part for part in json.load(open(sys.argv[1]))["components"] if part["group"] != "io.scrimplb"]
names = {part["name"] for part in parts}
assert {"netty-transport", "jgroups", "picocli"} <= names and "assertj-core" not in names, names
# The file debian/copyright has to name each license. Bouncy Castle's is the MIT License under another name.
named = {"Apache-2.0", "MIT", "MIT-0", "BSD-2-Clause", "BSD-3-Clause", "Bouncy Castle Licence"}
for part in parts:
    assert {each["license"].get("id") or each["license"]["name"] for each in part["licenses"]} & named, part["name"]
END
  say "the list of the jar's parts names libraries and licenses"
}

# check_links DIRECTORY: each link leads to a file, and those between pages and to pictures are still there.
check_links() {
  python3 - "$1" "$top/app/docs" <<'END' || fail "the links in $1"
import pathlib, re, sys
packaged, source = (pathlib.Path(each).resolve() for each in sys.argv[1:])
def links(page):
    return set(re.findall(r"\]\(([^)#:\s]+)[#)]", page.read_text()))
for page in packaged.rglob("*.md"):
    for link in links(page):
        assert (page.parent / link).exists(), (page, link)
files = set(source.rglob("*"))
for page in source.rglob("*.md"):
    inner = {link for link in links(page) if (page.parent / link).resolve() in files and "docs/" not in link}
    lost = inner - links(packaged / page.relative_to(source))
    assert not lost, (page, lost)
END
}
