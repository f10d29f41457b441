# shellcheck shell=bash
# A part of 'compose': deploys of containers with real Docker and Compose, under steady POSTs. On 'server', Scrimp LB runs
# from our Compose file. On 'home', a backend runs in a container too.

# The part 'deploys' does only what these checks need from the earlier ones.
check_deploys() {
  build_image_from_jar
  quietly type_on server "cd ~/scrimp-lb; $(commands_of $compose_guide Start)"
  quietly type_on server "scrimp invite home --host $public"
  yaml_of Join | sed "s/scrimp-invite-…/$(invitation_from server | sed -n 1p)/" \
    | install -D -m 644 /dev/stdin "$work/home/root/home/admin/scrimp/compose.yaml"
  follow_compose Join home
  check_container_deploys
  shut_down home
  shut_down server
  ip -n internet link delete server
}

check_container_deploys() {
  make_shop_images server
  make_shop_images home
  check_new_dependency
  check_compose_deploys
  check_compose_canary
  check_compose_deploys_in_place
  check_deploy_with_fixed_name
  check_run_deploys
  check_run_deploys_in_place
}

# Each answer takes 0.1 s, and the program dies at a stop. So a container that is stopped too early loses requests.
make_shop_images() {
  local version answer command
  for version in 1 2 3 error crash linked; do
    answer="printf 'Content-Type: text/plain\r\n\r\nHello $version'"
    command='exec /busybox httpd -f -h /www'
    [[ $version != error ]] || answer="echo 'no such table' >&2; printf 'HTTP/1.0 500 Error\r\n\r\n'"
    [[ $version != linked ]] || answer="/busybox wget -q -T 5 -O /dev/null http://db/ || exit; $answer"
    [[ $version != crash ]] || command='echo cannot open the database; exit 3'
    mkdir -p "$work/shop/www/cgi-bin"
    cp "$work/$1/root/bin/busybox" "$work/shop/"
    printf '#!/busybox sh\n/busybox head -c "${CONTENT_LENGTH:-0}" >/dev/null\n/busybox sleep 0.1\n%s\n' "$answer" \
      | install /dev/stdin "$work/shop/www/cgi-bin/index.cgi"
    tar -C "$work/shop" -c . | quietly on "$1" docker import --change 'EXPOSE 80' --change 'STOPSIGNAL KILL' \
      --change "CMD [\"/busybox\", \"sh\", \"-c\", \"$command\"]" - "example/shop:$version"
  done
}

# start_posts HOST
start_posts() {
  await "the site $1" site_answers 200 "$1"
  start_load internet "https://$1/" --post --address "$public"
}

# deploy_on MACHINE CODE TEXT COMMANDS: the commands must exit with this code, and print this text.
deploy_on() {
  local code=0 output
  output=$(type_on "$1" "$4") || code=$?
  [[ $code == "$2" && $output == *"$3"* ]] || fail "$4: expected the code $2 and '$3', found $code and: $output"
}

# serves_only HOST VERSION
serves_only() {
  for _ in {1..10}; do
    same "the answer of $1" "Hello $2 200" "$(ask_site "$1")"
  done
}

# ci_step TAG: the step of the guide, without SSH.
ci_step() {
  perl -0777 -ne 'print $1 if /^## Deploy from CI.*?ssh \S+ "(.*?)"/ms' "$docs/how-to/deploy.md" | sed "s/\$GITHUB_SHA/$1/; s/ --pull always//"
}

# The image 'linked' fails unless the service db answers.
check_new_dependency() {
  local deploy='scrimp deploy forum -- docker compose up -d'
  install -D -m 644 /dev/stdin "$work/server/root/home/admin/forum/compose.yaml" <<'END'
services:
  forum:
    image: example/shop:linked
    networks: [default, web]
    depends_on: [db]
    labels: {scrimp.name: forum, scrimp.domains: forum.example.com}
  db:
    image: example/shop:${DB}
networks:
  web: {external: true}
END
  quietly type_on server 'cd ~/forum; DB=1 docker compose up -d'
  start_posts forum.example.com
  deploy_on server 0 'is served by' "cd ~/forum; DB=2 $deploy"
  same "the image of the dependency" example/shop:2 "$(inspect_on_server forum-db-1 .Config.Image)"
  deploy_on server 0 'is served by' "cd ~/forum; DB=2 $deploy"
  ! grep holding "$work/server/output" || fail "requests have waited for a dependency that had not changed"
  end_load "Compose: a dependency gets a new image"
  quietly type_on server 'cd ~/forum; DB=2 docker compose down'
}

check_compose_deploys() {
  local worker
  install -D -m 644 /dev/stdin "$work/server/root/home/admin/shop/compose.yaml" <<'END'
services:
  shop:
    image: example/shop:${TAG}
    restart: always
    networks: [default, web]
    depends_on: {migrate: {condition: service_completed_successfully}}
    labels: {scrimp.name: shop, scrimp.domains: shop.example.com}
  worker:
    image: example/shop:${TAG}
  migrate:
    image: example/shop:1
    command: [/busybox, "true"]
    depends_on: {db: {condition: service_healthy}}
  db:
    image: example/shop:1
    healthcheck: {test: [CMD, /busybox, "true"], interval: 1s}
networks:
  web: {external: true}
END
  quietly type_on server 'cd ~/shop; TAG=1 docker compose up -d'
  start_posts shop.example.com

  deploy_on server 0 'kept for' "cd; $(ci_step 2)"
  serves_only shop.example.com 2
  same "the image of the other service" example/shop:2 "$(inspect_on_server shop-worker-1 .Config.Image)"

  worker=$(inspect_on_server shop-worker-1 .Id)
  deploy_on server 1 'no such table' 'cd ~/shop; TAG=error scrimp deploy shop --timeout 5s -- docker compose up -d'
  deploy_on server 1 'cannot open the database' "cd; $(ci_step crash)"
  deploy_on server 1 'the command has failed' 'cd ~/shop; TAG=missing scrimp deploy shop -- docker compose up -d --pull never'
  serves_only shop.example.com 2
  same "the other service after the failed deploys" "$worker" "$(inspect_on_server shop-worker-1 .Id)"
  deploy_on server 0 'is served by shop-shop-1' 'scrimp deploy shop --rollback'
  serves_only shop.example.com 1

  deploy_on server 0 'kept for' "cd; $(ci_step 3)"
  end_load "Compose: two good images, a rollback, and images that answer 500, crash and are missing"

  quietly type_on server 'cd ~/shop; TAG=3 docker compose restart shop'
  await "the stop of the previous container" prints '' on server docker ps --quiet --filter name=scrimp-previous
  quietly type_on server 'cd ~/shop; TAG=3 docker compose up -d'
  serves_only shop.example.com 3
}

check_compose_canary() {
  local deploy='scrimp deploy shop --canary 100% -- docker compose up -d shop'
  start_posts shop.example.com
  deploy_on server 0 '100 % of the clients' "cd ~/shop; TAG=1 $deploy"
  serves_only shop.example.com 1
  deploy_on server 0 'is served by' 'scrimp deploy shop --rollback'
  serves_only shop.example.com 3
  deploy_on server 0 '100 % of the clients' "cd ~/shop; TAG=2 $deploy"
  deploy_on server 0 '1 % of the clients' 'scrimp deploy shop --canary 1%'
  deploy_on server 0 'kept for' 'scrimp deploy shop --promote'
  serves_only shop.example.com 2
  end_load "Compose: one canary is rolled back, and one is promoted"
}

check_compose_deploys_in_place() {
  sed -i 's|^    restart: always|&\n    ports: ["8081:80"]\n    volumes: ["./data:/data"]|' "$work/server/root/home/admin/shop/compose.yaml"
  quietly type_on server 'cd ~/shop; TAG=2 docker compose up -d'
  start_posts shop.example.com
  deploy_on server 1 'stays with' 'cd ~/shop; TAG=error scrimp deploy shop --timeout 5s -- docker compose up -d'
  deploy_on server 0 'publishes port 8081. Restarting in place' "cd; $(ci_step 1)"
  serves_only shop.example.com 1
  end_load "Compose with a published port and a volume: an image that answers 500, and a good one"
}

check_deploy_with_fixed_name() {
  sed -i 's/^    restart: always/    container_name: shop/' "$work/server/root/home/admin/shop/compose.yaml"
  start_posts shop.example.com
  deploy_on server 0 'remove its container_name. Restarting in place' "cd; $(ci_step 3)"
  serves_only shop.example.com 3
  end_load "Compose: a service with a fixed name restarts in place"
  quietly type_on server 'cd ~/shop; TAG=3 docker compose down'
}

check_run_deploys() {
  local run='docker run -d --name store --restart always --label scrimp.domains=store.example.com example/shop'
  quietly type_on home "$run:1"
  start_posts store.example.com
  deploy_on home 0 'is served by store now' "scrimp deploy store -- $run:2"
  serves_only store.example.com 2
  deploy_on home 1 'no such table' "scrimp deploy store --timeout 5s -- $run:error"
  deploy_on home 1 'cannot open the database' "scrimp deploy store -- $run:crash"
  serves_only store.example.com 2
  deploy_on home 0 'is served by store now' 'scrimp deploy store --rollback'
  serves_only store.example.com 1
  end_load "docker run on a backend: a good image, a rollback, and images that answer 500 and crash"
  same "the containers that are left" store "$(on home docker ps --all --filter name=store --format '{{.Names}}')"
  quietly on home docker rm --force store
}

check_run_deploys_in_place() {
  local run='docker run -d --name till -p 8080:80 --label scrimp.domains=till.example.com example/shop'
  quietly type_on home "$run:1"
  start_posts till.example.com
  deploy_on home 0 'publishes port 8080. Restarting in place' "scrimp deploy till -- $run:2"
  deploy_on home 1 'stays with till' "scrimp deploy till --timeout 5s -- $run:error"
  serves_only till.example.com 2
  deploy_on home 0 'holding new requests' 'scrimp deploy till --rollback'
  serves_only till.example.com 1
  end_load "docker run with a published port: a good image, one that answers 500, and a rollback"
  quietly on home docker rm --force till
}
