# shellcheck shell=bash
# Machines in which systemd is the first process, and a network between them that leads nowhere else.

declare -A init_of=() nspawn_of=()
# The machine whose processes are in the memory control group /run/memory-group.
confined=

# The network 'internet' is 203.0.113.0/24. Clients and the stand-ins for providers are at 203.0.113.1.
make_internet() {
  make_network internet
  ip -n internet link add switch up type bridge
  ip -n internet address add 203.0.113.1/24 dev switch
}

# connect NETWORK LINK ADDRESS OTHER_NETWORK OTHER_LINK
connect() {
  ip -n "$1" link add "$2" type veth peer name "$5" netns "$4"
  ip -n "$1" address add "$3" dev "$2"
  ip -n "$1" link set "$2" up
  ip -n "$4" link set "$5" up
}

# connect_to_internet NETWORK ADDRESS
connect_to_internet() {
  connect "$1" eth0 "$2/24" internet "$1"
  ip -n internet link set "$1" master switch
  ip -n "$1" route add default via 203.0.113.1
}

# make_machine NAME [ROOT]: its files are in $work/NAME/root, and its network has its name.
make_machine() {
  local home=$work/$1
  mkdir -p "$home"/{changes,overlay,root}
  mount -t overlay -o "lowerdir=$roots/${2:-machine},upperdir=$home/changes,workdir=$home/overlay,volatile" none "$home/root"
  # Docker's overlay file system cannot be on top of another one.
  [[ ! -x $home/root/usr/sbin/dockerd ]] || mkdir "$home/docker"
  echo "$1" >"$home/root/etc/hostname"
  printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$1" >"$home/root/etc/hosts"
  [[ ! -f $deb ]] || install -D -m 644 -t "$home/root/home/admin" "$deb"
  make_network "$1"
}

boot() {
  local group=/sys/fs/cgroup/$1-$((++boots))
  mkdir "$group"
  (
    echo "$BASHPID" >"$group/cgroup.procs"
    [[ $1 != "$confined" ]] || echo "$BASHPID" >/run/memory-group/cgroup.procs
    # A machine may set the sysctl values of its own network.
    export SYSTEMD_NSPAWN_API_VFS_WRITABLE=network SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1
    options=(--capability=CAP_NET_ADMIN)
    if [[ -d $work/$1/docker ]]; then
      options=(--capability=all --bind="$work/$1/docker:/var/lib/docker")
      export SYSTEMD_SECCOMP=0
    fi
    exec nsenter --net="/run/netns/$1" systemd-nspawn --quiet --boot --register=no --keep-unit --machine="$1" \
      --directory="$work/$1/root" --resolv-conf=off --timezone=off --link-journal=no --console=read-only \
      "${options[@]}"
  ) >"$work/$1/console" 2>&1 &
  nspawn_of[$1]=$!
  await "the start of the machine $1" has_booted "$1"
}
boots=0

has_booted() {
  local child
  cat "$work/$1/console"
  child=$(pgrep --parent "${nspawn_of[$1]}" --exact systemd) || return
  init_of[$1]=$child
  [[ $(on "$1" systemctl is-system-running) =~ ^(running|degraded)$ ]]
}

shut_down() {
  # The signal for "systemctl poweroff".
  kill -s RTMIN+4 "${init_of[$1]}"
  await "the end of the machine $1" test ! -e "/proc/${init_of[$1]}"
  wait "${nspawn_of[$1]}" || true
  unset "init_of[$1]"
}

# on MACHINE COMMAND...: runs it as root.
on() {
  local confine=()
  # shellcheck disable=SC2016
  [[ $1 != "$confined" ]] || confine=(sh -c 'echo $$ >/run/memory-group/cgroup.procs && exec "$@"' -)
  timeout $((2 * patience)) "${confine[@]}" nsenter --all --target "${init_of[$1]}" env -i HOME=/root LANG=C.UTF-8 \
    PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "${@:2}"
}

show_journals() {
  local name
  for name in "${!init_of[@]}"; do
    echo "--- journal of $name"
    on "$name" journalctl --no-pager --lines 60 --unit 'scrimplb*'
    # shellcheck disable=SC2016
    [[ ! -d $work/$name/docker ]] || on "$name" sh -c 'for id in $(docker ps -aqf name=scrimp); do docker logs --tail 60 $id; done'
  done
}
