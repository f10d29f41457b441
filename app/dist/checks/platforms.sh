# shellcheck shell=bash
# The release on Debian 13, and on an emulated arm64 processor. It uses the functions of package.sh and archive.sh.

# write_native_site ROOT: writes /srv/scrimp.json, a configuration that needs all four native libraries.
write_native_site() {
  mkdir -p "$1/srv/site"
  seq 20000 >"$1/srv/site/numbers.txt"
  quietly openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=localhost \
    -addext subjectAltName=DNS:localhost -keyout "$1/srv/key.pem" -out "$1/srv/chain.pem"
  chmod 644 "$1/srv/key.pem"
  cat >"$1/srv/scrimp.json" <<END
{
  "transport": "epoll",
  "http3": true,
  "certificates": [{ "chain": "/srv/chain.pem", "key": "/srv/key.pem" }],
  "applications": [
    { "name": "site", "files": "/srv/site" },
    { "name": "hello", "port": 3000, "paths": ["/hello"] }
  ]
}
END
}

# check_native_site MACHINE: fetches that site from the load balancer of the machine.
check_native_site() {
  local srv=$work/$1/root/srv downloads library pid
  local curl=(in_network "$1" curl --silent --show-error --fail --noproxy '*' --max-time "$patience" --cacert "$srv/chain.pem")
  downloads=$(mktemp -d)
  await "a forwarded answer by HTTPS" prints Hello "${curl[@]}" https://localhost/hello
  same "the protocol and the encoding" "2 zstd" "$("${curl[@]}" --compressed --output "$downloads/decoded" \
    --write-out '%{http_version} %header{content-encoding}' https://localhost/numbers.txt)"
  quietly cmp "$srv/site/numbers.txt" "$downloads/decoded"
  quietly in_network "$1" gtlsclient --quiet --exit-on-all-streams-close --handshake-timeout="${patience}s" \
    --timeout="${patience}s" --download="$downloads" 127.0.0.1 443 https://localhost/numbers.txt
  quietly cmp "$srv/site/numbers.txt" "$downloads/numbers.txt"
  pid=$(https_process "$1")
  for library in netty_transport_native_epoll netty_tcnative netty_quiche zstd-jni; do
    grep -q "lib$library" "/proc/$pid/maps" || fail "the library $library is not loaded"
  done
}

# check_native_log WHAT TEXT: a loaded library is not necessarily in use, because epoll and TLS have fallbacks.
check_native_log() {
  has "the log of $1" "using epoll" "$2"
  has "the log of $1" "using OpenSSL (BoringSSL)" "$2"
  [[ $2 != *ERROR* ]] || fail "$1 logs an error: $2"
  has_no_warning "$@"
}

https_process() { in_network "$1" ss -Hltnp 'sport = 443' | sed -nE '1s/.*pid=([0-9]+).*/\1/p'; }

check_debian13() {
  local root=$work/trixie/root output before
  make_machine trixie machine-trixie
  connect_to_internet trixie 203.0.113.31
  write_native_site "$root"
  boot trixie
  in_network trixie python3 "$checks/application.py" 3000 2>/dev/null &
  output=$(on trixie apt-get install -y "/home/admin/${deb##*/}" 2>&1) || fail "the installation: $output"
  cp "$root/srv/scrimp.json" "$root/etc/scrimplb/"
  sed -i 's/"http3": true,/& "plain-ports": [8600],/' "$root/etc/scrimplb/scrimp.json"
  quietly on trixie scrimp lb --app plain=3000@8600
  check_native_site trixie
  before=$(https_process trixie)
  has_class_archive "the load balancer" "$(cat "/proc/$before/maps")"
  check_native_log "the package on Debian 13" "${output#*Setting up scrimplb} $(journal trixie scrimplb)"
  say "Debian $(cat "$root/etc/debian_version") serves with epoll, TLS, QUIC and zstd on $(on trixie java --version | sed -n 1p)"

  touch "$work/trixie/reinstalled"
  start_load internet http://203.0.113.31:8600/
  quietly on trixie apt-get install -y --reinstall "/home/admin/${deb##*/}"
  await "the end of the replaced process" test ! -e "/proc/$before"
  end_load "a reinstallation on Debian 13"
  # The JVM recognizes a jar only by its size and date, which two builds of one version can have in common.
  same "class data archives of the previous installation" "" \
    "$(find "$root/var/cache/scrimplb" -name '*.jsa' ! -newer "$work/trixie/reinstalled")"
  quietly on trixie apt-get purge -y scrimplb
  same "processes after the purge" "" "$(on trixie pgrep -a java || true)"
  shut_down trixie
}

check_arm64() {
  local root=$work/arm/root emulation directory
  make_machine arm arm64
  for directory in /proc /sys /dev; do
    mount --rbind $directory "$root$directory"
  done
  write_native_site "$root"
  in_network arm sysctl -q net.ipv4.ip_unprivileged_port_start=0
  in_network arm python3 "$checks/application.py" 3000 2>/dev/null &
  start_emulation
  same "the processor" aarch64 "$(on_arm64 uname -m)"

  unpack_arm64_archive
  serve_on_arm64 archive nobody /opt/bin/scrimp /opt/lib/scrimplb/java/
  # Under emulation, building the class data archive can exceed its time limit. The installation skips that step if the
  # directory is world-writable.
  install -d -m 777 "$root/var/cache/scrimplb"
  quietly on_arm64 dpkg --install "/home/admin/${deb##*/}"
  say "the package installs on arm64"
  serve_on_arm64 package scrimplb /usr/bin/scrimp /usr/lib/jvm/
  kill "$emulation"
}

# Registers the emulator in a new user namespace, so that the rest of this machine is not affected.
start_emulation() {
  unshare --user --mount sleep infinity &
  emulation=$!
  await "the user namespace" test ! "/proc/$emulation/ns/user" -ef /proc/self/ns/user
  echo '0 0 65536' | tee "/proc/$emulation"/{uid,gid}_map >/dev/null
  [[ $(uname -m) != aarch64 ]] || return 0
  nsenter --target "$emulation" --user --mount mount --mkdir -t binfmt_misc none "$work/arm/formats" \
    || missing "the part arm64 needs Linux 6.7 or newer with binfmt_misc"
  sed "s|:/usr/[^:]*:|:$root/usr/bin/qemu-aarch64-static:|" "$root/usr/lib/binfmt.d/qemu-aarch64.conf" \
    | nsenter --target "$emulation" --user --mount tee "$work/arm/formats/register" >/dev/null
}

# The Neoverse N1 is common in arm64 VPSes, and is quicker to emulate than QEMU's default processor.
on_arm64() {
  in_network arm nsenter --target "$emulation" --user --mount env -i QEMU_CPU=neoverse-n1 LANG=C.UTF-8 PATH=/usr/sbin:/usr/bin \
    chroot "$root" "$@"
}

# Only the Java runtime of an archive depends on the processor, so it is replaced by the same modules of the arm64 JDK.
unpack_arm64_archive() {
  local java=$root/opt/lib/scrimplb/java original=$work/arm/java
  mkdir -p "$root/opt"
  tar -C "$root/opt" --strip-components=1 -xf "$release"/scrimp-*-linux-"$(uname -m)".tar.gz
  mv "$java" "$original"
  quietly "/usr/lib/jvm/java-17-openjdk-$(dpkg --print-architecture)/bin/jlink" -J-XX:TieredStopAtLevel=1 \
    --module-path "$root/usr/lib/jvm/default-java/jmods" --strip-java-debug-attributes --no-header-files --no-man-pages \
    --add-modules "$("$original/bin/java" --list-modules | cut -d@ -f1 | paste -sd,)" --output "$java"
  cp --remove-destination "$original/lib/security/cacerts" "$java/lib/security/"
}

# serve_on_arm64 NAME USER COMMAND DIRECTORY: runs the load balancer, which must use the Java in that directory.
serve_on_arm64() {
  local log=$work/arm/$1.log job pid
  on_arm64 install -d -o "$2" -m 700 "/srv/$1"
  on_arm64 setpriv --reuid="$2" --regid=nogroup --init-groups env "STATE_DIRECTORY=/srv/$1" "$3" lb -c /srv/scrimp.json >"$log" 2>&1 &
  job=$!
  (check_native_site arm) || fail "the $1 on arm64: $(cat "$log")"
  pid=$(https_process arm)
  grep -qF "$4" "/proc/$pid/maps" || fail "the $1 does not use $4"
  kill "$pid"
  wait $job || fail "the $1 did not stop cleanly on arm64: $(cat "$log")"
  check_native_log "the $1 on arm64" "$(cat "$log")"
  say "on arm64, the $1 serves with epoll, TLS, QUIC and zstd"
}
