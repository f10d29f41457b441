# shellcheck shell=bash
# Runs the commands of the guides as they stand there, each guide on new machines. Pebble stands in for Let's Encrypt,
# and cloud.py for S3, Spaces and the metadata of EC2.

docs=$top/app/docs
providers=(acme.test releases.test my-seeds.s3.eu-west-1.amazonaws.com fra1.digitaloceanspaces.com)
# Where blog.example.com leads.
public=203.0.113.10
vps=getting-started/vps.md
aws=how-to/larger-fleets/aws.md
digitalocean=how-to/larger-fleets/digitalocean.md

check_guides() {
  check_vps
  check_aws
  check_digitalocean
}

# commands_of PAGE STEP...: the blocks of commands under the headings that begin with these numbers or words.
commands_of() {
  local step
  for step in "${@:2}"; do
    awk -v heading="## $step" '
      /^```/ { in_block = $0 == "```sh"; next }
      !in_block && /^## / { in_step = index($0, heading) == 1 }
      in_block && in_step { print; found = 1 }
      END { exit !found }' "$docs/$1" || fail "$1 has no commands in step $step"
  done
}

# follow MACHINE PAGE STEP...: runs the steps as a user of the machine, in one shell, and prints their output.
# They get $invitation in place of the one in the guide.
follow() {
  commands_of "${@:2}" | sed "s/scrimp-invite-…/${invitation:-}/" >"$work/$1/root/home/admin/steps"
  on "$1" runuser --login admin --command 'bash -e -o pipefail steps' >"$work/$1/output" 2>&1 \
    || { tail -n 40 "$work/$1/output" >&2; fail "$2, steps ${*:3}"; }
  cat "$work/$1/output"
}

invitation_from() { grep -oE 'scrimp-invite-[[:alnum:]_-]+' "$work/$1/output"; }

# check_stranger MACHINE ADDRESS_OF_LOAD_BALANCER
check_stranger() {
  quietly on "$1" systemd-run --unit stranger --property DynamicUser=yes --property StateDirectory=stranger \
    scrimp backend --join "$2" --app evil=8081 --admin-address off
  await "the refusal of a stranger on $1" journal_has "$1" stranger "has a cluster-secret"
  quietly on "$1" systemctl stop stranger
}

start_providers() {
  mkdir "$work/providers"
  cd "$work/providers" || return
  quietly openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=providers -keyout key.pem -out providers.crt \
    -addext "subjectAltName=$(printf 'DNS:%s\n' "${providers[@]}" | paste -sd,)"
  cat providers.crt key.pem >both.pem
  printf '203.0.113.1 %s\n%s blog.example.com\n' "${providers[*]}" $public >hosts
  echo '{ "pebble": { "listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80, "tlsPort": 443,
    "certificate": "providers.crt", "privateKey": "key.pem" } }' >pebble.json
  in_network internet pebble-challtestsrv -dns01 203.0.113.1:53 -http01 '' -https01 '' -tlsalpn01 '' \
    -defaultIPv4 $public -defaultIPv6 '' >dns.log 2>&1 &
  # Without the faults that Pebble causes on purpose.
  PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 in_network internet pebble -config pebble.json -dnsserver 203.0.113.1:53 \
    >pebble.log 2>&1 &
  await "Pebble" in_network internet curl --fail --noproxy '*' --insecure --output pebble.crt https://127.0.0.1:15000/roots/0
  commands_of $aws 1 | bash -e
  cd "$top" || return
}

# start_store KEY_OF_LOAD_BALANCER KEY_OF_BACKEND: an empty bucket, with the policies of the guide for AWS.
store=
start_store() {
  [[ -z $store ]] || { kill "$store"; wait "$store" || true; }
  nsenter --net=/run/netns/internet python3 "$checks/cloud.py" store "$work/providers/both.pem" \
    "$1=$work/providers/lb-policy.json" "$2=$work/providers/backend-policy.json" 2>"$work/store.log" &
  store=$!
  await "the store" in_network internet bash -c ': </dev/tcp/203.0.113.1/443'
}

# Boots a machine that knows and trusts the stand-ins.
rent() {
  local root=$work/$1/root
  cat "$work/providers/hosts" >>"$root/etc/hosts"
  cp "$work"/providers/*.crt "$root/usr/local/share/ca-certificates/"
  mkdir -p "$root/etc/systemd/system/scrimplb.service.d"
  printf '[Service]\nEnvironment=SCRIMP_ACME_DIRECTORY=https://acme.test:14000/dir\n' \
    >"$root/etc/systemd/system/scrimplb.service.d/pebble.conf"
  boot "$1"
  quietly on "$1" update-ca-certificates
}

# The example application lists the files of the documentation.
answer='href="getting-started/"'

check_vps() {
  make_machine vps
  connect_to_internet vps $public
  rent vps
  in_network vps python3 -m http.server 3000 --bind 127.0.0.1 --directory "$docs" >/dev/null 2>&1 &
  has "the answer at the end of vps.md" "$answer" "$(follow vps $vps 1 2 3)"
  same "processes of the program" 1 "$(on vps pgrep -c java)"
  same "the unit" enabled "$(on vps systemctl is-enabled scrimplb)"
  same "the redirect" "https://blog.example.com/" \
    "$(on vps curl --silent --output /dev/null --write-out '%{redirect_url}' http://blog.example.com/)"
  check_stranger vps 127.0.0.1
  say "vps.md leads to an answer by HTTPS, and a stranger is refused"
  check_switching
  shut_down vps
  ip -n internet link delete vps
}

# Starts again on the machine 'vps', with a stand-in for nginx on port 80.
check_switching() {
  local steps going_back='sudo systemctl disable --now scrimplb'
  printf '[Service]\nExecStart=python3 -m http.server 80 --directory /srv\n[Install]\nWantedBy=multi-user.target\n' \
    >"$work/vps/root/etc/systemd/system/nginx.service"
  quietly on vps sh -ec 'systemctl disable --now scrimplb
    find /var/lib/scrimplb /etc/scrimplb/apps.d -mindepth 1 -delete
    cp /usr/share/scrimplb/scrimp.json /etc/scrimplb/
    systemctl enable --now nginx
    printf Old >/srv/index.html'
  await "the old proxy" prints Old get "http://$public/"

  steps=$(commands_of getting-started/switching.md "With the package")
  has "the last step of switching.md" "$going_back" "$steps"
  has "the trial on port 8080" "$answer" "$(as_admin vps bash -ec "${steps%"$going_back"*}" 2>&1)"
  await "an answer by HTTPS after the switch" on vps curl --fail https://blog.example.com/
  quietly as_admin vps sudo scrimp doctor
  quietly as_admin vps bash -ec "$going_back${steps##*"$going_back"}"
  await "the old proxy after going back" prints Old get "http://$public/"
  say "switching.md leads from a trial beside the old proxy to HTTPS, and back"
}

# The router of the VPC gives the load balancer its public address. The private subnet reaches the Internet only
# through the load balancer.
make_vpc() {
  make_network vpc
  in_network vpc sysctl -q net.ipv4.ip_forward=1 net.ipv4.conf.{all,default}.rp_filter=0
  connect_to_internet vpc $public
  connect aws-lb ens5 10.0.0.10/24 vpc to-public
  connect aws-backend ens5 10.0.1.10/24 vpc to-private
  ip -n vpc address add 10.0.0.1/24 dev to-public
  ip -n vpc address add 10.0.1.1/24 dev to-private
  ip -n vpc address add 169.254.169.254/32 dev lo
  ip -n aws-lb route add default via 10.0.0.1
  ip -n aws-backend route add default via 10.0.1.1
  ip -n vpc rule add iif to-private table 100
  ip -n vpc route add default via 10.0.0.10 table 100
  in_network vpc nft --file - <<END
table ip vpc {
  chain inward { type nat hook prerouting priority dstnat; ip daddr $public dnat to 10.0.0.10; }
  chain outward { type nat hook postrouting priority srcnat; ip saddr 10.0.0.10 ip daddr != 10.0.1.0/24 snat to $public; }
}
END
  in_network vpc python3 "$checks/cloud.py" metadata 10.0.0.10=scrimp-lb 10.0.1.10=scrimp-backend 2>/dev/null &
  await "the metadata" in_network vpc bash -c ': </dev/tcp/169.254.169.254/80'
}

# finish PAGE STEP LOAD_BALANCER BACKEND ADDRESS_OF_LOAD_BALANCER
finish() {
  ! grep 'WARN BackendApplications' "$work/$4/output" || fail "the backend warns about its applications, although --app gave it one"
  has "the answer at the end of $1" "$answer" "$(follow "$3" "$1" "$2")"
  ! grep '" 403 ' "$work/store.log" || fail "the policies of aws.md do not allow all that the program does"
  check_stranger "$4" "$5"
  shut_down "$4"
  shut_down "$3"
}

check_aws() {
  make_machine aws-lb
  make_machine aws-backend
  make_vpc
  in_network aws-lb sysctl -q net.ipv4.ip_forward=0
  start_store scrimp-lb scrimp-backend
  rent aws-lb
  rent aws-backend
  follow aws-lb $aws 4 >/dev/null
  invitation=$(invitation_from aws-lb) follow aws-backend $aws 5 >/dev/null
  finish $aws 6 aws-lb aws-backend 10.0.0.10
  say "aws.md leads to an answer by HTTPS, with the backend behind NAT, and a stranger is refused"
  ip -n internet link delete vpc
}

check_digitalocean() {
  make_machine do-lb
  make_machine do-backend
  connect_to_internet do-lb $public
  connect_to_internet do-backend 203.0.113.11
  # The private addresses of eth0, which lead nowhere.
  ip -n do-lb address add 10.19.0.5/32 dev eth0
  ip -n do-backend address add 10.19.0.6/32 dev eth0
  connect do-lb eth1 10.114.0.2/20 do-backend eth1
  ip -n do-backend address add 10.114.0.3/20 dev eth1
  start_store WRITING_KEY READING_KEY
  rent do-lb
  rent do-backend
  follow do-lb $digitalocean 2 >/dev/null
  invitation=$(invitation_from do-lb) follow do-backend $digitalocean 3 >/dev/null
  finish $digitalocean 4 do-lb do-backend 10.114.0.2
  say "digitalocean.md leads to an answer by HTTPS, and a stranger is refused"
}
