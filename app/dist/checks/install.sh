# shellcheck shell=bash
# Installs from a stand-in for the release site, with keys that are generated here. It uses the functions of guides.sh.

# The address of GitHub Pages keeps the upper-case letters of the repository's name.
site_url=https://releases.test:8443/Scrimp-LB
sites=$work/sites
served=$sites/served/Scrimp-LB

check_install() {
  make_machine fresh
  make_sites
  check_truncated_installer

  start_customer fresh
  check_tampering
  check_one_line
  shut_down fresh
  ip -n internet link delete fresh

  make_machine javaless
  start_customer javaless
  check_archive_fallback
  shut_down javaless
  ip -n internet link delete javaless
}

# make_signing_key [PASSPHRASE]: prints a new secret key.
make_signing_key() {
  local -x GNUPGHOME
  local gpg=(gpg --batch --quiet --pinentry-mode loopback --passphrase "${1:-}")
  GNUPGHOME=$(mktemp -d)
  quietly "${gpg[@]}" --quick-generate-key 'Test key' ed25519 sign never
  "${gpg[@]}" --armor --export-secret-keys
  gpgconf --kill gpg-agent
}

# The sites are 'first', 'second' with version 9.9.9, and 'forged', which is the second one signed by a stranger.
make_sites() {
  local newer=$sites/newer tree=$sites/scrimp-9.9.9
  mkdir -p "$served" "$newer" "$tree"
  make_newer_package fresh
  mv "$work/fresh/root/home/admin/newer.deb" "$newer/scrimplb_9.9.9_all.deb"
  cp "$work/fresh/newer/usr/share/scrimplb/scrimp-proxy.jar" "$newer"
  tar -C "$tree" --strip-components=1 -xf "$release"/scrimp-*-linux-"$(uname -m)".tar.gz
  cp "$newer/scrimp-proxy.jar" "$tree/share/scrimplb"
  tar -C "$sites" -c scrimp-9.9.9 | gzip -1 >"$newer/scrimp-9.9.9-linux-$(uname -m).tar.gz"

  make_signing_key >"$sites/key"
  quietly "$top/app/dist/build-site" "$release" $site_url "$sites/key" "$sites/first"
  quietly "$top/app/dist/build-site" "$newer" $site_url/ "$sites/key" "$sites/second"
  quietly "$top/app/dist/build-site" "$newer" $site_url <(make_signing_key) "$sites/forged"

  in_network internet env -C "$sites/served" python3 -c '
import http.server, ssl, sys
http.server.SimpleHTTPRequestHandler.protocol_version = "HTTP/1.1"
server = http.server.ThreadingHTTPServer(("203.0.113.1", 8443), http.server.SimpleHTTPRequestHandler)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(sys.argv[1])
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()' "$work/providers/both.pem" 2>"$sites/log" &
  await "the release site" in_network internet curl --fail --insecure --noproxy '*' https://203.0.113.1:8443/
}

# serve_site SITE [SITE_OF_INSTALLER]
serve_site() {
  rm -rf "$served"
  cp -r "$sites/$1" "$served"
  cp "$sites/${2:-$1}/install.sh" "$served"
}

start_customer() {
  customer=$1
  connect_to_internet "$1" "$public"
  ip -n internet neighbour flush all
  # The archive's Java trusts only the public authorities, and the load needs a port without TLS.
  install -D -m 644 /dev/stdin "$work/$1/root/etc/systemd/system/scrimplb.service.d/install.conf" <<END
[Service]
Environment=SCRIMP_ACME_CA=/usr/local/share/ca-certificates/providers.crt
Environment=SCRIMP_PLAIN_PORTS=8600
END
  rent "$1"
  in_network "$1" python3 "$checks/application.py" 3000 2>/dev/null &
}

as_customer() { on "$customer" runuser --login admin --command "$1" 2>&1; }
one_line() { as_customer "curl -fsSL $site_url/install.sh | sudo sh${1:+ -s -- $1}"; }
customer_files() { on "$customer" find /etc /usr /root /tmp /var/{cache,tmp,lib/apt,lib/dpkg} -type d -print -o -printf '%p %s %T@\n' | sort; }

# installer_says TEXT: the one line succeeds, and prints the text.
installer_says() {
  local output
  output=$(one_line) || fail "install.sh exited with status $?: $output"
  has "the output of install.sh" "$1" "$output"
}

# With -x, the shell prints each command that it runs. The cuts are after every line and in each of the last bytes.
check_truncated_installer() {
  local script=$sites/first/install.sh cut
  for cut in $(seq -f '-n%g' $(($(wc -l <"$script") - 1))) -c-{2..30}; do
    [[ $(head "$cut" "$script" | PS4=RUNS sh -xs -- --invalid 2>&1 || true) != *RUNS* ]] || fail "'head $cut install.sh' runs a command"
  done
  say "a truncated install.sh runs no command"
}

# refuses_site OPTION MESSAGE COMMAND...: after the command has tampered with the site, no file of the machine changes.
refuses_site() {
  local before output
  "${@:3}"
  before=$(customer_files)
  ! output=$(one_line "$1") || fail "install.sh accepts the site after '${*:3}': $output"
  has "the refusal after '${*:3}'" "$2" "$output"
  diff <(echo "$before") <(customer_files) || fail "the refusal after '${*:3}' changed files"
  serve_site first
}

# overwrite_byte OFFSET FILE
overwrite_byte() { printf 2 | dd of="$2" bs=1 seek="$1" conv=notrunc status=none; }

remove_index_signature() {
  sed -n '/^Origin/,/ Packages$/p' "$served/apt/InRelease" >"$served/apt/Release"
  rm "$served/apt/InRelease"
}

check_tampering() {
  local index='The package index could not' lax=$work/fresh/root/etc/apt/apt.conf.d/99lax message
  serve_site first
  has "install.sh without sudo" "requires root" "$(as_customer "curl -fsSL $site_url/install.sh | sh" || true)"
  echo 'Acquire::AllowInsecureRepositories true; APT::Get::AllowUnauthenticated true;' >"$lax"
  # Both bytes belong to a timestamp, so the files keep their size and could still be installed.
  refuses_site '' 'The package could not' overwrite_byte 24 "$served"/apt/*.deb
  refuses_site --archive 'does not match its checksum' overwrite_byte 4 "$served"/*.tar.gz
  refuses_site '' "$index" sed -i 's/^Section: net/Section: web/' "$served/apt/Packages"
  refuses_site '' "$index" sed -i 's/^Label: S/Label: X/' "$served/apt/InRelease"
  refuses_site '' "$index" remove_index_signature
  refuses_site '' "$index" serve_site forged first
  refuses_site '' '9.9.9 or newer was expected' serve_site first second
  refuses_site --archive '9.9.9 or newer was expected' serve_site first second
  refuses_site --archive 'could not be downloaded' rm "$served/SHA256SUMS.asc"
  # The second round runs without gpgv.
  for message in 'signature of the checksums is not valid' 'do not match this script'; do
    refuses_site --archive "$message" sed -i /javadoc/d "$served/SHA256SUMS"
    refuses_site --archive "$message" cp "$sites/second/SHA256SUMS.asc" "$served"
    refuses_site --archive "$message" truncate --size 0 "$served/SHA256SUMS.asc"
    refuses_site --archive "$message" serve_site forged first
    on fresh find /usr/bin -name gpgv -exec mv {} /srv ';'
  done
  on fresh mv /srv/gpgv /usr/bin
  rm "$lax"
  say "a tampered package, index, archive, checksum list or signature is refused, and no file changes"
}

# serve_and_upgrade WHAT COMMAND...: serves HTTPS with one command, and then upgrades to the second site under load.
serve_and_upgrade() {
  local before
  quietly as_customer 'sudo scrimp lb --app blog=3000,blog.example.com --acme'
  await "an answer by HTTPS" prints Hello as_customer 'curl -fsS --max-time 20 https://blog.example.com/'
  before=$(on "$customer" systemctl show --value --property MainPID scrimplb)
  installer_says 'is already installed'
  say "one line installs it, one more serves HTTPS, and the first can be repeated"

  quietly as_customer 'sudo scrimp add plain=3000@8600'
  serve_site second
  start_load internet "http://$public:8600/"
  "${@:2}"
  await "the end of the replaced process" on "$customer" test ! -e "/proc/$before"
  end_load "$1"
  has "the running version" '"9.9.9"' \
    "$(on "$customer" curl -fsS --unix-socket /var/lib/scrimplb/admin-lb/socket http://localhost/api/v1/status)"
  same "HTTPS after the upgrade" Hello "$(as_customer 'curl -fsS --max-time 20 https://blog.example.com/')"
  serve_site first
  installer_says 'Version 9.9.9 is already installed'
}

check_one_line() {
  local output
  installer_says 'sudo apt upgrade'
  # A package that was built from a checkout can have the version of the release, but other files.
  on fresh sed -i 1d /var/lib/dpkg/info/scrimplb.md5sums
  installer_says 'Unpacking scrimplb'
  output=$(as_customer 'sudo apt update')
  ! grep -E '^[WEN]: .*(releases\.test|scrimp)' <<<"$output" || fail "APT complains about the repository"
  serve_and_upgrade 'apt upgrade' quietly as_customer 'sudo apt update && sudo apt upgrade -y'
}

check_archive_fallback() {
  on javaless find /var/lib/apt/lists -type f -delete
  has "install.sh while the mirror is unreachable" "'apt-get update' failed" "$(one_line || true)"
  on javaless truncate --size 0 /etc/apt/sources.list
  installer_says 'APT cannot provide Java'
  on javaless rm /usr/bin/{gpgv,apt-get}
  serve_and_upgrade 'an upgrade of the archive without gpgv and APT' installer_says 'gpgv is not installed'
  quietly as_customer 'sudo /usr/local/libexec/scrimplb/install --remove'
  same "files after the removal" "" "$(on javaless find /usr/local /var/cache /etc/apt -iname '*scrimp*')"
}
