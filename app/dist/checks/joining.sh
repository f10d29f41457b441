# shellcheck shell=bash
# Who gets into the cluster of the Debian package. It uses the machine 'server' and the functions of package.sh.

journal() { on "$1" journalctl --no-pager --output cat --unit "$2"; }
journal_has() { [[ $(journal "$1" "$2") == *"$3"* ]]; }
as_admin() { on "$1" runuser --user admin -- "${@:2}"; }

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
    "$(on server grep -rlsF -D skip "$secret" /etc/scrimplb /var/lib/scrimplb-backend /run || true)"
  ! journal_has server scrimplb "cluster is open" || fail "the package starts an open cluster"
  as_admin server sudo scrimp doctor >/dev/null 2>&1 || true
  check_owners server
  say "the cluster is closed"
}

check_second_machine() {
  local line
  make_machine second
  connect_to_internet second 203.0.113.6
  boot second
  quietly on second apt-get install -y "/home/admin/${deb##*/}"
  in_network second python3 "$checks/application.py" 8082 2>/dev/null &

  same "ports that others can reach before an invitation" 80 "$(open_ports)"
  line=$(as_admin server sudo scrimp invite second-backend)
  await "the cluster port after an invitation" prints "80 9999" open_ports

  quietly on second systemd-run --unit stranger --property StateDirectory=stranger scrimp backend --join 203.0.113.5 --app shop=8082,shop.test
  await "the refusal of a stranger" journal_has second stranger "has a cluster-secret"
  quietly on second systemctl stop stranger
  [[ $(on server scrimp status) != *shop* ]] || fail "a stranger has announced an application"

  has "the printed command" "sudo scrimp backend --join" "$line"
  # shellcheck disable=SC2086
  has "the pasted command" "has joined" "$(as_admin second $line --app shop=8082,shop.test 2>&1)"
  await "an answer of the second machine" has_endpoint shop
  same "owner of the application's file" scrimplb-backend "$(on second stat -c %U /etc/scrimplb/apps.d/shop.yaml)"
  same "the backend's unit" "enabled" "$(on second systemctl is-enabled scrimplb-backend)"

  check_confinement second scrimplb-backend 000
  same "processes that show an invitation" "" "$(on second pgrep -af scrimp-invite- || true)"
  check_backend_upgrade
  quietly on second systemctl disable --now scrimplb-backend

  # The load balancer of 'server' refuses it, because it is for a backend and used.
  ! as_admin second sudo scrimp lb --join "${line##* }" >"$work/refusal" 2>&1 || fail "an invitation works twice"
  has "a used invitation" "scrimp invite" "$(cat "$work/refusal")"
  same "the unit after a used invitation" "inactive disabled" \
    "$(on second systemctl show --value --property ActiveState,UnitFileState scrimplb | xargs)"

  line=$(as_admin server sudo scrimp invite second-lb --role lb)
  # shellcheck disable=SC2086
  has "the pasted command" "has joined" "$(as_admin second $line 2>&1)"
  same "owner of the application's file" scrimplb "$(on second stat -c %U /etc/scrimplb/apps.d/shop.yaml)"
  quietly on second systemctl restart scrimplb
  await "the application that has moved to the load balancer" has_endpoint shop
  await "the application of the first machine at the second load balancer" prints Hello get http://203.0.113.6/
  check_owners second
  check_late_vpn
  quietly on server scrimp revoke second-backend
  quietly on server scrimp revoke second-lb
  shut_down second
  say "a stranger is refused; a pasted invitation starts the unit of a backend, and of a load balancer"
}

# The second load balancer boots a minute before its VPN is up.
check_late_vpn() {
  local booted
  echo SCRIMP_BIND_ADDRESS=10.9.0.6 >"$work/second/root/etc/scrimplb/environment"
  shut_down second
  boot second
  booted=$SECONDS
  await "a site without the VPN" prints Hello get --header "Host: shop.test" http://203.0.113.6/
  has "the status without the VPN" "bind-address 10.9.0.6 is not an address" "$(on second scrimp status || true)"
  while ((SECONDS < booted + 60)); do
    same "a site without the VPN" Hello "$(get --header "Host: shop.test" http://203.0.113.6/)"
    same "the cluster port without the VPN" "" "$(on second ss -Hltn 'sport = 9999')"
    sleep 1
  done

  connect second wg0 10.9.0.6/24 server wg0
  ip -n server address add 10.9.0.5/24 dev wg0
  await "the second machine's site at the first load balancer" has_endpoint shop
  has "the cluster port with the VPN" 10.9.0.6 "$(on second ss -Hltn 'sport = 9999')"
  same "restarts of the second load balancer" 0 "$(on second systemctl show --value --property NRestarts scrimplb)"
  say "a machine whose VPN comes up a minute after the boot serves its sites meanwhile, and then joins"
}

check_backend_upgrade() {
  local before file=$work/second/root/etc/scrimplb/scrimp.json
  make_newer_package second
  quietly on second apt-get install -y /home/admin/newer.deb
  await "the new version of the backend" prints 9.9.9 versions second scrimplb-backend/admin-backend
  await "an answer of the upgraded backend" has_endpoint shop

  before=$(on second systemctl show --property MainPID scrimplb-backend)
  sed -i 's/"application-config-dir":/"application-confg-dir":/' "$file"
  has "an upgrade with a wrong configuration" "the upgraded backend is not running" \
    "$(on second apt-get install -y --reinstall /home/admin/newer.deb 2>&1)"
  same "the backend after this upgrade" "$before" "$(on second systemctl show --property MainPID scrimplb-backend)"
  sed -i 's/"application-confg-dir":/"application-config-dir":/' "$file"
}

has_endpoint() { on server scrimp status | grep "$1" && prints Hello get --header "Host: $1.test" "$site/"; }

check_open_cluster() {
  rm "$(config environment)"
  quietly on server apt-get install -y "/home/admin/${deb##*/}"
  quietly on server sh -c 'printf "%s\n" SCRIMP_BIND_ADDRESS=127.0.0.1 SCRIMP_OPEN_CLUSTER=true >/etc/scrimplb/environment'
  quietly on server systemctl enable --now scrimplb
  await "an answer of the open cluster" prints Hello get "$site/"
  await "the log of an open cluster" journal_has server scrimplb "a backend joins with"
  await "the application whose file the purge has left" prints Hello get "$site:8700/"
  same "ports that others can reach" "80 8700" "$(open_ports)"

  # As debian.md tells it.
  rm "$(config environment)"
  quietly on server sh -c 'umask 077; echo "SCRIMP_CLUSTER_SECRET=$(scrimp config secret)" >>/etc/scrimplb/environment.lb'
  quietly on server systemctl restart scrimplb
  await "an answer of the closed cluster" prints Hello get "$site/"
  has "a token" scrimp-token- "$(as_admin server sudo scrimp token create 2>&1)"
  say "an open cluster on loopback serves, and can be closed"
}
