# shellcheck shell=bash
# One VPS with real Docker: one command, one process, twenty containers and a PHP site. It uses the stand-ins and the
# functions of guides.sh and package.sh.

containers=20
# Anonymous memory of the load balancer, in kB.
memory_limit=100000

check_docker() {
  make_docker_machine host
  # The load and the downloads use ports without TLS.
  echo SCRIMP_PLAIN_PORTS=8600,8601 >"$work/host/root/etc/scrimplb/environment.lb"
  start_containers
  check_one_command
  check_download_cost
  check_docker_upgrade
  check_docker_reboot
  check_shared_network
  check_withdrawal
  shut_down host
  ip -n internet link delete host
}

# make_docker_machine NAME: boots it at the public address, installs the package, and makes the image 'hello'.
make_docker_machine() {
  make_machine "$1" docker
  connect_to_internet "$1" "$public"
  # Every name leads to the public address.
  echo 'nameserver 203.0.113.1' >"$work/$1/root/etc/resolv.conf"
  rent "$1"
  quietly on "$1" apt-get install -y "/home/admin/${deb##*/}"
  quietly on "$1" sh -ec '
    mkdir -p /srv/image/bin /srv/image/www
    cp /bin/busybox /srv/image/bin/
    printf Hello >/srv/image/www/index.html
    tar -C /srv/image -c . | docker import --change "EXPOSE 80" \
      --change "CMD [\"/bin/busybox\", \"httpd\", \"-f\", \"-h\", \"/www\"]" - hello'
}

start_containers() {
  local number
  on host sh -ec 'mkdir /srv/files; printf Hello >/srv/files/index.html; truncate -s 500M /srv/files/large'
  for ((number = 1; number < containers; number++)); do
    quietly on host docker run --detach --stop-signal KILL --restart always --name "site$number" --label "scrimp.domains=site$number.example.com" hello
  done
  quietly on host docker run --detach --stop-signal KILL --restart always --name files --volume /srv/files:/www --label scrimp.listen-port=8600 hello
}

visit() { get --cacert "$work/providers/pebble.crt" --resolve "$1:443:$public" --max-time 20 "https://$1/"; }
balancer_pid() { on host systemctl show --value --property MainPID scrimplb; }
anonymous_memory() { on host awk '/^RssAnon:/ { print $2 }' "/proc/$(balancer_pid)/status"; }
is_small() { (($(anonymous_memory | tee -a /dev/stderr) < memory_limit)); }
has_socket() { on host grep -Eq "^Groups:.*\b$(on host stat -c %g /run/docker.sock)\b" "/proc/$(balancer_pid)/status"; }

# check_all_sites WHEN
check_all_sites() {
  local number
  for ((number = 1; number < containers; number++)); do
    await "container $number $1" prints Hello visit "site$number.example.com"
  done
  await "the container with a port $1" prints Hello get "http://$public:8600/"
  await "the PHP site $1" prints 42 visit shop.example.com
  await "a single JVM $1" prints 1 on host pgrep -c java
  # A process that has just started holds memory for compiling, which Java returns every five seconds.
  await "less than $memory_limit kB of anonymous memory $1" is_small
  say "$1, one JVM with $(($(anonymous_memory) / 1000)) MB of anonymous memory serves $containers containers and a PHP site"
}

check_one_command() {
  # What a machine of 512 MB gets by default.
  echo SCRIMP_LIMITS_MEMORY=192m >>"$work/host/root/etc/scrimplb/environment.lb"
  has "sudo scrimp lb --docker" "equivalent to root; 'sudo scrimp lb --no-docker'" \
    "$(as_admin host sudo scrimp lb --docker --acme 2>&1)"
  on host sh -ec 'mkdir -p /var/www/shop; echo "<?php echo 6 * 7;" >/var/www/shop/index.php'
  quietly as_admin host sudo scrimp add --php --help
  [[ $(on host id -nG scrimplb) != *www-data* ]] || fail "--help has granted the group of php-fpm"
  quietly as_admin host sudo scrimp add shop=/var/www/shop,shop.example.com --php
  quietly on host test -f /etc/scrimplb/apps.d/shop.yaml
  quietly as_admin host sudo scrimp config validate
  check_all_sites "after one command"
}

# ticks_for PORT: prints the CPU time that the load balancer needs for one download, in clock ticks.
ticks_for() {
  local stat before
  stat=/proc/$(balancer_pid)/stat
  before=$(on host awk '{ print $14 + $15 }' "$stat")
  get --output /dev/null "http://$public:$1/large"
  echo $(($(on host awk '{ print $14 + $15 }' "$stat") - before))
}

check_download_cost() {
  local round ratios=() median
  quietly on host systemd-run --unit files busybox httpd -f -p 127.0.0.1:3000 -h /srv/files
  quietly as_admin host sudo scrimp add direct=3000@8601
  # The first round only lets the JVM compile its code.
  for round in {0..7}; do
    ratios[round]=$((100 * $(ticks_for 8600) / $(ticks_for 8601)))
  done
  median=$(printf '%s\n' "${ratios[@]:1}" | sort -n | sed -n 4p)
  say "a download from a container costs $median % of the CPU time of one from a host port (rounds: ${ratios[*]:1})"
  # Small differences are within the noise of a shared machine.
  ((median < 150)) || fail "a download from a container is too expensive"
}

check_docker_upgrade() {
  local before output
  make_newer_package host
  before=$(balancer_pid)
  start_load internet "http://$public:8600/"
  output=$(on host apt-get install -y /home/admin/newer.deb 2>&1) || fail "the upgrade: $output"
  [[ $output != *$'\n'scrimp* ]] || fail "the upgrade complains: $output"
  await "the end of the replaced process" on host test ! -e "/proc/$before"
  end_load "an upgrade with containers"
  check_all_sites "after an upgrade"
}

# reboot_with FIRST SECOND...: the other units start only after the first one is ready.
reboot_with() {
  local unit units=$work/host/root/etc/systemd/system
  rm -f "$units"/*.d/order.conf
  for unit in "${@:2}"; do
    # By default, a socket starts before all services.
    printf '[Unit]\nDefaultDependencies=no\nAfter=sysinit.target %s\n' "$1" | install -D -m 644 /dev/stdin "$units/$unit.d/order.conf"
  done
  shut_down host
  boot host
}

check_docker_reboot() {
  reboot_with docker.service scrimplb.service
  check_all_sites "after a reboot in which Docker starts first"
  # Otherwise sockets.target, and so every service, would wait for it.
  quietly on host systemctl disable docker.socket
  reboot_with scrimplb.service docker.socket docker.service
  check_all_sites "after a reboot in which Docker starts last"
}

address_of() { on host docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$1"; }
status_of() { get --output /dev/null --write-out '%{http_code}' --header "Host: $1" "http://$public:8600/" 2>/dev/null || true; }
# reports APPLICATION TEXT
reports() { [[ $(on host scrimp status "$1" | tee -a /dev/stderr) == *"$2"* ]]; }

# A public container uses the network of a VPN client, whose address then goes to a private container.
check_shared_network() {
  local address run=(on host docker run --detach --stop-signal KILL)
  quietly "${run[@]}" --name vpn hello /bin/busybox sleep 1d
  quietly "${run[@]}" --name torrent --network container:vpn --label scrimp.listen-port=8600 \
    --label scrimp.domains=torrent.test --label scrimp.queue-timeout=1s hello
  await "the container in a shared network" reports torrent torrent.test
  await "its answer" prints 200 status_of torrent.test
  address=$(address_of vpn)

  quietly on host docker stop vpn
  quietly "${run[@]}" --name vault --label scrimp.listen-port=8600 \
    --label scrimp.domains=vault.test --label scrimp.allow=192.0.2.1 hello
  same "the address of the private container" "$address" "$(address_of vault)"
  await "the private container" prints 403 status_of vault.test
  same "the public domain without its network" 503 "$(status_of torrent.test)"
  await "the reason in the status" reports torrent "has lost the network of vpn"

  quietly on host docker start vpn
  quietly on host docker restart torrent
  await "the public domain after a restart" prints 200 status_of torrent.test
  quietly on host docker rm --force torrent vpn vault
  say "the address of a shared network is used only while its owner holds it"
}

check_groups_for_sockets() {
  local socket
  for socket in /run/proxy.sock=0 /run/docker.sock=1 /srv/proxy/run/docker.sock=0 /var/run/docker.sock=1; do
    quietly on host env "DOCKER_HOST=unix://${socket%=*}" /usr/libexec/scrimplb/prepare-unit lb
    same "memberships in the group docker with ${socket%=*}" "${socket#*=}" "$(on host id -nG scrimplb | grep -cw docker || true)"
  done
}

check_withdrawal() {
  has "a second service" "needs only one" "$(as_admin host sudo scrimp backend --docker 2>&1 || true)"
  same "the backend after this refusal" "inactive scrimplb-backend scrimplb-config" \
    "$(on host systemctl is-active scrimplb-backend || true) $(on host id -nG scrimplb-backend)"

  quietly as_admin host sudo scrimp lb --no-docker
  ! has_socket || fail "--no-docker leaves the socket to the load balancer"
  same "the PHP site after --no-docker" 42 "$(visit shop.example.com)"

  quietly on host scrimp config set lb --docker
  quietly on host systemctl reload scrimplb
  has_socket || fail "the key does not grant the socket at a reload"
  check_groups_for_sockets
  echo DOCKER_HOST=tcp://127.0.0.1:2375 >>"$work/host/root/etc/scrimplb/environment.lb"
  quietly on host systemctl reload scrimplb
  ! has_socket || fail "the load balancer has the socket although it uses a socket proxy"
  say "only the flag or its key grants the socket"
}
