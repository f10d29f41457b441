# shellcheck shell=bash
# Builds the Dockerfile with buildah, on Debian from debootstrap, and runs the compose files with Podman.

docker=$top/app/dist/docker

# Podman and buildah keep everything in $work.
configure_containers() {
  export CONTAINERS_STORAGE_CONF=$work/storage.conf CONTAINERS_CONF=$work/containers.conf
  # Podman would ask systemd for timers. We run the health checks ourselves.
  export DISABLE_HC_SYSTEMD=true
  cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "overlay"
graphroot = "$work/images"
runroot = "/run/images"
END
  cat >"$CONTAINERS_CONF" <<END
[containers]
cgroups = "disabled"
log_driver = "k8s-file"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "$work/networks"
END
}

build_images() {
  configure_containers
  local container
  container=$(buildah from --quiet scratch)
  quietly buildah add "$container" "$roots/base" /
  quietly buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
  quietly buildah commit --rm "$container" localhost/debian

  # The libraries that Maven has on this machine. The build cannot change them.
  local options=()
  [[ ! -d ~/.m2/repository ]] || options=(--volume ~/.m2/repository:/root/.m2/repository:O)
  options+=(--isolation chroot --format docker --layers --build-arg BASE_IMAGE=localhost/debian --file "$docker/Dockerfile")
  # From the sources, as the compose files do.
  quietly buildah build "${options[@]}" --tag scrimp-lb-hello --target hello "$top"
  # From the jar, as a release does.
  IMAGE_BUILDER=buildah BASE_IMAGE=localhost/debian BUILDAH_ISOLATION=chroot BUILDAH_LAYERS=true \
    quietly "$top/app/dist/build-image" "$release/scrimp-proxy.jar" "$work/image.tar"
  # buildah leaves the container of the last stage behind.
  quietly buildah rm --all
  quietly buildah rmi docker.io/library/scrimp-lb
  quietly podman load --input "$work/image.tar"
  say "the images are built; scrimp-lb has $(($(size_of scrimp-lb) / 1000000)) MB"
}

size_of() { podman image inspect --format '{{.Size}}' "$1"; }

engine() { in_network docker-host timeout "$patience" podman "$@"; }

# As Docker, which gives a read-only container no /tmp.
compose() {
  local file=$2
  [[ $file == /* ]] || file=$docker/examples/$file
  quietly in_network docker-host timeout "$patience" podman-compose --project-name "$1" --file "$file" \
    --podman-run-args=--read-only-tmpfs=false "${@:3}"
}

show_containers() {
  [[ -e /run/netns/docker-host ]] || return 0
  local name
  for name in $(engine ps --all --format '{{.Names}}'); do
    echo "--- log of $name"
    engine logs "$name" 2>&1 | grep -v '^{"ts"' | tail -n 25
  done
}

check_images() {
  make_network docker-host
  local version
  version=$(engine image inspect --format '{{index .Labels "org.opencontainers.image.version"}}' scrimp-lb)
  has "version of the image" " $version" "$(engine run --rm --network none scrimp-lb --version)"

  check_features
  check_one_container
  check_fleet one three-backends.yaml lb:8080
  check_fleet two two-load-balancers.yaml lb-a:8080 lb-b:8081
}

# One container finds another one by its label. Nobody tells it the group of the socket.
check_one_container() {
  local socket=$work/engine.sock file=$work/hardened.yaml lb=single_lb_1 service
  in_network docker-host podman system service --time 0 "unix://$socket" &
  await "the socket of the engine" test -S "$socket"
  service=$(in_network docker-host ss --no-header --unix --listening --processes src "$socket" | grep -o 'pid=[0-9]*' | head -n 1)
  chgrp 4711 "$socket"
  chmod 660 "$socket"
  sed "s|- /var/run/docker.sock:|- $socket:|" "$docker/examples/hardened.yaml" >"$file"
  compose single "$file" up --detach
  quietly engine run --detach --name labelled --no-healthcheck --network web --label scrimp.domains=hello.test --label scrimp.port=9000 \
    --entrypoint /opt/java/bin/java scrimp-lb-hello -cp /opt/hello Hello 9000 labelled
  await "an answer of the labelled container" in_network docker-host \
    curl --silent --fail --noproxy '*' --max-time 20 --header 'Host: hello.test' http://127.0.0.1/
  await "the health check of $lb" engine healthcheck run $lb
  local process
  process=$(engine exec $lb cat /proc/1/status | tr -s '\t' ' ')
  has "user of $lb" "Uid: 10001 10001 10001" "$process"
  has "groups of $lb" "Groups: 4711" "$process"
  has "capabilities of $lb" "CapPrm: 0000000000000000" "$process"
  has "the status of $lb" hello.test "$(engine exec $lb scrimp status)"
  quietly engine rm --force --time 0 labelled
  stop_container $lb 40
  compose single "$file" down
  kill "${service#pid=}"
  say "hardened.yaml: a labelled container is served, and the load balancer is not root"
}

# How many backends answer 12 requests.
backends_at() {
  in_network docker-host curl --silent --fail --noproxy '*' --max-time 20 "http://127.0.0.1:$1/[1-12]" | sort -u | grep -c '^Hello from'
}

# check_fleet PROJECT FILE SERVICE:PORT...
check_fleet() {
  local project=$1 file=$2 name each grace
  # Compose would build the same image once more.
  for each in "${@:3}"; do
    engine tag scrimp-lb "${project}_${each%:*}"
  done
  compose "$project" "$file" up --detach --no-build
  local names
  names=$(engine ps --format '{{.Names}}' | sort)
  same "number of containers of $file" $(($# - 2 + 3)) "$(wc -l <<<"$names")"
  for each in "${@:3}"; do
    await "answers of three backends at ${each%:*}" prints 3 backends_at "${each#*:}"
  done
  for name in $names; do
    await "the health check of $name" engine healthcheck run "$name"
    same "user of $name" 10001 "$(engine exec "$name" stat -c %u /proc/1)"
    has "/tmp of $name" "Read-only" "$(engine exec "$name" touch /tmp/file 2>&1 || true)"
  done
  say "$file: three backends answer at each load balancer, and all containers are healthy"
  check_closed "$project" "${project}_${3%:*}_1" "${3#*:}"

  grace=$(sed -n 's/^ *stop_grace_period: \([0-9]*\)s/\1/p' "$docker/examples/$file")
  # With two load balancers, clients use the one that stays.
  each=${*: -1}
  start_load docker-host "http://127.0.0.1:${each#*:}/"
  stop_container "${project}_backend_1" "$grace"
  (($# == 3)) || stop_container "${project}_${3%:*}_1" "$grace"
  end_load "$file: containers stop"
  for name in $(engine ps --format '{{.Names}}' | sort -r); do
    stop_container "$name" "$grace"
  done
  say "$file: each container ends with exit code 0 within $grace s"
  compose "$project" "$file" down
}

has_logged() { [[ $(engine logs "$1" 2>&1) == *"$2"* ]]; }

# check_closed PROJECT LOAD_BALANCER PORT: a container in the same network gets in only with an invitation.
check_closed() {
  local network address line
  # shellcheck disable=SC2016
  read -r network address < <(engine inspect --format \
    '{{range $name, $it := .NetworkSettings.Networks}}{{$name}} {{$it.IPAddress}}{{end}}' "$2")
  local run=(engine run --detach --network "$network" --read-only --read-only-tmpfs=false --cap-drop ALL)
  ! has_logged "$2" "cluster is open" || fail "the cluster of $2 is open"
  quietly "${run[@]}" --name stranger scrimp-lb-hello --join "$address" --app hello=9000@8080
  await "the refusal of a stranger" has_logged stranger "has a cluster-secret"
  same "backends that answer beside a stranger" 3 "$(backends_at "$3")"
  quietly engine rm --force --time 0 stranger

  line=$(engine exec "$2" scrimp invite --host "$address" | sed -n 1p)
  quietly "${run[@]}" --name guest scrimp-lb-hello --join "${line##* }" --app hello=9000@8080
  await "an answer of the invited container" prints 4 backends_at "$3"
  [[ -n $(engine exec guest ls /data/backend-credentials) ]] || fail "the invited container keeps no credential"
  stop_container guest 40
  quietly engine rm guest
  await "the invited container to be gone" prints 3 backends_at "$3"
  say "a stranger in the network of $2 is refused, and an invited container is served"
}

# The small Java and the read-only file system must not cost a feature. So this load balancer reads YAML, has a secret,
# an admin token, and HTTPS. Its only application is its own admin address, which it must refuse.
check_features() {
  cat >"$work/scrimp.yaml" <<END
cluster-secret: "$(engine run --rm --network none scrimp-lb config secret)"
admin-token: "$(engine run --rm --network none scrimp-lb config secret)"
static-backends: [{ name: admin, address: ["127.0.0.1:9494"], listen-port: 443 }]
END
  quietly engine run --detach --name features --read-only --read-only-tmpfs=false --cap-drop ALL \
    --sysctl net.ipv4.ip_unprivileged_port_start=0 --publish 127.0.0.1:8443:443 \
    --volume "$work/scrimp.yaml:/config/scrimp.yaml:ro" scrimp-lb
  await "a refusal by HTTPS" in_network docker-host sh -c \
    "curl --silent --noproxy '*' --insecure --max-time 20 --include https://127.0.0.1:8443/metrics | grep '^HTTP/[0-9.]* 50[23]'"
  await "the health check" engine healthcheck run features
  # The image has no curl.
  # shellcheck disable=SC2016
  has "the metrics" jvm_memory "$(engine exec features sh -c '
    wget -qO- --header "Authorization: Bearer $(grep ^admin-token scrimp.yaml | cut -d\" -f2)" http://127.0.0.1:9494/metrics')"
  local file maps
  maps=$(engine exec features cat /proc/1/maps | grep -o '/.*' | sort -u)
  for file in libnetty_transport_native_epoll libnetty_tcnative; do
    has "files that the load balancer has loaded" $file "$maps"
  done
  has_class_archive "the load balancer" "$maps"
  has "the status" "it is an admin address" "$(engine exec features scrimp status)"
  [[ -n $(engine exec features ls /data) ]] || fail "the load balancer keeps nothing in /data"
  stop_container features 40
  same "errors in the log" "" "$(engine logs features 2>&1 | grep ' ERROR ' || true)"
  quietly engine rm features
  say "a read-only container has YAML, a cluster secret, HTTPS, metrics and the native libraries"
}

# stop_container NAME SECONDS: after this time, the engine kills it, and the exit code is 137.
stop_container() {
  quietly engine stop --time "$2" "$1"
  same "exit code of $1" 0 "$(engine inspect --format '{{.State.ExitCode}}' "$1")"
  same "missing parts of Java in $1" "" "$(engine logs "$1" 2>&1 | grep -E 'NoClassDefFound|ClassNotFound' || true)"
}
