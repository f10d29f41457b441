# shellcheck shell=bash
# Makes the Debian systems in $roots from the mirror that this machine uses. Only these steps and the builds use the
# real network.

suite=bookworm

find_mirror() {
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' "Codename: $suite" 'Origin: Debian' | sed -n 1p)
  [[ -n $mirror ]] || missing "apt knows no mirror of Debian 12; run: apt-get update"
}

# make_base_root [SUITE]: the smallest Debian, which is the base of the image.
make_base_root() {
  local mirror root=$roots/base${1:+-$1}
  local new=$root.new
  [[ ! -d $root ]] || return 0
  find_mirror
  rm -rf --one-file-system "$new"
  mkdir -p "$new"
  quietly again debootstrap --variant=minbase "${1:-$suite}" "$new" "$mirror"
  rm -f "$new"/var/cache/apt/archives/*.deb
  {
    apt-config dump | grep -E '^Acquire::(Check-|https?::)' || true
    echo 'Acquire::Retries "5"; Acquire::Languages "none"; DPkg::Options { "--force-unsafe-io"; };'
  } >"$new/etc/apt/apt.conf.d/90check"
  mv "$new" "$root"
  say "Debian is ready"
}

# A download may fail once.
again() { "$@" || "$@"; }

# set_up ROOT SCRIPT [ARGUMENT]: runs the script in that system.
set_up() {
  quietly unshare --mount-proc="$1/proc" chroot "$1" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive \
    sh -ec "${@:2}"
}

# make_machine_root [SUITE]: what a provider gives you: systemd, sudo, curl, Python, a user. Java is only downloaded,
# because the package has to bring it along, and the machines reach no mirror.
make_machine_root() {
  local root=$roots/machine${1:+-$1}
  local new=$root.new
  [[ ! -d $root ]] || return 0
  rm -rf --one-file-system "$new"
  cp -a "$roots/base${1:+-$1}" "$new"
  set_up "$new" '
      apt-get update -q
      apt-get install -y -q --no-install-recommends systemd systemd-sysv sudo curl ca-certificates iproute2 procps python3 adduser
      apt-get install -y -q --download-only --no-install-recommends nftables
      apt-get satisfy -y -q --download-only --no-install-recommends "$0"
      echo "APT::Install-Recommends false; Acquire::Retries 0;" >/etc/apt/apt.conf.d/99offline
      systemctl mask apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer console-getty.service
      useradd --create-home admin
      echo "admin ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/admin
    ' "$(sed -n 's/^Depends: //p' "$top/app/dist/debian/control")"
  : >"$new/etc/machine-id"
  : >"$new/etc/resolv.conf"
  mv "$new" "$root"
  say "a machine with systemd is ready"
}

# The machine of a user who already runs containers and PHP. BusyBox is the content of the containers.
make_docker_root() {
  [[ ! -d $roots/docker ]] || return 0
  local new=$roots/docker.new
  rm -rf --one-file-system "$new"
  cp -a "$roots/machine" "$new"
  cp /etc/resolv.conf "$new/etc/"
  set_up "$new" '
      apt-get install -y -q docker.io iptables php-fpm busybox-static dbus
      apt-get satisfy -y -q "$0"
    ' "$(sed -n 's/^Depends: //p' "$top/app/dist/debian/control")"
  : >"$new/etc/machine-id"
  : >"$new/etc/resolv.conf"
  mv "$new" "$roots/docker"
  say "a machine with Docker and PHP is ready"
}

# The machine of a user who has nothing but Docker. It is Debian 13, because Debian 12 has no current Compose.
make_compose_root() {
  [[ ! -d $roots/compose ]] || return 0
  local new=$roots/compose.new
  make_base_root trixie
  make_machine_root trixie
  rm -rf --one-file-system "$new"
  cp -a "$roots/machine-trixie" "$new"
  cp /etc/resolv.conf "$new/etc/"
  set_up "$new" '
    apt-get install -y -q docker.io docker-cli docker-buildx docker-compose iptables busybox-static dbus
    adduser admin docker'
  : >"$new/etc/machine-id"
  : >"$new/etc/resolv.conf"
  mv "$new" "$roots/compose"
  say "a machine with Docker Compose is ready"
}

# A JDK, Maven and a user. It trusts the authorities that were added to this machine, such as that of a Maven mirror.
make_jdk_root() {
  [[ ! -d $roots/jdk ]] || return 0
  local new=$roots/jdk.new
  rm -rf --one-file-system "$new"
  cp -a "$roots/base" "$new"
  [[ ! -d /usr/local/share/ca-certificates ]] || cp -rL /usr/local/share/ca-certificates "$new/usr/local/share/"
  set_up "$new" '
    apt-get update -q
    apt-get install -y -q --no-install-recommends default-jdk-headless maven
    apt-get clean
    useradd --uid 1000 --user-group reader'
  mv "$new" "$roots/jdk"
  say "a Debian with a JDK and Maven is ready"
}

# A machine on which the build tools are downloaded but not installed, because install-from-source has to install them.
make_source_root() {
  [[ ! -d $roots/source ]] || return 0
  local new=$roots/source.new
  rm -rf --one-file-system "$new"
  cp -a "$roots/machine" "$new"
  cp /etc/resolv.conf "$new/etc/"
  set_up "$new" 'apt-get install -y -q --download-only default-jdk-headless maven asciidoctor'
  : >"$new/etc/resolv.conf"
  mv "$new" "$roots/source"
  say "a machine for building from source is ready"
}

# Debian for arm64 with a JDK, and the emulator. Installing these packages under emulation would take many minutes, so
# they are unpacked natively, and the few necessary effects of their installation scripts are reproduced here.
make_arm64_root() {
  [[ ! -d $roots/arm64 ]] || return 0
  local mirror apt file new=$roots/arm64.new downloads=$work/arm64-downloads
  find_mirror
  rm -rf --one-file-system "$new"
  mkdir -p "$downloads"/{lists,archives}/partial "$new"/usr/{bin,sbin,lib,local/bin} "$new/var/lib/dpkg/info"
  ln -s usr/{bin,sbin,lib} "$new/"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >"$downloads/sources.list"
  apt=(apt-get -q -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Acquire::Languages=none -o Acquire::Retries=5
    -o "Dir::Etc::SourceList=$downloads/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::Status=/dev/null
    -o "Dir::State::Lists=$downloads/lists" -o "Dir::Cache=$downloads")
  quietly "${apt[@]}" update
  quietly "${apt[@]}" install -y --download-only --no-install-recommends '?essential' usr-is-merged mawk adduser default-jdk-headless
  for file in "$downloads"/archives/*.deb; do
    dpkg-deb --fsys-tarfile "$file" | tar -C "$new" --keep-directory-symlink -x
    printf '%s\nStatus: install ok installed\n\n' "$(dpkg-deb --field "$file")" >>"$new/var/lib/dpkg/status"
    : >"$new/var/lib/dpkg/info/$(dpkg-deb --field "$file" Package).list"
  done
  cp "$new/usr/share/base-passwd/passwd.master" "$new/etc/passwd"
  cp "$new/usr/share/base-passwd/group.master" "$new/etc/group"
  ln -s mawk "$new/usr/bin/awk"
  ln -s ../lib/jvm/default-java/bin/java "$new/usr/bin/"
  quietly java "$top/app/dist/archive/TrustStore.java" "$new/etc/ssl/certs/java/cacerts" "$new"/usr/share/ca-certificates/mozilla/*.crt
  if [[ $(uname -m) != aarch64 ]]; then
    # Installing this package would register its emulators for the whole machine.
    quietly env -C "$downloads" apt-get download qemu-user-static
    dpkg-deb --fsys-tarfile "$downloads"/qemu-user-static_*.deb \
      | tar -C "$new" -x ./usr/bin/qemu-aarch64-static ./usr/lib/binfmt.d/qemu-aarch64.conf
  fi
  mv "$new" "$roots/arm64"
  say "Debian for arm64 is ready"
}
