# shellcheck shell=bash
# Moves a Compose project from the real Traefik to Scrimp LB, and compares their answers. It uses the machine of
# docker.sh.

traefik_tools=${SCRIMP_TEST_TOOLS:-$HOME/.cache/scrimp-test-tools}/traefik-3.7.1/bin

# docker_compose MACHINE ARGUMENT...
docker_compose() { quietly on "$1" /srv/move/docker-compose --file /srv/move/traefik.yaml "${@:2}"; }
ask_proxy() { in_network internet python3 "$checks/traefik.py" "$1" "$public"; }

# Writes the configuration that the hints of 'scrimp status' propose. Only the operator knows what retry@file is.
paste_hints() {
  local status entries logins
  status=$(on mover scrimp status 2>&1 || true)
  entries=$(grep -oP '/etc/scrimplb/scrimp.json, [^:]*: "docker": \{"middlewares": \{\K"\w+": \[.*?\](?=\}\} [A-Z])' <<<"$status" | sort -u | paste -sd,) || fail "$status"
  logins=$(grep -oP '"logins": \[\K\{.*?\}(?=\] [A-Z])' <<<"$status" | sort -u | paste -sd,) || fail "$status"
  say "the hints propose $entries and $logins"
  printf '{"docker": {"labels": "traefik", "middlewares": {%s, "retry@file": []}}, "logins": [%s]}\n' \
    "$entries" "$logins" >"$work/mover/root/etc/scrimplb/scrimp.json"
  quietly on mover systemctl restart scrimplb
}

# make_traefik_machine NAME COMPOSE_FILE: the load balancer has a certificate for all sites, and is not started yet.
make_traefik_machine() {
  local project=$work/$1/root/srv/move
  make_docker_machine "$1"
  install -D -t "$project" "$traefik_tools"/{traefik,docker-compose} "$checks/traefik.py"
  install "$checks/$2" "$project/traefik.yaml"
  quietly openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=example.com -addext 'subjectAltName=DNS:*.example.com' \
    -keyout "$project/key.pem" -out "$project/chain.pem"
  chmod 644 "$project/key.pem"
  printf 'SCRIMP_%s\n' TLS_CHAIN_LOCATION=/srv/move/chain.pem TLS_KEY_LOCATION=/srv/move/key.pem \
    >"$work/$1/root/etc/scrimplb/environment.lb"
}

check_traefik() {
  [[ -x $traefik_tools/docker-compose ]] || missing "Traefik and Compose are missing; run: .ci/install full"
  check_private_sites
  # It needs oauth2-proxy, which is installed only on x86-64.
  [[ $(uname -m) != x86_64 ]] || check_traefik_answers
}

check_traefik_answers() {
  local project=$work/mover/root/srv/move output
  make_traefik_machine mover traefik.yaml
  install -t "$project" "$traefik_tools/../../oauth2-proxy-7.15.1/bin/oauth2-proxy"
  echo "ben:{SHA}$(printf other | openssl sha1 -binary | base64)" >"$project/htpasswd"
  echo 'http: {middlewares: {retry: {retry: {attempts: 2}}}}' >"$project/file.yaml"
  docker_compose mover up --detach
  await "Traefik's routes" ask_proxy ready
  ask_proxy record >"$work/traefik.answers"
  docker_compose mover stop traefik
  say "Traefik has answered"

  printf 'SCRIMP_%s\n' DOCKER_ENTRYPOINTS=web,websecure 'DOCKER_DEFAULT_DOMAIN={name}.example.com' \
    >>"$work/mover/root/etc/scrimplb/environment.lb"
  output=$(as_admin mover sudo scrimp lb --docker traefik 2>&1) || fail "$output"
  has "the list of routes" "move/plain: move-plain.example.com/ (open to everybody)" "$output"
  has "the question without a terminal" "nothing was published" "$output"
  paste_hints
  quietly ask_proxy closed
  quietly as_admin mover sudo scrimp confirm --yes
  await "the confirmed routes" ask_proxy ready
  quietly on mover systemctl reload scrimplb
  await "the routes after a reload" ask_proxy ready
  ask_proxy record >"$work/scrimp.answers"
  diff -U 2 -F '^>' "$work"/{traefik,scrimp}.answers || fail "Traefik and Scrimp LB answer differently"
  say "after the confirmation, $(grep -c '^>' "$work/scrimp.answers") requests get the same answers as from Traefik"
  shut_down mover
  ip -n internet link delete mover
}

# reach NETWORK ADDRESS...
reach() { in_network "$1" python3 "$checks/traefik.py" reach "${@:2}"; }

# await_sites WHAT SITES NETWORK ADDRESS...: waits until exactly these sites are served, and the others are refused.
await_sites() {
  await "$1" reach "${@:3}"
  await "$1" prints "$2" reach "${@:3}"
  say "$1: $(reach "${@:3}" 2>&1 >/dev/null | paste -sd,)"
}

# Adds the setting that a hint of 'scrimp status' proposes for a key of the section 'docker'. Only the operator
# knows that homesec is for the LAN, and that no entry point has middlewares.
paste_docker_hint() {
  local status
  status=$(on splitter scrimp status 2>&1 || true)
  python3 -c '
import json, sys
path, key, status = sys.argv[1:]
status = status.replace("\"homesec\":\"CHOICE\"", "\"homesec\":[{\"allow\": [\"192.168.1.0/24\"]}]")
status = status.replace("\"CHOICE\"", "[]")
config = json.load(open(path))
config["docker"].update(json.JSONDecoder().raw_decode(status[status.index("{\"" + key):])[0])
json.dump(config, open(path, "w"))' "$work/splitter/root/etc/scrimplb/scrimp.json" "$1" "$status" || fail "$status"
}

check_private_sites() {
  local config=$work/splitter/root/etc/scrimplb/scrimp.json lan=192.168.1.1 output
  local public_sites='labelled both anywhere ' all_sites='labelled unlabelled home both unlabelled-both anywhere '
  make_traefik_machine splitter traefik-private.yaml
  make_network home
  connect splitter lan $lan/24 home eth0
  ip -n home address add 192.168.1.2/24 dev eth0
  docker_compose splitter up --detach
  await_sites "Traefik's answers to the LAN" "$all_sites" home $lan $lan:8443
  await_sites "Traefik's answers to the internet" "$public_sites" internet "$public"
  docker_compose splitter stop traefik-public traefik-private

  output=$(as_admin splitter sudo scrimp lb --docker traefik 2>&1) || fail "$output"
  has "the warning" "only some containers have the label traefik.external=true" "$output"
  ! output=$(as_admin splitter sudo scrimp confirm --yes 2>&1) || fail "the private containers were published: $output"
  echo '{"docker": {"labels": "traefik"}}' >"$config"
  paste_docker_hint constraint
  paste_docker_hint entrypoints
  say "the hints propose $(cat "$config")"
  quietly on splitter systemctl restart scrimplb
  quietly as_admin splitter sudo scrimp confirm --yes
  await_sites "our answers to the LAN" "$all_sites" home $lan
  await_sites "our answers to the internet" "$public_sites" internet "$public"
  shut_down splitter
  ip -n internet link delete splitter
}
