# shellcheck shell=bash
# Moves a Compose project from the real Traefik to Scrimp LB, and compares their answers. It uses the machine of
# docker.sh.

traefik_tools=${SCRIMP_TEST_TOOLS:-$HOME/.cache/scrimp-test-tools}/traefik-3.7.1/bin

docker_compose() { quietly on mover /srv/move/docker-compose --file /srv/move/traefik.yaml "$@"; }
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

check_traefik() {
  local project=$work/mover/root/srv/move output
  [[ -x $traefik_tools/docker-compose ]] || missing "Traefik and Compose are missing; run: .ci/install full"
  make_docker_machine mover
  install -D -t "$project" "$traefik_tools"/{traefik,docker-compose} "$checks"/traefik.{py,yaml}
  install -t "$project" "$traefik_tools/../../oauth2-proxy-7.15.1/bin/oauth2-proxy"
  echo "ben:{SHA}$(printf other | openssl sha1 -binary | base64)" >"$project/htpasswd"
  echo 'http: {middlewares: {retry: {retry: {attempts: 2}}}}' >"$project/file.yaml"
  docker_compose up --detach
  await "Traefik's routes" ask_proxy ready
  ask_proxy record >"$work/traefik.answers"
  docker_compose stop traefik
  say "Traefik has answered"

  quietly openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=example.com -addext 'subjectAltName=DNS:*.example.com' \
    -keyout "$project/key.pem" -out "$project/chain.pem"
  chmod 644 "$project/key.pem"
  printf 'SCRIMP_%s\n' TLS_CHAIN_LOCATION=/srv/move/chain.pem TLS_KEY_LOCATION=/srv/move/key.pem \
    DOCKER_ENTRYPOINTS=web,websecure 'DOCKER_DEFAULT_DOMAIN={name}.example.com' >"$work/mover/root/etc/scrimplb/environment.lb"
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
