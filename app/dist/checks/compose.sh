# shellcheck shell=bash
# Runs the Compose guide on two machines that have only Docker: 'server', and 'home' behind NAT. It uses the stand-ins and
# the functions of guides.sh and docker.sh. If EXECUTABLE names a native executable, the guide builds and runs its image.

compose_guide=getting-started/compose.md
compose_directory=/home/admin/scrimp-lb/app/dist/docker
public6=2001:db8::10
# What a machine with 512 MB has for systemd, Docker, the build and the containers. The kernel keeps the other 64 MB.
server_megabytes=448

check_compose() {
  make_compose_machines
  prepare_compose_build
  check_compose_start
  check_compose_first_site
  [[ -n $executable ]] || check_compose_full_machine
  # Until here, the sampler has told the builds how much memory is free.
  kill "$sampler"
  check_compose_sites
  check_compose_console
  check_compose_admin_network
  check_compose_reused_address
  check_compose_protection
  check_compose_backup
  check_compose_ready_images
  check_compose_second_machine
  check_container_deploys
  check_compose_wildcard_port
  check_compose_survival
  check_compose_upgrade
  check_console_tasks
  check_health_check_cost
  check_server_memory
  shut_down home
  shut_down server
  ip -n internet link delete server
}

make_compose_machines() {
  local name
  make_machine server compose
  make_server_small
  connect_to_internet server "$public"
  ip -n internet address add 2001:db8::1/64 dev switch nodad
  ip -n server address add $public6/64 dev eth0 nodad
  make_machine home compose
  make_network router
  connect_to_internet router 203.0.113.77
  connect home eth0 192.168.1.2/24 router lan
  ip -n router address add 192.168.1.1/24 dev lan
  ip -n home route add default via 192.168.1.1
  in_network router sysctl -q net.ipv4.ip_forward=1
  in_network router iptables -t nat -A POSTROUTING -o eth0 -j MASQUERADE
  get --data '{"host": "acme.test", "addresses": ["203.0.113.1"]}' http://127.0.0.1:8055/add-a
  for name in server home; do
    echo 'nameserver 203.0.113.1' >"$work/$name/root/etc/resolv.conf"
    rent $name
    # BusyBox stands in for nginx.
    quietly on $name sh -ec '
      mkdir -p /srv/image/www
      cp /bin/busybox /srv/image/
      printf Hello >/srv/image/www/index.html
      tar -C /srv/image -c . | docker import --change "EXPOSE 80" --change "STOPSIGNAL KILL" \
        --change "CMD [\"/busybox\", \"httpd\", \"-f\", \"-h\", \"/www\"]" - nginx'
  done
  tar -C "$top" --exclude target --exclude .git --exclude node_modules --exclude .env -c . \
    | on server runuser --login admin --command 'mkdir scrimp-lb && tar -C scrimp-lb -x'
  [[ -z $executable ]] || select_native_image
  local limit='mem_limit: 256m' memory=''
  if [[ $(on server docker info --format '{{.MemoryLimit}}') != true ]]; then
    say "Docker cannot limit a container's memory here, so the load balancer only plans for one of 256 MB"
    limit='' memory='SCRIMP_LIMITS_MEMORY: 192m'
  fi
  on server runuser -u admin tee $compose_directory/compose.override.yaml >/dev/null <<END
services:
  lb:
    $limit
    volumes: ["/usr/local/share/ca-certificates/providers.crt:/pebble.crt:ro"]
    environment:
      $memory
      SCRIMP_ACME_DIRECTORY: https://acme.test:14000/dir
      SCRIMP_ACME_CA: /pebble.crt
END
}

# Makes the checkout on the server the context of Dockerfile.native, so that the commands of the guide stay the same.
select_native_image() {
  local checkout=$work/server/root/home/admin/scrimp-lb
  cp "$executable" "$checkout/scrimp"
  cp "$docker"/{entry,make-root,on-host,with-secret} "$checkout"
  cp "$docker/Dockerfile.native" "$checkout/app/dist/docker/Dockerfile"
}

make_server_small() {
  local root=$work/server/root
  if [[ -d /run/memory-group ]]; then
    confined=server
    echo ${server_megabytes}M >/run/memory-group/memory.limit_in_bytes
    echo 0 >/run/memory-group/memory.swappiness
    # A file counts for the group that reads it first, so Docker's programs must not be in the page cache.
    find "$roots/compose/usr" -type f -size +1M -exec dd if={} iflag=nocache count=0 status=none ';'
  else
    say "this machine cannot enforce a memory limit for the server, so its memory is only sampled"
  fi
  # The steps of a build see the memory of the small machine.
  install /dev/stdin "$root/usr/local/sbin/runc" <<'END'
#!/bin/sh
meminfo='{"destination":"/proc/meminfo","type":"bind","source":"/srv/meminfo","options":["bind"]}'
for argument; do
  case $argument in
    */buildkit/executor/*) [ ! -d "$argument" ] || sed -i "s|{\"destination\":\"/dev\",|$meminfo,&|" "$argument/config.json" ;;
  esac
done
exec /usr/sbin/runc "$@"
END
}

# The build gets its base image from debootstrap, its packages through a relay, and its libraries from this machine.
prepare_compose_build() {
  local mirror context=$work/server/root/srv/base
  python3 "$checks/compose.py" memory "/proc/${init_of[server]}/root" $server_megabytes "$work/peak" &
  sampler=$!
  await "the first sample of the memory" test -s "$work/peak"
  find_mirror
  mirror=$(cut -d/ -f3 <<<"$mirror")
  [[ $mirror == *:* ]] || mirror+=:80
  socat "UNIX-LISTEN:$work/mirror.sock,fork" "TCP:$mirror" &
  in_network internet socat TCP-LISTEN:3142,fork "UNIX:$work/mirror.sock" &
  in_network internet python3 -m http.server 3143 --directory "${m2:-$HOME/.m2/repository}" &>/dev/null &
  tar -C "$roots/base" -c . | quietly on server docker import - base
  mkdir "$context"
  cat >"$context/Dockerfile" <<'END'
FROM base
RUN echo 'Acquire::http::Proxy "http://203.0.113.1:3142";' >/etc/apt/apt.conf.d/99relay
RUN --mount=type=cache,target=/root/.m2 echo '<settings><mirrors><mirror><id>local</id><mirrorOf>*</mirrorOf> \
  <url>http://203.0.113.1:3143</url></mirror></mirrors></settings>' >/root/.m2/settings.xml
END
  quietly on server docker build --tag debian:bookworm-slim /srv/base
}

# type_on MACHINE COMMANDS: runs them in the reader's shell, and prints their output.
type_on() {
  cat >"$work/$1/root/home/admin/steps" <<END
[[ ! -d $compose_directory ]] || cd $compose_directory
git() { echo 'LABEL newer=yes' >>Dockerfile; }
ssh() { cat >~/sent; }
$2
END
  on "$1" runuser --login admin --command 'bash -e -o pipefail steps' 2>&1 | tee "$work/$1/output"
}

# follow_compose HEADING [MACHINE]: the output is in $work/MACHINE/output.
follow_compose() { quietly type_on "${2:-server}" "$(commands_of $compose_guide "$1")"; }

# yaml_of HEADING
yaml_of() { perl -0777 -ne 'print $1 if /^## '"$1"'.*?^```yaml\n(.*?)^```/ms' "$docs/$compose_guide"; }

# ask_site HOST [OPTION...]: prints the body and the status. $via is another address of the server.
ask_site() {
  in_network internet curl --silent --noproxy '*' --max-time 30 --cacert "$work/providers/pebble.crt" \
    --resolve "$1:443:${via:-$public}" --write-out ' %{http_code}' "${@:2}" "https://$1/"
}
site_answers() { [[ $(ask_site "${@:2}" | tee -a /dev/stderr) == *"$1" ]]; }
compose_prints() { [[ $(type_on server "$2" | tee -a /dev/stderr) == *"$1"* ]]; }
inspect_on_server() { on server docker inspect --format "{{$2}}" "$1"; }

check_compose_start() {
  (($(wc -l <"$docker/compose.yaml") <= 22)) || fail "compose.yaml has more than 22 lines"
  # The start must accept a network that Compose has not created. check_console_tasks starts without one.
  quietly on server docker network create web
  patience=$((4 * patience)) quietly type_on server "cd ~/scrimp-lb; $(commands_of $compose_guide Start)"
  [[ -n $executable ]] \
    || has_class_archive "the load balancer" "$(on server cat "/proc/$(inspect_on_server scrimp-lb-1 .State.Pid)/maps")"
  say "one command builds and starts the image, which has $(($(inspect_on_server scrimp-lb .Size) / 1000000)) MB"
}

check_compose_first_site() {
  local peak largest
  yaml_of Serve | install -D -m 644 /dev/stdin "$work/server/root/home/admin/blog/compose.yaml"
  follow_compose 'Serve a container'
  await "the first site" site_answers 'Hello 200' blog.example.com
  read -r peak largest <"$work/peak"
  say "the peak of anonymous memory until the first site was $peak of $server_megabytes MB: $largest"
  ((peak <= server_megabytes)) || fail "the start needs more memory than a machine with 512 MB has"
}

# Docker takes the first steps of an upgrade from its cache, and must check the memory nevertheless.
check_compose_full_machine() {
  local source=$work/server/root/home/admin/scrimp-lb/changed output
  quietly on server systemd-run --unit applications python3 -c 'import signal; held = b"x" * (100 << 20); signal.pause()'
  touch "$source"
  ! output=$(type_on server 'docker compose up -d --build') || fail "an upgrade was built on a full machine"
  has "an upgrade on a full machine" 'Add swap space' "$output"
  quietly site_answers 'Hello 200' blog.example.com
  quietly on server systemctl is-active applications
  quietly on server systemctl stop applications
  rm "$source"
  # The later builds need more memory. Those of the native image do not, so it keeps the limit to the end.
  [[ -z $confined ]] || echo -1 >/run/memory-group/memory.limit_in_bytes
  say "on a full machine, an upgrade stops and the site stays online: $(grep -o -m 1 'Building the image needs.*is free' <<<"$output")"
}

check_server_memory() {
  [[ -z $confined ]] || has "processes that the kernel has killed" 'oom_kill 0' "$(cat /run/memory-group/memory.oom_control)"
}

check_compose_sites() {
  local started
  quietly on server docker run --detach --name stray --label scrimp.domains=stray.example.com nginx
  await "the name of the missing network" compose_prints "Add web to the 'networks'" 'scrimp status'
  quietly type_on server 'docker compose restart lb'
  await "the hint after a start" compose_prints "Add web to the 'networks'" 'scrimp status'
  [[ $(on server docker logs scrimp-lb-1 2>&1) != *'Publish its port'* ]] || fail "the log advises publishing a port"
  quietly on server docker network connect web stray
  await "the attached container" site_answers 'Hello 200' stray.example.com

  started=$(inspect_on_server blog-blog-1 .State.StartedAt)
  in_background follow_compose Restart
  while kill -0 "$background" 2>/dev/null; do
    same "an answer during the deploy" 'Hello 200' "$(ask_site blog.example.com)"
  done
  await_background
  [[ $(inspect_on_server blog-blog-1 .State.StartedAt) != "$started" ]] || fail "the deploy did not restart the container"
  quietly type_on server 'scrimp drain blog --wait'
  await "the drained site" site_answers 503 blog.example.com
  quietly type_on server 'scrimp drain blog --undo'
  await "the site after the drain" site_answers 'Hello 200' blog.example.com

  in_network server python3 "$checks/compose.py" serve 172.17.0.1 3000 2>/dev/null &
  quietly compose_prints 'write host.docker.internal:3000' 'scrimp add wiki=3000,wiki.example.com'
  quietly compose_prints 'volumes: ["/srv/site:/srv/site:ro"]' 'scrimp add site=/srv/site,site.example.com'
  quietly compose_prints 'ports: ["8500:8500"]' 'scrimp add db=blog:80/tcp@8500'
  follow_compose 'Serve a port'
  has "the note on DNS" "public address: wiki.example.com ($public)" "$(cat "$work/server/output")"
  await "the port of the host" site_answers '203.0.113.1 200' wiki.example.com
  quietly type_on server "docker compose exec lb nano --version
    scrimp add echo=host.docker.internal:3000,typo.example.com
    docker compose exec -e 'EDITOR=sed -i s/typo/echo/' lb scrimp edit echo"
  await "the edited application" site_answers '203.0.113.1 200' echo.example.com
  quietly compose_prints ' JST: ' 'TZ=Asia/Tokyo scrimp logs --summary'
  quietly type_on server 'scrimp config export >~/sites.yaml'
  quietly compose_prints 'Nothing to change' 'scrimp config apply - <~/sites.yaml'
  say "a container and a port of the host are served; a deploy loses no request"
}

# addresses_have_settled NETWORK: a new container's interface gets its IPv6 address a second or two after its start. Chromium
# then aborts all its requests with ERR_NETWORK_CHANGED.
addresses_have_settled() { [[ $(ip -n "$1" -6 -brief address show tentative) != *' UP '* ]]; }

# check_console_link NETWORK BEGINNING_OF_LINK: opens the link that the last commands printed.
check_console_link() {
  local link
  link=$(grep -o "$2/#/login/.*" "$work/server/output")
  await "the addresses of $1" addresses_have_settled "$1"
  has "the console at $2" wiki.example.com "$(in_network "$1" timeout "$patience" chromium --headless --no-sandbox \
    --no-proxy-server --user-data-dir="$(mktemp -d)" --ignore-certificate-errors --virtual-time-budget=10000 \
    --host-resolver-rules="MAP *.example.com $public" --dump-dom "$link" 2>/dev/null)"
}

check_compose_console() {
  # Until the console has a domain, an invitation names that of a site.
  quietly compose_prints 'port 9999 of blog.example.com' 'scrimp invite'
  follow_compose 'Open the console'
  await "the certificate of the console" site_answers 200 console.example.com
  check_console_link server http://127.0.0.1:9494
  check_console_link internet https://console.example.com
  say "Chromium logs in to the console on the host and at its domain"
}

# address_in CONTAINER NETWORK
address_in() { inspect_on_server "$1" "(index .NetworkSettings.Networks \"$2\").IPAddress"; }

# in_container MACHINE CONTAINER COMMAND...: runs a program of the machine in the network of the container.
in_container() { on "$1" nsenter --net --target "$(on "$1" docker inspect --format '{{.State.Pid}}' "$2")" "${@:3}"; }

# admin_status ADDRESS COMMAND...: the command runs curl. Prints 000 if there is no answer.
admin_status() { "${@:2}" curl --silent --max-time 2 --output /dev/null --write-out '%{http_code}' "http://$1/healthz" || true; }

# The attacker changes routes and addresses. With raw sockets, which containers have by default, it could send the same packets.
check_compose_admin_network() {
  local attacker=(in_container server attacker) web own address
  quietly on server docker run --detach --name attacker --network web nginx
  web=$(address_in scrimp-lb-1 web)
  own=$(address_in scrimp-lb-1 0-scrimp)
  for address in "$web" "$own" "$public" 172.17.0.1; do
    same "the admin API at $address, asked by a container" 000 "$(admin_status "$address:9494" "${attacker[@]}")"
  done
  "${attacker[@]}" ip route add "$own" via "$web"
  same "the admin API, asked through the other network" 000 "$(admin_status "$own:9494" "${attacker[@]}")"

  "${attacker[@]}" ip address add "$web/32" dev eth0
  on server docker exec attacker /busybox httpd -p 9494 -h /www
  await "the stolen address" is_stolen "$web"
  same "the published console during the attack" 401 "$(admin_status 127.0.0.1:9494 on server)"
  quietly is_stolen "$web"
  quietly on server docker rm --force attacker
  on server ip neighbour flush to "$web"
  say "a container gets no answer from the admin API, and no request for the console if it steals the address by ARP"
}

is_stolen() {
  in_container server attacker busybox arping -q -U -c 1 -I eth0 "$1" || true
  prints Hello on server curl --silent --max-time 2 "http://$1:9494/"
}

# Docker gives the address of a removed container to the next one that starts.
check_compose_reused_address() {
  local name address end file=$work/server/root$compose_directory/config/apps.d/named.yaml
  local only_status=(--output /dev/null --write-out '%{http_code}')
  for name in aa bb; do
    # The stand-in for DNS would answer for any name.
    get --data "{\"host\": \"$name\"}" http://127.0.0.1:8055/set-servfail
    quietly on server docker run --detach --name $name --network web nginx
    on server docker exec $name /busybox sh -c "printf $name >/www/index.html"
    quietly type_on server "scrimp add $name=http://$name:80,$name.example.com"
    await "the container $name" site_answers "$name 200" $name.example.com
  done
  # 'scrimp add' has saved the containers themselves. In a file, the address remains a name that Docker resolves.
  printf 'domains: named.example.com\naddress: http://aa:80\n' >"$file"
  await "the container by its host name" site_answers 'aa 200' named.example.com
  quietly type_on server 'echo secret | scrimp add bb --password anna'
  quietly site_answers 401 bb.example.com
  address=$(address_in aa web)
  quietly on server sh -ec 'docker rm --force aa; docker restart bb'
  same "the address of bb" "$address" "$(address_in bb web)"
  # The time that the load balancer has to notice.
  sleep 2
  # This request waits 30 seconds for the container to be re-created.
  in_background ask_site aa.example.com --max-time 60 "${only_status[@]}" >"$work/removed"
  end=$((SECONDS + 5))
  while ((SECONDS < end)); do
    same "the answer for the removed host name" 503 "$(ask_site named.example.com "${only_status[@]}")"
  done
  await_background
  same "the answer for the removed container" 503 "$(cat "$work/removed")"
  for name in aa named; do
    ! grep -w ok <<<"$(type_on server "scrimp status $name")" || fail "the status calls $name ok without its container"
  done
  await "bb at its new address" site_answers 'bb 200' bb.example.com --user anna:secret
  quietly on server docker run --detach --name aa --network web nginx
  await "the re-created container" site_answers 'Hello 200' aa.example.com
  await "the re-created container by its host name" site_answers 'Hello 200' named.example.com
  rm "$file"
  quietly type_on server 'scrimp remove aa; scrimp remove bb; docker rm --force aa bb'
  say "the domain of a removed container does not lead to the container that gets its address"
}

check_compose_protection() {
  local hash name
  quietly type_on server "$(commands_of $compose_guide 'Add a password' | sed 's/^/echo secret | /')"
  hash=$(tail -n 1 "$work/server/output")
  yaml_of 'Add a password' | sed "s|anna:.*|anna:${hash//$/\$\$}|" >"$work/server/root/home/admin/blog/compose.override.yaml"
  follow_compose 'Serve a container'
  for name in wiki blog; do
    await "$name without the password" site_answers 401 $name.example.com
    await "$name with the password" site_answers 200 $name.example.com --user anna:secret
  done

  follow_compose 'Keep applications'
  await "the mounted file" site_answers 403 intranet.example.com
  via="[$public6]" quietly site_answers 403 intranet.example.com
  ip -n internet address add 10.9.9.9/32 dev switch
  await "a private client" site_answers 'Hello 200' intranet.example.com --interface 10.9.9.9
  quietly type_on server 'scrimp ban 172.16.0.0/12 fd5c:a11b:7e3d::/48'
  via="[$public6]" quietly site_answers '0.0.0.0 200' echo.example.com
  follow_compose IPv6
  via="[$public6]" await "the address of an IPv6 client" site_answers '2001:db8::1 200' echo.example.com
  say "passwords and mounted files work; the gateway is neither private nor banned; IPv6 addresses are preserved"
}

check_compose_backup() {
  local certificate=(wiki.example.com --output /dev/null --write-out '%{certs} %{http_code}') before
  before=$(ask_site "${certificate[@]}")
  follow_compose 'Back up'
  quietly compose_prints "inside the container; for a file on the host, use: $(commands_of $compose_guide 'Back up')" \
    'scrimp backup /tmp/x.zip'
  quietly compose_prints "'docker compose stop lb'" 'scrimp restore - <scrimp.zip'
  quietly type_on server 'docker compose rm --stop --force lb; docker volume rm scrimp_data'
  # A backup that fails must leave the previous one for the restore.
  quietly compose_prints 'is not running' "$(commands_of $compose_guide 'Back up')"
  follow_compose Restore
  await "the certificate and the password from the backup" site_answers "$before" "${certificate[@]}"
  say "a backup restores a lost volume"
}

# answers_dns OPTION: whether the server is the name server of the wildcard's challenges.
answers_dns() {
  [[ -n $(in_network internet dig +short +tries=1 +time=1 "$1" "@$public" SOA _acme-challenge.example.org | grep -v '^;') ]]
}

check_compose_wildcard_port() {
  ! answers_dns +notcp || fail "port 53 is published without a wildcard"
  quietly type_on server "cp .env env.saved; cp compose.override.yaml override.saved
    echo 'SCRIMP_ACME_DELEGATED_WILDCARDS=*.example.org' >>.env
    echo '    ports: [\"$public:53:53\", \"$public:53:53/udp\"]' >>compose.override.yaml
    docker compose up -d"
  await "the name server over UDP" answers_dns +notcp
  await "the name server over TCP" answers_dns +tcp
  quietly type_on server 'mv env.saved .env; mv override.saved compose.override.yaml; docker compose up -d; scrimp status || true'
  say "port 53 is published only for a wildcard, and then answers"
}

# measure_outage COMMAND...: the command replaces the container while a WebSocket is open.
measure_outage() {
  local last first ended process watcher
  rm -f "$work/outage.started"
  in_background in_network internet timeout "$patience" python3 "$checks/compose.py" outage "$public" echo.example.com \
    "$work/outage.started" >"$work/outage"
  await "the WebSocket" test -e "$work/outage.started"
  process=$(inspect_on_server scrimp-lb-1 .State.Pid)
  on server sh -c "timeout $patience tail --pid=$process --sleep-interval=0.02 --follow /dev/null; date +%s%N" >"$work/ended" &
  watcher=$!
  "$@"
  wait $watcher
  await_background
  read -r last first <"$work/outage"
  # The time that Docker then takes to remove the container depends on the machine, and on the number of networks.
  read -r ended <"$work/ended"
  say "$*: no answer for $(((first - last) / 1000000)) ms, of which the old process took $(((ended - last) / 1000000)) ms to end"
  ((ended - last < 1000000000)) || fail "the old process ran for more than a second after its last answer"
}

replace_during_request() {
  ask_site echo.example.com --request-target /slow >"$work/slow" &
  quietly type_on server 'docker compose up -d --force-recreate'
  wait $!
  same "the request in flight" '203.0.113.1 200' "$(cat "$work/slow")"
}

check_compose_upgrade() {
  measure_outage follow_compose Upgrade
  measure_outage replace_during_request
}

# 'home' stands for a server that must not build. It cannot, because it has neither the sources nor the base image.
check_compose_ready_images() {
  local image=127.0.0.1:5000/owner/repository registry
  install -D -m 644 -t "$work/home/root$compose_directory" "$docker/compose.yaml"
  on home chown -R admin $compose_directory
  quietly type_on server "cd ~/scrimp-lb; $(commands_of $compose_guide 'Build on' | sed "s|/amd64|/$(dpkg --print-architecture)|")"
  quietly on home docker load <"$work/server/root/home/admin/sent"
  quietly type_on home 'docker network create web; docker compose up -d; docker compose exec lb scrimp status; docker compose down --volumes'

  printf 'version: 0.1\nstorage: {filesystem: {rootdirectory: %s}}\nhttp: {addr: "127.0.0.1:5000"}\n' "$work/registry" >"$work/registry.yaml"
  nsenter --net=/run/netns/home docker-registry serve "$work/registry.yaml" &>/dev/null &
  registry=$!
  quietly on home docker tag scrimp-lb "$image"
  await "the push of the image" on home docker push "$image"
  quietly on home docker rmi scrimp-lb "$image"
  quietly type_on home "$(commands_of $compose_guide 'Use the image' | sed "s|=.*/REPOSITORY|=$image|")
    docker compose exec lb scrimp status; docker compose down --volumes"
  kill $registry
  rm -r "$work/home/root/home/admin/scrimp-lb"
  say "Compose starts a loaded image, and pulls the image of a release, without building"
}

check_compose_second_machine() {
  follow_compose 'Add a second machine'
  quietly on home docker load <"$work/server/root/home/admin/sent"
  yaml_of Join | sed "s/scrimp-invite-…/$(invitation_from server | sed -n 1p)/" \
    | install -D -m 644 /dev/stdin "$work/home/root/home/admin/scrimp/compose.yaml"
  follow_compose Join home
  await "the container behind NAT" site_answers 'Hello 200' photos.example.com
  quietly type_on home 'cd scrimp; docker compose up -d --force-recreate'
  await "the container after the backend was re-created" site_answers 'Hello 200' photos.example.com
  same "the backend's admin API, asked by a container" 000 "$(admin_status 172.17.0.1:9495 in_container home photos)"
  same "the machines" "home server" "$(type_on server 'scrimp members' | awk 'NR > 1 { print $1 }' | sort | xargs)"

  quietly type_on home 'cd scrimp; docker compose down'
  quietly type_on home "$(type_on server 'scrimp invite other' | grep '^docker run')"
  await "the container after the printed command" site_answers 'Hello 200' photos.example.com
  say "a machine behind NAT joins with Compose or with the printed command, and keeps its name"
}

# The microseconds of CPU time that the engine and the containers have used. The load balancer's own process is left out,
# because it is still compiling its code.
engine_time() {
  # shellcheck disable=SC2016
  on server awk '/^usage_usec/ { all = $2 } /[(](java|scrimp)[)]/ { printf "%.0f", all - ($14 + $15) * 10000 }' \
    /sys/fs/cgroup/system.slice/cpu.stat "/proc/$(inspect_on_server scrimp-lb-1 .State.Pid)/stat"
}

# exec_cost COMMAND...: the microseconds of CPU time that it takes to run the command in the load balancer's container.
exec_cost() {
  local rounds=20 round before
  before=$(engine_time)
  for ((round = 0; round < rounds; round++)); do
    quietly on server docker exec scrimp-lb-1 "$@"
  done
  echo $((($(engine_time) - before) / rounds))
}

check_health_check_cost() {
  local cost empty interval
  empty=$(exec_cost true)
  cost=$(exec_cost scrimp healthcheck)
  interval=$(($(inspect_on_server scrimp-lb 'json .Config.Healthcheck.Interval') / 1000))
  say "a health check takes $((cost / 1000)) ms of CPU time every $((interval / 1000000)) s; an empty command takes $((empty / 1000)) ms"
  ((cost * 1000 < interval)) || fail "the health check takes more than 0.1 % of a core"
}

check_compose_survival() {
  same "restarts of the load balancer" 0 "$(inspect_on_server scrimp-lb-1 .RestartCount)"
  say "its peak memory: $(on server grep VmHWM "/proc/$(inspect_on_server scrimp-lb-1 .State.Pid)/status" | xargs)"
}
