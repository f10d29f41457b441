# shellcheck shell=bash
# The end of the part 'compose': a new user starts as README.md says, and then works in Chromium. The terminal serves only
# to log in and to paste what the console prints. A visitor on the internet checks the result of each task.

# The part 'console' does only what the tasks need from the earlier checks.
check_console() {
  build_image_from_jar
  follow_compose IPv6
  check_console_tasks
  shut_down home
  shut_down server
  ip -n internet link delete server
}

build_image_from_jar() {
  local jar=$top/app/target/scrimp-proxy.jar
  [[ -f $jar ]] || missing "there is no $jar; run: mvn -Pjar-only package"
  make_compose_machines
  [[ -z $confined ]] || echo -1 >/run/memory-group/memory.limit_in_bytes
  prepare_compose_build
  cp "$jar" "$work/server/root/home/admin/scrimp-lb/"
  quietly type_on server 'docker compose build --build-arg JAR=scrimp-proxy.jar; docker save scrimp-lb >~/sent'
  kill "$sampler"
  quietly on home docker load <"$work/server/root/home/admin/sent"
  say "the image is ready"
}

check_console_tasks() {
  local session driver
  reset_compose_machines
  quietly type_on server "cd ~/scrimp-lb
    $(perl -0777 -ne 'print $1 if /^### With Docker Compose.*?^```sh\n(.*?)^```/ms' "$top/README.md")"
  start_user_containers
  # The server's network stands in for the SSH tunnel.
  nsenter --net=/run/netns/server chromedriver --port=9515 &>/dev/null &
  driver=$!
  await "ChromeDriver" in_network server bash -c ': </dev/tcp/127.0.0.1/9515'
  session=$(in_network server python3 "$checks/browser.py" start)
  await "the addresses of the server" addresses_have_settled server
  browse visit "$(grep -o 'http://127.0.0.1:9494/#/login/.*' "$work/server/output")"
  check_adding_site
  check_uploading_certificate
  check_self_signed_target
  check_copying_password
  check_taking_offline
  check_undoing
  check_adding_machine
  check_moving_site
  check_upgrading_machine
  check_machine_with_compose
  browse close
  kill $driver
}

# Leaves the images, Docker's settings and the settings for Pebble.
reset_compose_machines() {
  local name
  for name in home server; do
    quietly on $name sh -ec 'docker ps -aq | xargs -r docker rm --force; docker volume prune --all --force; docker network prune --force'
  done
  rm -f "$work/server/root$compose_directory"/{.env,config/apps.d/*.yaml}
}

# The user's applications, none of which is served yet.
start_user_containers() {
  quietly on server docker run --detach --name cloud --network web nginx
  quietly on server docker run --detach --name stray nginx
  quietly on home docker run --detach --name photos --label scrimp.domains=photos.example.com nginx
  quietly on home docker run --detach --name nextcloud nginx
  on home docker exec nextcloud /busybox sh -c 'printf Home >/www/index.html'
}

browser() { in_network server timeout "$patience" python3 "$checks/browser.py" "$session" "$@"; }

# browse ACTION ARGUMENT...: waits until the action is possible.
browse() { await "the browser: $*" browser "$@"; }

# shows SELECTOR TEXT
shows() { [[ $(browser read "$1" | tee -a /dev/stderr) == *"$2"* ]]; }

# choose_in_row DOMAIN ENTRY_OF_MENU
choose_in_row() {
  browse click 'nav [href="#/"]'
  browse press "Actions for $1"
  browse press "$2"
}

# make_self_signed DOMAIN: writes $work/DOMAIN.crt and $work/DOMAIN.key.
make_self_signed() {
  quietly openssl req -x509 -newkey rsa:2048 -nodes -days 365 -subj "/CN=$1" -addext "subjectAltName=DNS:$1" \
    -keyout "$work/$1.key" -out "$work/$1.crt"
}

# despite_stranger DOMAIN COMMAND...: runs the command while somebody without a password asks for the site all the time.
# Fails if the site has ever let the stranger in.
despite_stranger() {
  local stranger answers=$work/stranger
  rm -f "$answers" "$answers.stop"
  # The stranger does not care whose certificate it is.
  until [[ -e $answers.stop ]]; do
    ask_site "$1" --insecure --output /dev/null --write-out '%{http_code}\n' || true
  done >"$answers" &
  stranger=$!
  await "the first answer to the stranger" test -s "$answers"
  "${@:2}"
  touch "$answers.stop"
  wait $stranger
  ! grep -q '^2' "$answers" || fail "a stranger got into $1 during: ${*:2}"
  say "the answers to a stranger: $(sort "$answers" | uniq -c | awk '{ print $1 " times " $2 }' | paste -sd,)"
}

check_adding_site() {
  browse press 'Add your first application'
  browse fill '[name=domains]' cloud.example.com
  browse click '[name=place][value=container]'
  browse click '[name=container] [value=stray]'
  await "the name of the missing network" shows .caution 'needs the network web'
  browse click '[label=Running] [value=cloud]'
  browse click '[name=login][value=password]'
  browse fill '[name=user-name]' anna
  browse fill '[name=user-password]' secret
  browse press 'Add application'
  await "the new site" site_answers 'Hello 200' cloud.example.com --user anna:secret
  quietly site_answers 401 cloud.example.com
  say "in the console, a container gets a domain, a certificate and a password"
}

check_uploading_certificate() {
  make_self_signed cloud.example.com
  browse press Certificates
  browse press 'Upload a certificate'
  browse fill '[name=certificate]' "$work/cloud.example.com.crt"
  browse fill '[name=key]' "$work/cloud.example.com.key"
  await "the names of the certificate" shows .findings cloud.example.com
  browse press Upload
  await "the uploaded certificate" site_answers 401 cloud.example.com --cacert "$work/cloud.example.com.crt"
  say "an uploaded certificate replaces the automatic one"
}

check_self_signed_target() {
  make_self_signed nas.lan
  in_network internet python3 "$checks/compose.py" serve 203.0.113.1 5001 "$work"/nas.lan.{crt,key} 2>/dev/null &
  browse click 'nav [href="#/"]'
  browse press 'Add application'
  browse fill '[name=domains]' nas.example.com
  browse click '[name=place][value=address]'
  browse fill '[name=target]' https://203.0.113.1:5001
  browse click '[name=selfSigned]'
  browse press 'Add application'
  await "the self-signed target" site_answers '203.0.113.1 200' nas.example.com
  via="[$public6]" quietly site_answers '2001:db8::1 200' nas.example.com
  say "a self-signed target is served, and sees the addresses of IPv4 and IPv6 clients"
}

check_copying_password() {
  choose_in_row nas.example.com Edit
  browse press 'Copy from'
  browse click '[name=source] [value=cloud]'
  browse press Copy
  browse press Save
  await "the copied password" site_answers 401 nas.example.com
  quietly site_answers '203.0.113.1 200' nas.example.com --user anna:secret
  await "the page of the site" shows '#settings' 'Self-signed certificate'
  say "a second site gets the password of the first"
}

check_taking_offline() {
  choose_in_row nas.example.com 'Take offline'
  await "the question" shows dialog 'Take nas.example.com offline?'
  browse press 'Take offline'
  await "the site that is offline" site_answers 503 nas.example.com --user anna:secret
  choose_in_row nas.example.com 'Put online'
  await "the question" shows dialog 'back online?'
  browse press 'Put online'
  await "the site that is online again" site_answers '203.0.113.1 200' nas.example.com --user anna:secret
  say "a site is taken offline, and put online again"
}

check_undoing() {
  local cloud=(cloud.example.com --cacert "$work/cloud.example.com.crt")
  choose_in_row cloud.example.com Edit
  browse click '[name=login][value=none]'
  browse press Save
  await "the site without a password" site_answers 'Hello 200' "${cloud[@]}"
  undo_from_events 'changed in the console: password removed'
  quietly site_answers 401 "${cloud[@]}"
  despite_stranger cloud.example.com remove_cloud_and_undo
  quietly site_answers 'Hello 200' "${cloud[@]}" --user anna:secret
  say "the removal of a password is undone, and so is the removal of a site"
}

remove_cloud_and_undo() {
  choose_in_row cloud.example.com Remove
  await "the question" shows dialog 'Remove cloud.example.com?'
  browse press 'Remove cloud.example.com'
  await "the removal" shows '#notice' 'cloud.example.com was removed'
  await "the closed site" site_answers 503 cloud.example.com --user anna:secret --insecure
  undo_from_events 'removed in the console'
}

# undo_from_events TEXT: undoes the change to cloud.example.com whose event has this text.
undo_from_events() {
  browse click 'nav [href="#/events"]'
  browse press "Undo: cloud.example.com $1"
  await "the question" shows dialog 'Undo this change?'
  browse press Undo
  await "the undo" shows '#notice' 'The change was undone'
}

check_adding_machine() {
  browse press Machines
  browse press 'Add a machine'
  # The CA has reached this domain. The other one has an uploaded certificate, as a site behind Cloudflare might.
  await "the proposed domain" shows '[name=hosts]' nas.example.com
  browse press 'Show the command'
  await "the invitation" shows '#add-machine' 'must be able to reach nas.example.com:9999.'
  quietly type_on home "$(browser read '#docker-command')"
  await "the new machine" shows '#add-machine' 'home has joined'
  await "the container of the new machine" site_answers 'Hello 200' photos.example.com
  say "a machine behind NAT joins through the domain that the console proposes"
}

check_moving_site() {
  despite_stranger cloud.example.com move_cloud_to_home
  say "a site moves to the second machine with the printed command, and keeps its password"
}

move_cloud_to_home() {
  choose_in_row cloud.example.com Edit
  browse click '[name=machine] [value=home]'
  browse clear '[name=container]'
  browse fill '[name=container]' nextcloud
  browse press 'Move to home'
  await "the command" shows '#command' 'scrimp add'
  quietly type_on home "$(browser read '#command')"
  await "the end of the move" shows '#paste' 'has moved to home'
  quietly on server docker rm --force cloud
  await "the old password on the new machine" \
    site_answers 'Home 200' cloud.example.com --user anna:secret --cacert "$work/cloud.example.com.crt"
}

check_upgrading_machine() {
  follow_compose 'Keep the second machine' home
  await "the site after the upgrade" \
    site_answers 'Home 200' cloud.example.com --user anna:secret --cacert "$work/cloud.example.com.crt"
  say "the second machine stays joined when its container is replaced as the guide says"
}

# The backend now runs with Compose, under names that the guide does not use.
check_machine_with_compose() {
  quietly on home docker rm --force scrimp
  install -D -m 644 /dev/stdin "$work/home/root/home/admin/edge/compose.yaml" <<'END'
services:
  proxy:
    image: scrimp-lb
    command: backend --docker
    network_mode: host
    volumes: ["scrimp:/data", "/var/run/docker.sock:/var/run/docker.sock"]
    user: root
volumes:
  scrimp: {external: true}
END
  quietly type_on home 'docker compose --project-directory ~/edge up -d'
  await "the backend of Compose" site_answers 'Hello 200' photos.example.com
  despite_stranger nas.example.com move_nas_to_home
  add_site_by_labels
  say "the printed command also fits a machine with Compose, and so do the printed labels"
}

move_nas_to_home() {
  choose_in_row nas.example.com Edit
  browse click '[name=machine] [value=home]'
  browse press 'Move to home'
  await "the command" shows '#command' "docker exec $(on home docker ps --quiet --filter name=edge-proxy) scrimp add"
  quietly type_on home "$(browser read '#command')"
  await "the end of the move" shows '#paste' 'has moved to home'
  quietly site_answers '203.0.113.1 200' nas.example.com --user anna:secret
}

add_site_by_labels() {
  browse click 'nav [href="#/"]'
  browse press 'Add application'
  browse fill '[name=domains]' notes.example.com
  browse click '[name=machine] [value=home]'
  browse click '[name=place][value=container]'
  browse fill '[name=container]' notes
  browse fill '[name=target]' 80
  browse press 'Save and show the command'
  await "the labels" shows '#labels' notes.example.com
  { printf 'services:\n  notes:\n    image: nginx\n'; browser read '#labels' | sed 's/^/    /'; } \
    | install -D -m 644 /dev/stdin "$work/home/root/home/admin/notes/compose.yaml"
  quietly type_on home 'docker compose --project-directory ~/notes up -d'
  await "the labelled container" site_answers 'Hello 200' notes.example.com
}
