# shellcheck shell=bash
# Records the terminal session of README.md with the package on two machines. It uses the functions of guides.sh, so
# Pebble stands in for Let's Encrypt.

transcript=$top/app/target/terminal.txt

make_recording() {
  local join
  prepare_recorded_machine vps "$public" blog 3000
  prepare_recorded_machine home 203.0.113.11 shop 8081
  in_network home nft 'add table ip firewall;
    add chain ip firewall inward { type filter hook input priority 0; };
    add rule ip firewall inward iif eth0 ct state new drop'

  : >"$transcript"
  record vps 'sudo scrimp lb --app blog=3000,blog.example.com --acme'
  record_visit https://blog.example.com/
  record vps 'sudo scrimp invite'
  join=$(grep -m 1 -oE 'sudo scrimp backend --join \S+' "$transcript")
  record home "$join --app shop=8081,shop.example.com"
  record_visit https://shop.example.com/
  record vps 'sudo scrimp status'

  # '^@' is the terminal's echo of the end of its input.
  sed -E 's/^\^@//; /^\S+Z INFO /d; /^Or, on a machine with Docker/,+2d' "$transcript" | python3 "$checks/recording.py" >"$docs/images/terminal.svg"
  say "wrote app/docs/images/terminal.svg"
  shut_down home
  shut_down vps
}

# prepare_recorded_machine MACHINE ADDRESS APPLICATION PORT
prepare_recorded_machine() {
  make_machine "$1"
  connect_to_internet "$1" "$2"
  echo "$public shop.example.com" >>"$work/$1/root/etc/hosts"
  rent "$1"
  quietly on "$1" apt-get install -y "/home/admin/${deb##*/}"
  mkdir "$work/$1/site"
  echo "Hello from the $3" >"$work/$1/site/index.html"
  in_network "$1" python3 -m http.server "$4" --bind 127.0.0.1 --directory "$work/$1/site" >/dev/null 2>&1 &
}

# record MACHINE COMMAND: runs the command in a terminal, and appends it and its output, without colors, to the transcript.
record() {
  say "$2"
  echo "$1\$ $2" >>"$transcript"
  on "$1" runuser --login admin --command "script --quiet --return --command ${2@Q} /dev/null" \
    | sed 's/\r//g; s/\x1b\[[0-9;]*m//g' >>"$transcript" || fail "$(tail "$transcript")"
}

record_visit() {
  await "an answer from $1" on vps curl --fail "$1"
  record vps "curl -s $1"
}
