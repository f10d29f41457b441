# shellcheck shell=bash
# Makes the Debian systems in $roots from the mirror that this machine uses. Only these steps and the builds use the
# real network.

suite=bookworm

# The smallest Debian: the base of the image.
make_base_root() {
  [[ ! -d $roots/base ]] || return 0
  local mirror new=$roots/base.new
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' "Codename: $suite" 'Origin: Debian' | sed -n 1p)
  [[ -n $mirror ]] || missing "apt knows no mirror of Debian 12; run: apt-get update"
  rm -rf --one-file-system "$new"
  mkdir -p "$new"
  quietly again debootstrap --variant=minbase $suite "$new" "$mirror"
  rm -f "$new"/var/cache/apt/archives/*.deb
  {
    apt-config dump | grep -E '^Acquire::(Check-|https?::)' || true
    echo 'Acquire::Retries "5"; Acquire::Languages "none"; DPkg::Options { "--force-unsafe-io"; };'
  } >"$new/etc/apt/apt.conf.d/90check"
  mv "$new" "$roots/base"
  say "Debian is ready"
}

# A download may fail once.
again() { "$@" || "$@"; }

# set_up ROOT SCRIPT [ARGUMENT]: runs the script in that system.
set_up() {
  quietly unshare --mount-proc="$1/proc" chroot "$1" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive \
    sh -ec "${@:2}"
}

# What a provider gives you: systemd, sudo, curl, Python, a user. Java is only downloaded, because the package has to
# bring it along, and the machines reach no mirror.
make_machine_root() {
  [[ ! -d $roots/machine ]] || return 0
  local new=$roots/machine.new
  rm -rf --one-file-system "$new"
  cp -a "$roots/base" "$new"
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
  mv "$new" "$roots/machine"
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
