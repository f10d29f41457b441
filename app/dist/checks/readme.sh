# shellcheck shell=bash
# The first two commands of README.md, as a stranger runs them. Maven uses the real network.

check_readme() {
  local home=$roots/readme root=$work/reader/root commands
  # The blocks that begin with mvn, each ended by a zero byte.
  mapfile -d '' commands < <(perl -0777 -ne 'print "$1\0" while /^```sh\n(mvn .*?)\n```$/gms' "$top/README.md")
  ((${#commands[@]} >= 2)) || fail "README.md has no two commands that begin with mvn"
  make_reader
  as_reader 'id && mvn -v' || fail "Maven does not run"
  check_demo "${commands[0]}"

  local start=$SECONDS status=0
  say "${commands[1]}  (log: $home/tests.log)"
  as_reader "${commands[1]}" >"$home/tests.log" 2>&1 || status=$?
  tail -n 50 "$home/tests.log"
  say "the tests took $((SECONDS - start)) s"
  same "exit code of the tests" 0 $status
}

make_reader() {
  local directory
  rm -rf --one-file-system "$home"
  mkdir -p "$work"/reader/{changes,overlay,root} "$home"/{.m2,scrimp}
  tar -C "$top" --exclude=target -c . | tar -C "$home/scrimp" -x
  [[ ! -e ~/.m2/settings.xml ]] || cp ~/.m2/settings.xml "$home/.m2/"
  [[ -z $m2 ]] || cp -r "$m2" "$home/.m2/repository"
  chown -R 1000:1000 "$home"

  mount -t overlay -o "lowerdir=$roots/jdk,upperdir=$work/reader/changes,workdir=$work/reader/overlay,volatile" none "$root"
  mount --mkdir --bind "$home" "$root/home/reader"
  for directory in /proc /sys /dev; do
    mount --rbind $directory "$root$directory"
  done
  chmod 1777 /dev/shm
  cp --remove-destination /etc/{hosts,resolv.conf} "$root/etc/"
  [[ -z $jdk ]] || mount --mkdir --bind -o ro "$jdk" "$root/opt/jdk"
}

as_reader() {
  setsid --wait chroot --userspec=reader "$root" env -i --chdir=/home/reader/scrimp HOME=/home/reader USER=reader LANG=C.UTF-8 \
    PATH="${jdk:+/opt/jdk/bin:}/usr/bin" ${jdk:+JAVA_HOME=/opt/jdk} bash -c "$1"
}

# The first address that the demo has printed.
demo_url() { grep -m 1 -oE 'http://(127\.0\.0\.1|localhost):[0-9]+/?' "$home/demo.log" | sed -n 1p; }

check_demo() {
  local start=$SECONDS demo url group
  say "$1  (log: $home/demo.log)"
  : >"$home/demo.log"
  as_reader "echo \$\$ >~/demo.group; $1" >"$home/demo.log" 2>&1 &
  demo=$!
  # The build has no limit, because it downloads.
  until url=$(demo_url); do
    kill -0 $demo 2>/dev/null || { tail -n 40 "$home/demo.log"; fail "the demo has ended without a URL"; }
    sleep 0.5
  done
  say "the demo printed $url after $((SECONDS - start)) s"
  curl --silent --show-error --fail --noproxy '*' --max-time "$patience" "$url" "$url" || fail "the demo does not answer"
  group=$(cat "$home/demo.group")
  kill -TERM -- "-$group"
  wait $demo || true
  await "the end of the demo" eval "! pgrep --pgroup $group"
  tail -n 40 "$home/demo.log"
}
