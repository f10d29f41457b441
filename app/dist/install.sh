#!/bin/sh
# Installs or upgrades Scrimp LB:
#
#   curl -fsSL @SITE@/install.sh | sudo sh
#
# If APT can provide Java 17 or newer, this script installs the Debian package and adds its repository. Otherwise, it
# installs the archive, which includes Java, in /usr/local. To choose, end the line with 'sh -s -- --package' or
# 'sh -s -- --archive'. Nothing is installed until the download has been verified.

# The shell runs nothing before it has read the closing brace, so a truncated download has no effect.
{
set -eu
umask 022

# app/dist/build-site fills in these values.
site='@SITE@'
version='@VERSION@'
fingerprint='@FINGERPRINT@'
public_key='@PUBLIC_KEY@'
# The SHA-256 of SHA256SUMS followed by SHA256SUMS.asc, for machines without gpgv.
signed_checksums='@SIGNED_CHECKSUMS@'

keyring=/etc/apt/keyrings/scrimplb.gpg
source_list=/etc/apt/sources.list.d/scrimplb.list
archive_helpers=/usr/local/libexec/scrimplb

fail() {
  echo "install.sh: $*" >&2
  exit 1
}

refuse() { fail "$* Nothing was installed."; }

have() { command -v "$1" >/dev/null; }

# is_older VERSION OTHER_VERSION: a pre-release such as 1.1.0-rc1 is older than 1.1.0.
is_older() { ! printf '%s\n' "$2" "$1" | tr - '~' | sort -c -V 2>/dev/null; }

# The files of an earlier release also have valid signatures, but may lack security fixes.
require_current() { ! is_older "$1" "$version" || refuse "$site offers version $1, but $version or newer was expected."; }

package_field() { dpkg-query --show --showformat="\${$1}" scrimplb 2>/dev/null || true; }

source_line() { echo "deb [signed-by=$1] $site apt/"; }

# Runs APT with only our repository and with temporary lists, so that a failed verification leaves nothing behind.
isolated_apt() {
  apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists" \
    -o Dir::State::status=/dev/null -o "Dir::Cache=$work" -o APT::Update::Error-Mode=any \
    -o Acquire::AllowInsecureRepositories=false -o APT::Get::AllowUnauthenticated=false "$@"
}

download_package() {
  echo "Downloading the Debian package, and verifying it with the key $fingerprint ..."
  mkdir -p lists/partial download
  source_line "$work/key.gpg" >sources.list
  # APT downloads as this user.
  chown _apt download 2>/dev/null || true
  isolated_apt update || refuse "The package index could not be downloaded or verified."
  (cd download && isolated_apt download scrimplb) || refuse "The package could not be downloaded or verified."
  package=$work/scrimplb.deb
  cp download/scrimplb_*.deb "$package"
  offered=$(dpkg-deb --field "$package" Version)
  require_current "$offered"
}

# Whether APT can provide the dependencies of the package. A temporary problem must not count as "no".
java_is_available() {
  apt-get -qq -o Debug::NoLocking=true check || refuse "APT reports broken packages. Repair them, and try again."
  echo "Updating the package lists ..."
  updated=true
  apt-get -qq -o APT::Update::Error-Mode=any update || updated=false
  ! apt-get --simulate --no-remove --no-install-recommends install "$package" >/dev/null 2>&1 || return 0
  $updated || refuse "APT finds no suitable Java, and 'apt-get update' failed. Try again, or use 'sh -s -- --archive'."
  return 1
}

package_is_current() {
  [ "$(package_field db:Status-Status)" = installed ] || return 1
  if [ "$(package_field Version)" = "$offered" ]; then
    # A package that was built from a checkout can have the version of the release, but other files.
    [ "$(dpkg-query --control-show scrimplb md5sums)" = "$(dpkg-deb --info "$package" md5sums)" ]
  else
    is_older "$offered" "$(package_field Version)"
  fi
}

install_package() {
  download_package
  if package_is_current; then
    echo "Version $(package_field Version) is already installed."
  elif java_is_available || [ "$method" = --package ]; then
    echo "Installing version $offered and its dependencies ..."
    # A new VPS is often still installing updates, so wait up to five minutes for the lock.
    DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300 --no-remove --no-install-recommends \
      install --reinstall --allow-downgrades "$package" || fail "APT could not install the package. Fix the problem above, and try again."
  else
    echo "APT cannot provide Java 17 or newer, so the archive, which includes Java, is used instead."
    install_archive
    return
  fi
  install -D -m 644 key.gpg $keyring
  source_line $keyring >sources.list
  install -D -m 644 sources.list $source_list
  echo "The repository is in $source_list, and its key is in $keyring."
  echo "To upgrade later: sudo apt update && sudo apt upgrade"
}

download() {
  if have curl; then
    curl -fsSL --proto '=https' --retry 2 -o "$1" "$site/$1"
  else
    wget -nv -O "$1" "$site/$1"
  fi || refuse "$site/$1 could not be downloaded."
}

download_checksums() {
  download SHA256SUMS
  download SHA256SUMS.asc
  if have gpgv; then
    echo "Verifying the checksums with the key $fingerprint ..."
    gpgv --homedir "$work" --keyring "$work/key.gpg" SHA256SUMS.asc SHA256SUMS 2>gpgv.log \
      || { cat gpgv.log >&2; refuse "The signature of the checksums is not valid."; }
  else
    echo "Verifying the checksums with the digest in this script, because gpgv is not installed ..."
    [ "$(cat SHA256SUMS SHA256SUMS.asc | sha256sum)" = "$signed_checksums  -" ] \
      || refuse "The checksums do not match this script. If it is a saved copy, download it again."
  fi
}

install_archive() {
  [ -d /run/systemd/system ] || refuse "The archive requires systemd. Use the container image or the jar instead."
  for tool in tar gzip; do
    have $tool || refuse "Unpacking the archive requires $tool. Install it, and try again."
  done
  download_checksums
  processor=$(uname -m)
  offered=$(sed -n "s/^[0-9a-f]*  scrimp-\(.*\)-linux-$processor\.tar\.gz\$/\1/p" SHA256SUMS)
  [ -n "$offered" ] || refuse "There is no archive for $processor. Use the jar with Java 17 or newer instead."
  require_current "$offered"

  # The installer is saved last, so an interrupted installation is repeated.
  installed=$(/usr/local/bin/scrimp --version 2>/dev/null | sed -n '1s/^[^0-9]*\([^ ]*\).*/\1/p')
  if is_older "$offered" "${installed:-0}" || { [ "$installed" = "$offered" ] && [ -x $archive_helpers/install ]; }; then
    echo "Version $installed is already installed."
    return
  fi

  archive=scrimp-$offered-linux-$processor.tar.gz
  echo "Downloading and verifying $archive ..."
  download "$archive"
  grep -qFx "$(sha256sum "$archive")" SHA256SUMS || refuse "The archive does not match its checksum."
  tar --no-same-owner -xzf "$archive"
  "./scrimp-$offered/install"
  install -m 755 "scrimp-$offered/install" $archive_helpers
  have scrimp || echo "/usr/local/bin is not in the PATH of sudo, so use: sudo /usr/local/bin/scrimp"
  echo "To upgrade later, run this script again. To uninstall: sudo $archive_helpers/install --remove"
}

main() {
  method=$*
  case $method in '' | --package | --archive) ;; *) fail "usage: install.sh [--package | --archive]" ;; esac
  case $site in @*) fail "This file is a template. In a checkout, run app/dist/install-from-source." ;; esac
  [ "$(uname -s)" = Linux ] || refuse "This script requires Linux. Use the jar with Java 17 or newer instead."
  [ "$(id -u)" = 0 ] || fail "Installing requires root. Try: curl -fsSL $site/install.sh | sudo sh"
  PATH=$PATH:/usr/sbin:/sbin

  # An existing installation is upgraded in the way that it was installed.
  if [ -e $archive_helpers ]; then
    [ "$method" != --package ] || refuse "The archive is installed. Run its 'install --remove' first."
    method=--archive
  elif ! have apt-get || ! have dpkg; then
    [ "$method" != --package ] || refuse "The package requires APT."
    method=--archive
  elif [ -n "$(package_field Version)" ]; then
    method=${method:---package}
  fi

  # Not in /tmp, which may be kept in memory or mounted with noexec.
  work=$(mktemp -d /var/cache/scrimplb-install.XXXXXX)
  trap 'rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM HUP
  chmod 755 "$work"
  cd "$work" || exit
  echo "$public_key" | base64 -d >key.gpg

  echo "Installing Scrimp LB from $site."
  if [ "$method" = --archive ]; then install_archive; else install_package; fi
}

main "$@" </dev/null
}
