# shellcheck shell=bash
# Runs the blocks of commands of the README and of all getting-started and how-to pages, one after the other on one
# machine. After each block, every earlier site must still be online and protected. pages.txt lists the exceptions.
# It uses the functions of guides.sh and docker.sh.

declare -A exception_is_used=()
failed_blocks=()

check_pages() {
  local page
  make_docker_machine follower
  prepare_follower
  run_page "app/docs/$vps"
  add_protected_sites
  for page in README.md $(cd "$top" && find app/docs/getting-started app/docs/how-to -name '*.md' ! -path "*/$vps" | sort); do
    run_page "$page"
  done
  ((${#failed_blocks[@]} == 0)) || fail "these blocks:$(printf '\n  %s' "${failed_blocks[@]}")"
  check_exceptions_are_used
  say "no command of the guides has taken an earlier site offline or removed its protection: $sites"
  shut_down follower
  ip -n internet link delete follower
}

# The programs and directories that the pages assume. Commands run as root, and 'apt-get update' has no mirror here.
prepare_follower() {
  local root=$work/follower/root
  install -m 644 "$checks/application.py" "$root/srv/"
  printf '[Service]\nExecStart=python3 /srv/application.py %s\n' %i >"$root/etc/systemd/system/blog@.service"
  printf '[Service]\nExecStart=python3 /srv/application.py %s\n' 3000 >"$root/etc/systemd/system/blog.service"
  : >"$root/etc/apt/sources.list"
  on follower systemctl daemon-reload
  on follower systemctl start blog blog@{8081..8083} blog@8384
  on follower sh -ec 'for directory in /srv/site /srv/app /srv/shop/public /var/www/site; do
    mkdir -p $directory; printf Hello >$directory/index.html; done'
}

# Sites of each kind that a later page could harm.
add_protected_sites() {
  quietly on follower docker run --detach --stop-signal KILL --restart always --label scrimp.domains=container.example.com \
    --label scrimp.allow=10.0.0.0/8 hello
  quietly on follower sh -ec 'echo secret | scrimp add blog --password anna; scrimp add other=8083,other.example.com'
  check_sites "the preparation"
  same "the sites before the other pages" "2 sites, 1 of them protected" "$sites"
}

# check_sites WHAT [HOST...]: sets $sites. The hosts may have gone offline.
check_sites() {
  on follower curl --silent --unix-socket /var/lib/scrimplb/admin-lb/socket http://localhost/api/v1/routes >"$work/routes.json" \
    || echo '{"routes": []}' >"$work/routes.json"
  sites=$(in_network internet python3 "$checks/sites.py" "$public" "$work/sites.json" "${@:2}" <"$work/routes.json") \
    || fail "after $1: $sites"
}

exceptions() { grep -Ev '^(#|$)' "$checks/pages.txt" | sed 's/ *| */|/g'; }

# find_exception PAGE BLOCK: sets $treatment and $reason, which are empty for an ordinary block.
find_exception() {
  local page text
  while IFS='|' read -r page text treatment reason; do
    # shellcheck disable=SC2053
    if [[ $1 == *$page && $2 == *"$text"* ]]; then
      exception_is_used["$page|$text"]=yes
      return
    fi
  done < <(exceptions)
  treatment='' reason=''
}

check_exceptions_are_used() {
  local page text
  while IFS='|' read -r page text _; do
    [[ -n ${exception_is_used["$page|$text"]:-} ]] || fail "pages.txt: $page has no block with '$text'"
  done < <(exceptions)
}

run_page() {
  local blocks block functions='' what status hosts
  mapfile -d '' blocks < <(perl -0777 -ne 'print "$1\0" while /^ *```sh\n(.*?)\n *```$/gms' "$top/$1")
  for block in "${blocks[@]}"; do
    what="${1#app/docs/}: ${block%%$'\n'*}"
    find_exception "$1" "$block"
    if [[ $treatment == skip ]]; then
      say "not run: $what ($reason)"
      continue
    fi
    # A block may use the shell functions of earlier blocks, and may ask for a password.
    printf '%s\n' "$functions" "$block" >"$work/follower/root/home/admin/steps"
    functions+=$'\n'$(grep -E '^\w+\(\) \{.*\}$' <<<"$block" || true)
    status=0
    on follower sh -c 'cd /home/admin && echo secret | bash -e steps' >"$work/follower/output" 2>&1 || status=$?
    [[ $status == 0 || $treatment == fails ]] || { tail -n 40 "$work/follower/output" >&2; failed_blocks+=("$what"); }
    hosts=()
    [[ $treatment != offline* ]] || read -ra hosts <<<"${treatment#offline}"
    check_sites "$what" "${hosts[@]}"
    say "$what ($sites)"
  done
}
