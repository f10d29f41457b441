# shellcheck shell=bash
# The life of the Debian package on one machine, from the installation to the purge.

check_package() {
  make_machine server
  connect_to_internet server 203.0.113.5
  # An open cluster would choose this address, unless its configuration says otherwise.
  ip -n server address add 10.0.0.5/24 dev eth0
  boot server
  in_network server python3 "$checks/application.py" 8081 2>/dev/null &
  site=http://203.0.113.5

  check_installation
  check_manuals
  check_occupied_ports
  check_start
  check_closed_start
  check_admin_address
  check_reload
  check_upgrade
  check_crash_and_stop
  check_second_machine
  check_flags
  check_failed_start
  check_applications_directory
  check_restore
  check_removal
  check_open_cluster
  shut_down server
}

property() { on server systemctl show --value --property "$2" "$1"; }
get() { in_network internet curl --silent --show-error --fail --noproxy '*' --max-time "$patience" "$@"; }
config() { echo "$work/server/root/etc/scrimplb/$1"; }
settings() { on server sh -c 'cat /etc/scrimplb/scrimp.json; ls -A /etc/scrimplb /etc/scrimplb/apps.d'; }

check_installation() {
  local output
  output=$(on server apt-get install -y "/home/admin/${deb##*/}" 2>&1) || fail "the installation: $output"
  has_no_warning "the installation" "${output#*Setting up scrimplb}"
  same "units after the installation" "inactive disabled inactive disabled" "$(
    for unit in scrimplb scrimplb-backend; do property $unit ActiveState; property $unit UnitFileState; done | xargs)"
  same "open ports after the installation" "" "$(on server ss -Hltun 'sport != 8081')"
  same "rights of /etc/scrimplb" "750 root:scrimplb-config" "$(on server stat -c '%a %U:%G' /etc/scrimplb)"
  local schema
  for schema in scrimp application; do
    quietly python3 -m json.tool "$work/server/root/usr/share/scrimplb/$schema.schema.json"
  done
  same "warnings about the units" "" "$(on server systemd-analyze verify --man=no scrimplb.service scrimplb-backend.service 2>&1)"
  say "the package installs with its Java, and starts nothing"
}

# check_manuals COMMAND...: goes through all commands below this one.
check_manuals() {
  local help page commands options command root=$work/server/root
  help=$(on server scrimp "$@" --help)
  page=$(MANWIDTH=200 man --nh --local-file "$root/usr/share/man/man1/$(IFS=-; echo "scrimp${*:+-$*}").1.gz")
  commands=$(sed -nE '/^(Commands|This machine):/,/^$/s/^  ([a-z][a-z-]*)  .*/\1/p' <<<"$help" |
    sort | xargs)
  # The list of commands leaves no room for the options, so its usage line has only their long names.
  (($#)) || help+=$'\n  -h, -V'$(head -n 1 <<<"$help" | grep -oE -- '--[a-z]+' | xargs printf ', %s')
  options=$(grep -E '^(  |      )-' <<<"$help" | option_names)
  has "options in the help of 'scrimp $*'" --help "$options"
  same "options in the man page of 'scrimp $*'" "$options" "$(sed -n '/^OPTIONS/,/^[A-Z]/{/^ \{7\}-/p}' <<<"$page" | option_names)"
  same "options that 'scrimp $*' completes" "$options" "$(completions "$@" -)"
  same "commands in the man page of 'scrimp $*'" "$commands" \
    "$(sed -n '/^COMMANDS/,/^[A-Z]/s/^ \{7\}\([a-z][a-z-]*\)$/\1/p' <<<"$page" | sort | xargs)"
  [[ -z $commands ]] || same "commands that 'scrimp $*' completes" "$commands" "$(completions "$@" '')"
  for command in $commands; do
    check_manuals "$@" "$command"
  done
  if (($# == 0)); then
    has "commands in the help" "backend backup ban cache certs config console" "$commands"
    say "--help, the man pages and the completion name the same commands and options"
  fi
}

# From lines such as "  -c, --config=FILE   Description".
option_names() { sed -E 's/^ +//; s/  .*//; s/\[?=.*//; s/, /\n/g' | sort | xargs; }

completions() {
  # shellcheck disable=SC2016
  on server bash -c '
    compopt() { :; }
    source /usr/share/bash-completion/completions/scrimp
    COMP_WORDS=(scrimp "$@") COMP_CWORD=$# COMP_LINE="scrimp $*"
    "$(complete -p scrimp | sed "s/.*-F \([^ ]*\).*/\1/")"
    printf "%s\n" "${COMPREPLY[@]}"' - "$@" | sort | xargs
}

check_occupied_ports() {
  local before owner flags output
  before=$(settings)
  quietly on server systemd-run --unit old-proxy python3 -c \
    'import signal, socket; held = [socket.create_server(("", port)) for port in (80, 443)]; signal.pause()'
  await "the ports of the other program" prints "80 443" open_ports
  owner="python3 (process $(property old-proxy MainPID))"
  # With flags it starts the service, and without them it runs in the foreground.
  for flags in "--app blog=8081,blog.example.com --acme" ""; do
    # shellcheck disable=SC2086
    ! output=$(as_admin server sudo scrimp lb $flags 2>&1) || fail "'scrimp lb $flags' succeeds without its ports: $output"
    has "sudo scrimp lb $flags" "Port 80 is in use by $owner" "$output"
    has "sudo scrimp lb $flags" "Port 443 is in use by $owner" "$output"
    has "sudo scrimp lb $flags" "stop that program, or set port-fallback" "$output"
  done
  same "the unit without its ports" "inactive disabled" "$(property scrimplb ActiveState) $(property scrimplb UnitFileState)"
  same "the settings after these commands" "$before" "$(settings)"
  quietly on server systemctl stop old-proxy
  say "if another program has ports 80 and 443, 'sudo scrimp lb' fails, names it and saves no setting"
}

check_start() {
  echo '{ "name": "hello", "port": 8081 }' >"$(config apps.d/hello.scrimp.json)"
  ! on server systemctl enable --now scrimplb-backend 2>/dev/null || fail "a backend starts without a cluster"
  await "advice for a backend without a cluster" journal_has server scrimplb-backend "scrimp invite"
  quietly on server systemctl disable --now scrimplb-backend
  quietly on server systemctl enable --now scrimplb
  await "an answer at port 80" prints Hello get "$site/"
  await "a healthy load balancer" on server scrimp healthcheck
  same "owner of apps.d" scrimplb "$(on server stat -c %U /etc/scrimplb/apps.d)"

  # 400 is CAP_NET_BIND_SERVICE.
  check_confinement server scrimplb 400
  same "ports that others can reach" 80 "$(open_ports)"
  has "a second service" "needs only one" "$(as_admin server sudo scrimp backend --docker 2>&1 || true)"
  say "the load balancer runs under its unit, not as root, and no backend is set up beside it"
}

# check_confinement MACHINE UNIT CAPABILITIES
check_confinement() {
  local pid status
  pid=$(on "$1" systemctl show --value --property MainPID "$2")
  same "user of $2" "$2" "$(on "$1" ps -o user:32= -p "$pid")"
  status=$(on "$1" cat "/proc/$pid/status" | tr '\t' ' ')
  has "capabilities of $2" "CapBnd: 0000000000000$3" "$status"
  has "privileges of $2" "NoNewPrivs: 1" "$status"
  has "file system of $2" "ro," "$(on "$1" findmnt --task "$pid" --noheadings --output VFS-OPTIONS /)"
  has_class_archive "$2" "$(on "$1" cat "/proc/$pid/maps")"
}

open_ports() { on server ss -Hltun | awk '$5 !~ /127\.0\.0\.1/ { sub(/.*:/, "", $5); print $5 }' | sort -nu | xargs; }

status_at() { on server curl --silent --output /dev/null --write-out '%{http_code}' "${@:2}" "http://127.0.0.1:$1/api/v1/status"; }

check_admin_address() {
  local state=/var/lib/scrimplb/admin-lb
  same "the admin address without a token" 401 "$(status_at 9494)"
  same "the admin address with its token" 200 "$(status_at 9494 --oauth2-bearer "$(on server cat $state/token)")"
  has "sudo scrimp console" "http://127.0.0.1:9494/#/login/" "$(as_admin server sudo scrimp console 2>&1)"
  has "sudo scrimp status" hello "$(on server runuser --user admin -- sudo scrimp status)"
  has "sudo scrimp drain" "in service again" "$(on server runuser --user admin -- sudo scrimp drain --undo)"
  has "scrimp status without sudo" "with sudo" "$(on server runuser --user admin -- scrimp status 2>&1 || true)"
  ! on server runuser --user scrimplb-backend -- ls /var/lib/scrimplb 2>/dev/null \
    || fail "the backend reads the state of the load balancer"
  ! on server runuser --user scrimplb-backend -- curl --silent --unix-socket $state/socket http://localhost/healthz \
    || fail "the backend reaches the socket of the load balancer"
  say "the admin address needs a token, root needs none, and the backend gets nothing of the load balancer"
}

# Starts a download that lasts until end_download.
start_download() {
  rm -f "$work"/download*
  get --no-buffer --output "$work/download" "$site/wait$work/download.end" &
  download=$!
  await "the start of a download" test -s "$work/download"
}

end_download() {
  touch "$work/download.end"
  wait "$download" || fail "a download was cut by $1"
}

await_end_of() { await "the end of the replaced process" on server test ! -e "/proc/$1"; }

break_configuration() { sed -i 's/"application-config-dir":/"application-confg-dir":/' "$(config scrimp.json)"; }

check_reload() {
  local before
  before=$(property scrimplb MainPID)
  start_load internet "$site/"

  cp "$(config scrimp.json)" "$work/scrimp.json"
  break_configuration
  ! on server systemctl reload scrimplb 2>/dev/null || fail "a reload with a wrong configuration succeeds"
  same "the load balancer after a reload that failed" "active $before" \
    "$(property scrimplb ActiveState) $(property scrimplb MainPID)"

  # A setting that needs a new process.
  sed 's|^{|& "access-log": { "format": "json", "target": "/var/log/scrimplb/access.log" },|' \
    "$work/scrimp.json" >"$(config scrimp.json)"
  start_download
  quietly on server systemctl reload scrimplb
  end_download "a reload"
  await_end_of "$before"
  await "lines in the new access log" on server test -s /var/log/scrimplb/access.log
  on server mv /var/log/scrimplb/access.log{,.1}
  on server systemctl kill --kill-whom=main --signal=HUP scrimplb
  await "lines in the rotated access log" on server test -s /var/log/scrimplb/access.log
  ! journal_has server scrimplb "in use by java" || fail "the load balancer takes itself for another program"
  end_load "a reload that fails and one that succeeds"
}

# make_newer_package MACHINE: the same package as version 9.9.9.
make_newer_package() {
  local tree=$work/$1/newer
  dpkg-deb --raw-extract "$deb" "$tree"
  sed -i 's/^Version: .*/Version: 9.9.9/' "$tree/DEBIAN/control"
  echo 'Implementation-Version: 9.9.9' >"$work/manifest"
  quietly jar --update --file "$tree/usr/share/scrimplb/scrimp-proxy.jar" --manifest "$work/manifest"
  quietly dpkg-deb -Znone --build "$tree" "$work/$1/root/home/admin/newer.deb"
}

versions() {
  on "$1" curl --silent --fail --unix-socket "/var/lib/$2/socket" http://localhost/api/v1/status | python3 -c 'import json, sys; print(json.load(sys.stdin)["version"])'
}

check_upgrade() {
  local before edited output
  make_newer_package server
  before=$(property scrimplb MainPID)
  edited=$(cat "$(config scrimp.json)")
  start_load internet "$site/"
  output=$(on server apt-get install -y /home/admin/newer.deb 2>&1) || fail "the upgrade: $output"
  [[ $output != *$'\n'scrimp* ]] || fail "the upgrade complains: $output"
  await_end_of "$before"
  await "the new version of the load balancer" prints 9.9.9 versions server scrimplb/admin-lb
  end_load "an upgrade"
  same "restarts of the load balancer" "active 0" "$(property scrimplb ActiveState) $(property scrimplb NRestarts)"
  same "the edited file after the upgrade" "$edited" "$(cat "$(config scrimp.json)")"

  before=$(property scrimplb MainPID)
  break_configuration
  output=$(on server apt-get install -y --reinstall /home/admin/newer.deb 2>&1) || fail "the second upgrade: $output"
  has "an upgrade with a wrong configuration" "the load balancer is still running the old version" "$output"
  same "the processes after this upgrade" "$before" "$(property scrimplb MainPID)"
  same "the answer after this upgrade" Hello "$(get "$site/")"
  echo "$edited" >"$(config scrimp.json)"
  say "an upgrade keeps the edited file; if that is wrong, the old processes go on"
}

is_closed() { [[ -z $(on server ss -Hltn 'sport = 80') ]]; }

check_crash_and_stop() {
  # This process came from a reload, so systemd has not started it as the main one.
  on server systemctl kill --kill-whom=main --signal=KILL scrimplb
  await "the restart after a crash" prints 1 property scrimplb NRestarts
  await "a running load balancer" prints active property scrimplb ActiveState
  await "an answer after a crash" prints Hello get "$site/"

  start_download
  on server systemctl stop --no-block scrimplb
  await "port 80 to close" is_closed
  end_download "a stop"
  await "the stop" prints inactive property scrimplb ActiveState
  same "result of the stop" "success 0" "$(property scrimplb Result) $(property scrimplb ExecMainStatus)"
  say "systemd starts it again after a crash, and a stop finishes a running download"

  # As on a processor for which the jar has no native library.
  echo JAVA_OPTS=-Dio.netty.transport.noNative=true >"$(config environment)"
  shut_down server
  boot server
  await "the unit after a reboot" prints active property scrimplb ActiveState
  await "an answer after a reboot" prints Hello get "$site/"
  say "it starts with the machine, also without the native libraries"
}

check_flags() {
  # The running process has no native libraries, so it cannot be replaced.
  : >"$(config environment)"
  has "sudo scrimp lb without the native libraries" "Restarting the service" \
    "$(as_admin server sudo scrimp lb --no-docker --app old=8081@8700 2>&1)"
  await "the application of the flag" prints Hello get "$site:8700/"

  start_load internet "$site/"
  has "sudo scrimp add" "is served at" "$(as_admin server sudo scrimp add more=8081@8600)"
  # It reloads the unit.
  quietly as_admin server sudo scrimp lb --no-docker --app flag=8081@8701
  same "the application of the new flag" Hello "$(get "$site:8701/")"
  same "the application of the earlier flag" Hello "$(get "$site:8700/")"
  has "sudo scrimp remove for a flag" removed "$(as_admin server sudo scrimp remove flag)"
  same "an added application after a reload" Hello "$(get "$site:8600/")"
  has "sudo scrimp remove" removed "$(as_admin server sudo scrimp remove more)"
  end_load "changes of applications"
  check_owners server
  say "the load balancer alone serves apps.d and added applications"
}

check_failed_start() {
  local before
  before=$(settings)
  start_load internet "$site/"
  # The application has this port, so the load balancer cannot open it.
  ! as_admin server sudo scrimp lb --docker --app clash=8081/tcp@8081 >/dev/null 2>&1 || fail "a port is used twice"
  end_load "a command that fails"
  same "the files after this command" "$before" "$(settings)"
}

# as_service COMMAND...: with the user and the file system of the load balancer.
as_service() {
  on server nsenter --mount --target "$(property scrimplb MainPID)" setpriv --reuid scrimplb --regid scrimplb --init-groups "$@"
}

check_applications_directory() {
  on server sh -ec 'mkdir /srv/site; printf Hello >/srv/site/index.html
    umask 077; echo "{files: /srv/site, listen-port: 8702}" >/etc/scrimplb/apps.d/site.yaml'
  await "a directory in /srv, from a file that root has written" prints Hello get "$site:8702/"
  quietly as_admin server sudo scrimp config validate
  quietly as_admin server sudo scrimp add site --header 'X-Frame-Options: DENY'
  has "the file of root after 'scrimp add'" X-Frame-Options "$(cat "$(config apps.d/site.yaml)")"
  same "permissions of a file that the service has written" 640 "$(on server stat -c %a /etc/scrimplb/apps.d/old.yaml)"
  same "what the service may write in /etc, besides apps.d" "" \
    "$(as_service find /etc -path /etc/scrimplb/apps.d -prune -o ! -type l -writable -print 2>/dev/null || true)"
  quietly as_admin server sudo scrimp remove site
  say "the service shares apps.d with root, and writes nothing else in /etc"
}

check_restore() {
  quietly on server scrimp backup /home/admin/backup.zip
  on server systemctl stop scrimplb
  on server find /var/lib/scrimplb /var/lib/scrimplb-backend /etc/scrimplb -mindepth 1 -delete
  quietly on server scrimp restore /home/admin/backup.zip
  check_owners server
  quietly on server systemctl start scrimplb
  await "the application of the flag after a restoration" prints Hello get "$site:8700/"
  say "a backup brings back the load balancer with its settings"
}

# Files with our name or of our user. Whatever else is new belongs to Java.
leftovers() {
  on server find / /run /tmp -xdev \( -path /home -o -path /var/log/journal \) -prune \
    -o \( -ipath '*scrimp*' -o -nouser -o -nogroup \) -print | sort | xargs
}

check_removal() {
  quietly on server apt-get remove -y scrimplb
  same "processes after the removal" "" "$(on server pgrep -a java || true)"
  [[ -f $(config scrimp.json) ]] || fail "the removal took the configuration"
  cp "$top/app/dist/archive/install" "$work/server/root/home/admin/"
  has "the archive before the purge" "apt-get purge" "$(on server /home/admin/install 2>&1 || true)"
  quietly on server apt-get purge -y scrimplb
  same "files after the purge" \
    "$(echo /etc/scrimplb{,/apps.d,/apps.d/hello.scrimp.json,/apps.d/old.yaml,/environment})" "$(leftovers)"
  same "user and group after the purge" "" "$(on server grep scrimplb /etc/passwd /etc/group /var/lib/dpkg/statoverride || true)"
  say "the purge leaves only the files that the user wrote"
}
