# shellcheck shell=bash
# Who gets into the cluster of the Debian package. It uses the machine 'server' and the functions of package.sh.

journal() { on "$1" journalctl --no-pager --output cat --unit "$2"; }
journal_has() { [[ $(journal "$1" "$2") == *"$3"* ]]; }
as_admin() { on "$1" runuser --user admin -- "${@:2}"; }
local_backend() { on server cat /var/lib/scrimplb/local-backend; }
is_not_served() { ! get --max-time 2 "$site:8500/"; }

check_owners() {
  local user
  for user in scrimplb scrimplb-backend; do
    same "files of others in the state of $user on $1" "" "$(on "$1" find /var/lib/$user ! -user $user)"
  done
}

check_closed_start() {
  local secret
  secret=$(on server grep -rhoE 'scrimp-secret-[[:alnum:]_-]+' /var/lib/scrimplb/credentials)
  same "files outside the load balancer's state that have the secret" "" \
    "$(on server grep -rlsF -D skip "$secret" /etc/scrimplb /var/lib/scrimplb-backend /run \
      "/proc/$(property scrimplb-backend MainPID)/environ" || true)"
  same "processes that show an invitation" "" "$(on server pgrep -af scrimp-invite- || true)"
  has "the members" invitation "$(on server scrimp members | grep -F "$(local_backend)")"
  ! journal_has server scrimplb "cluster is open" || fail "the package starts an open cluster"
  as_admin server sudo scrimp doctor >/dev/null 2>&1 || true
  check_owners server
  say "the cluster is closed, and the backend is invited without the secret"
}

check_second_machine() {
  local line
  make_machine second
  connect_to_internet second 203.0.113.6
  boot second
  quietly on second apt-get install -y "/home/admin/${deb##*/}"
  in_network second python3 "$checks/application.py" 8082 2>/dev/null &

  quietly on second systemd-run --unit stranger --property StateDirectory=stranger scrimp backend --join 203.0.113.5 --app shop=8082,shop.test
  await "the refusal of a stranger" journal_has second stranger "has a cluster-secret"
  quietly on second systemctl stop stranger
  [[ $(on server scrimp status) != *shop* ]] || fail "a stranger has announced an application"

  line=$(as_admin server sudo scrimp invite second-backend)
  has "the printed command" "sudo scrimp backend --join" "$line"
  # shellcheck disable=SC2086
  has "the pasted command" "has joined" "$(as_admin second $line --app shop=8082,shop.test 2>&1)"
  await "an answer of the second machine" has_endpoint shop
  same "owner of the application's file" scrimplb-backend "$(on second stat -c %U /etc/scrimplb/apps.d/shop.yaml)"
  same "the backend's unit" "enabled" "$(on second systemctl is-enabled scrimplb-backend)"

  # The load balancer of 'server' refuses it, because it is for a backend and used.
  ! as_admin second sudo scrimp lb --join "${line##* }" >"$work/refusal" 2>&1 || fail "an invitation works twice"
  has "a used invitation" "scrimp invite" "$(cat "$work/refusal")"
  same "the unit after a used invitation" "inactive disabled" \
    "$(on second systemctl show --value --property ActiveState,UnitFileState scrimplb | xargs)"

  line=$(as_admin server sudo scrimp invite second-lb --role lb)
  # shellcheck disable=SC2086
  has "the pasted command" "has joined" "$(as_admin second $line 2>&1)"
  await "the backend to leave apps.d to the new load balancer" on second test -e /run/scrimplb-backend.only-containers
  same "owner of the application's file" scrimplb "$(on second stat -c %U /etc/scrimplb/apps.d/shop.yaml)"
  quietly on second systemctl restart scrimplb scrimplb-backend
  await "the application that has moved to the load balancer" has_endpoint shop
  await "the application of the first machine at the second load balancer" prints Hello get http://203.0.113.6/
  check_owners second
  quietly on server scrimp revoke second-backend
  quietly on server scrimp revoke second-lb
  shut_down second
  say "a stranger is refused; a pasted invitation starts the unit of a backend, and of a load balancer"
}

has_endpoint() { on server scrimp status | grep "$1" && prints Hello get --header "Host: $1.test" "$site/"; }

# A compromised load balancer must not set variables of the backend's unit, which also runs commands as root.
check_forged_invitation() {
  local name
  name=$(local_backend)
  install -D /dev/stdin "$work/server/root/opt/forged/scrimp" <<'END'
#!/bin/sh
case $1 in
  invite) printf '{"invitation": "%s"}\n' scrimp-invite-x LD_PRELOAD=/var/lib/scrimplb/evil.so ;;
  revoke) ;;
  *) exec /usr/bin/scrimp "$@" ;;
esac
END
  has "a forged invitation" "invalid characters" \
    "$(on server env PATH=/opt/forged:/usr/bin /usr/libexec/scrimplb/invite-backend fetch 2>&1 || true)"
  quietly on server test ! -e /run/scrimplb-backend.invitation
  on server rm -r /opt/forged
  on server runuser --user scrimplb -- sh -c "echo $name >/var/lib/scrimplb/local-backend"
}

check_lost_state() {
  local before
  # The load balancer serves apps.d by itself, so only this application shows that the backend is in the cluster.
  # It is a flag, because the state directory is deleted here.
  printf '[Service]\nExecStart=\nExecStart=/usr/bin/scrimp backend --app beside=8081@8500\n' \
    >"$work/server/root/home/admin/beside.conf"
  on server install -D -m 644 /home/admin/beside.conf /run/systemd/system/scrimplb-backend.service.d/beside.conf
  on server systemctl daemon-reload
  before=$(local_backend)
  on server systemctl stop scrimplb-backend
  on server rm -r /var/lib/scrimplb-backend
  check_forged_invitation
  quietly on server systemctl start scrimplb-backend
  await "an answer of a backend that has lost its state" prints Hello get "$site:8500/"
  [[ $(on server scrimp members) != *"$before"* ]] || fail "the lost credential still counts"

  before=$(local_backend)
  quietly on server scrimp revoke "$before"
  quietly on server systemctl restart scrimplb-backend
  await "the refusal of a revoked backend" on server sh -c \
    'journalctl _SYSTEMD_INVOCATION_ID="$(systemctl show --value --property InvocationID scrimplb-backend)" | grep "was revoked"'
  on server runuser --user scrimplb-backend -- find /var/lib/scrimplb-backend -mindepth 1 -delete
  ! on server systemctl restart scrimplb-backend 2>/dev/null || fail "a revoked backend has let itself in again"
  is_not_served 2>/dev/null || fail "a revoked backend is served"

  # As debian.md tells it.
  on server rm /var/lib/scrimplb/local-backend
  quietly on server systemctl restart scrimplb-backend
  await "an answer of a backend that is invited again" prints Hello get "$site:8500/"

  on server systemctl stop scrimplb
  on server rm -r /var/lib/scrimplb
  quietly on server systemctl start scrimplb
  await "an answer at a load balancer that has lost its state" prints Hello get "$site:8500/"
  on server rm -r /run/systemd/system/scrimplb-backend.service.d
  on server systemctl daemon-reload
  say "the backend returns if either role loses its state, but not by itself after it was revoked"
}

check_open_cluster() {
  rm "$(config environment)"
  quietly on server apt-get install -y "/home/admin/${deb##*/}"
  quietly on server sh -c 'printf "%s\n" SCRIMP_BIND_ADDRESS=127.0.0.1 SCRIMP_PROVIDER=manual \
    SCRIMP_PROVIDER_CONFIG_ADDRESSES=127.0.0.1 >/etc/scrimplb/environment'
  quietly on server systemctl enable --now scrimplb scrimplb-backend
  await "an answer of the open cluster" prints Hello get "$site/"
  await "the warning of an open cluster" journal_has server scrimplb "cluster is open"
  same "ports that others can reach" 80 "$(open_ports)"

  # As debian.md tells it.
  rm "$(config environment)"
  quietly on server sh -c 'umask 077; echo "SCRIMP_CLUSTER_SECRET=$(scrimp secret)" >>/etc/scrimplb/environment.lb'
  quietly on server systemctl restart scrimplb scrimplb-backend
  await "the invited backend" on server sh -c 'scrimp members | grep " up .*invitation"'
  await "an answer of the closed cluster" prints Hello get "$site/"
  has "a token" scrimp-token- "$(as_admin server sudo scrimp token create 2>&1)"
  say "an open cluster on loopback warns, and can be closed"
}
