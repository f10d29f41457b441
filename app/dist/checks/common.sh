# shellcheck shell=bash
# Output, waiting and comparing, for all parts of ../check.

# Seconds for anything that should take a few. No check depends on a quick machine.
patience=${PATIENCE:-180}

say() { printf '%4d s  %s\n' "$SECONDS" "$*"; }

fail() {
  trap - ERR
  set +e
  {
    echo "FAILED: $*"
    show_journals
    show_containers
    echo "FAILED: $*"
  } >&2
  exit 1
}
# The shell that started a subshell reports its failure.
trap '((BASH_SUBSHELL)) || fail "${BASH_SOURCE[0]##*/}:$LINENO: $BASH_COMMAND"' ERR

# Nothing that the tools write to /run, /dev/shm or /var/lib/containers reaches the real machine.
enter_namespaces() {
  local resolver directory
  resolver=$(realpath -m /etc/resolv.conf)
  cat "$resolver" >"$work/resolv.conf" || true
  for directory in /run /dev/shm /var/lib/containers; do
    mount --mkdir -t tmpfs -o mode=755 none $directory
  done
  [[ $resolver != /run/* ]] || install -D "$work/resolv.conf" "$resolver"
  mkdir /run/lock "$work/tmp"
  export TMPDIR=$work/tmp
  [[ -z $SCRIMP_CHECK_MEMORY_GROUP ]] || mount --mkdir --bind "$SCRIMP_CHECK_MEMORY_GROUP" /run/memory-group
  # systemd and crun see only our control group, also if this machine has groups of the older kind.
  umount --lazy /sys/fs/cgroup
  mount -t cgroup2 none /sys/fs/cgroup
}

# quietly COMMAND...: shows the output only if the command fails.
quietly() {
  local log
  log=$(mktemp)
  "$@" >"$log" 2>&1 || { tail -n 60 "$log" >&2; fail "$*"; }
}

# await WHAT COMMAND...: repeats the command until it succeeds.
await() {
  local end=$((SECONDS + patience)) log
  log=$(mktemp)
  until "${@:2}" >"$log" 2>&1; do
    ((SECONDS < end)) || { tail -n 20 "$log" >&2; fail "waited $patience s for: $1"; }
    sleep 0.2
  done
}

# same WHAT EXPECTED ACTUAL
same() { [[ $2 == "$3" ]] || fail "$1: expected '$2', found '$3'"; }

# has WHAT PART TEXT
has() { [[ $3 == *"$2"* ]] || fail "$1: expected '$2' in '$3'"; }

# has_class_archive PROCESS MAPS: Java silently goes without a layer of the archive that it cannot use.
has_class_archive() {
  same "layers of the class archive in $1" 2 "$(grep -o '/var/cache/scrimplb/classes-.*' <<<"$2" | sort -u | wc -l)"
}

# prints TEXT COMMAND...: whether the command prints just this.
prints() { [[ $("${@:2}" | tee -a /dev/stderr) == "$1" ]]; }

background=
in_background() {
  "$@" &
  background=$!
}
await_background() {
  [[ -z $background ]] || wait "$background" || fail "a step in the background"
  background=
}

# in_network NAME COMMAND...: unlike 'ip netns exec', it leaves /sys as it is.
in_network() { nsenter --net="/run/netns/$1" "${@:2}"; }

make_network() {
  ip netns add "$1"
  ip -n "$1" link set lo up
}

# start_load NETWORK URL [OPTION...]: sends requests, each on a new connection, until end_load.
start_load() {
  rm -f "$work"/load.*
  in_network "$1" python3 "$checks/load.py" "$2" "$work/load" "${@:3}" &
  load=$!
  await "the first answers of $2" test -e "$work/load.started"
}

# end_load WHAT: fails if a request has failed.
end_load() {
  touch "$work/load.stop"
  wait "$load" || fail "$1: $(cat "$work/load.result")"
  say "$1: $(cat "$work/load.result")"
}
