# shellcheck shell=bash
# Runs install-from-source on a Debian without Java. It uses the functions of package.sh.

check_source() {
  local root=$work/builder/root
  local checkout="$root/home/admin/my checkout" repository=${m2:-$HOME/.m2/repository}
  [[ -d $repository ]] || missing "there is no Maven repository in $repository; run app/dist/build"
  make_machine builder source
  connect_to_internet builder 203.0.113.30
  mkdir "$checkout" "$root/home/admin/.m2"
  tar -C "$top" --exclude=target --exclude=.git --mode=go=rX -c . | tar -C "$checkout" -x
  # The machine cannot reach Maven Central. Only admin has these files, so a build as root would fail.
  cp -r --no-preserve=mode "$repository/." "$root/home/admin/.m2/repository"
  echo '<settings><offline>true</offline></settings>' >"$root/home/admin/.m2/settings.xml"
  boot builder
  in_network builder python3 "$checks/application.py" 3000 2>/dev/null &

  check_source_refusals
  simulate_free_memory 320
  quietly install_from_source sudo
  on builder umount /proc/meminfo
  quietly on builder scrimp lb --app blog=3000
  await "an answer at port 80" prints Hello get http://203.0.113.30/
  say "one command installs the build tools, builds the package as the user, and installs it"
  check_source_upgrade
  shut_down builder
}

# install_from_source [sudo]
install_from_source() {
  patience=$((3 * patience)) on builder runuser --login admin --command "cd my* && ${1:-} app/dist/install-from-source" 2>&1
}

# simulate_free_memory MEGABYTES: makes the machine report 512 MB, of which this much is free.
simulate_free_memory() {
  printf 'MemTotal: 524288 kB\nMemAvailable: %d kB\nSwapFree: 0 kB\n' $(($1 * 1024)) >"$root/srv/meminfo"
  on builder mount --bind /srv/meminfo /proc/meminfo
}

check_source_refusals() {
  has "the command without sudo" "requires root" "$(install_from_source || true)"
  simulate_free_memory 200
  has "the command with too little memory" "Add swap space" "$(install_from_source sudo || true)"
  on builder umount /proc/meminfo
  [[ ! -e $root/usr/bin/java ]] || fail "a refused installation has installed Java"
}

check_source_upgrade() {
  local before upgrade
  before=$(on builder systemctl show --value --property MainPID scrimplb)
  echo Changed >>"$checkout/SECURITY.md"
  install_from_source sudo >"$work/builder/output" &
  upgrade=$!
  # The load begins after the build, which it would slow down.
  until grep -qs 'Installing the package' "$work/builder/output" || ! kill -0 $upgrade 2>/dev/null; do sleep 0.2; done
  start_load internet http://203.0.113.30/
  wait $upgrade || fail "the upgrade: $(tail -n 40 "$work/builder/output")"
  await "the end of the replaced process" on builder test ! -e "/proc/$before"
  end_load "an upgrade from source with an unchanged version number"
  same "the changed file" Changed "$(tail -n 1 "$root/usr/share/doc/scrimplb/SECURITY.md")"
  same "files left by the builds" "" "$(find "$root/var/tmp" "$checkout" -name 'scrimp-build.*' -o -name target)"
}
