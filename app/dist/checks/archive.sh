# shellcheck shell=bash
# The life of the archive on a Debian without Java. It uses the stand-ins and the functions of guides.sh.

check_archive() {
  local root=$work/bare/root
  make_machine bare
  cp "$release"/scrimp-*-linux-*.tar.gz "$root/home/admin/"
  connect_to_internet bare "$public"
  # The load needs a port without TLS.
  mkdir "$root/etc/systemd/system/scrimplb.service.d"
  cat >"$root/etc/systemd/system/scrimplb.service.d/archive.conf" <<END
[Service]
Environment=SCRIMP_PLAIN_PORTS=8600
END
  rent bare
  same "Java on the machine" "" "$(on bare sh -c 'command -v java; ls /usr/lib/jvm 2>/dev/null; true')"
  in_network bare python3 "$checks/application.py" 3000 2>/dev/null &

  check_three_commands
  check_authorities
  check_unpacked
  check_archive_upgrade
  shut_down bare
  ip -n internet link delete bare
}

in_shell() { on bare runuser --login admin --command "$1" 2>&1; }
main_pid() { on bare systemctl show --value --property MainPID scrimplb; }
blog() { on bare curl --silent --show-error --fail --max-time 20 https://blog.example.com/; }
has_no_warning() { ! grep -iE 'warning[]:]|NoClassDefFound|ClassNotFound|cannot use a class data archive|did not run' <<<"$2" || fail "$1 warns"; }

check_three_commands() {
  local output
  same "commands for the archive" 3 "$(commands_of getting-started/install.md "The archive" | wc -l)"
  output=$(follow bare getting-started/install.md "The archive")
  await "an answer by HTTPS" prints Hello blog
  has_no_warning "the archive" "$output $(journal bare scrimplb)"
  same "user of the load balancer" scrimplb "$(on bare ps -o user:32= -p "$(main_pid)")"
  has "options of the load balancer" -XX:MaxDirectMemorySize "$(on bare ps -ww -o args= -p "$(main_pid)")"
  has_class_archive "the load balancer" "$(on bare cat "/proc/$(main_pid)/maps")"
  has "sudo scrimp status" blog "$(in_shell 'sudo scrimp status')"
  say "without Java, the three commands of install.md lead to an answer by HTTPS"
}

# Pebble does not show that it trusts Let's Encrypt.
check_authorities() {
  javac --release 17 -d "$work/bare/root/srv" "$checks/Authorities.java"
  has "the trusted authorities" "ISRG Root X1" "$(on bare /usr/local/lib/scrimplb/java/bin/java -cp /srv Authorities)"
}

check_unpacked() {
  quietly in_shell 'mkdir "other place" && tar -xf scrimp-*.tar.gz -C "other place" && ln -s other*/*/bin/scrimp link'
  quietly on bare systemd-run --unit unpacked --uid admin --working-directory /home/admin --setenv JAVA_HOME=/nowhere \
    --setenv SCRIMP_PORT=9990 /home/admin/link lb --app blog=3000@8000 --admin-address off
  await "an answer of the unpacked archive" prints Hello on bare curl --silent http://127.0.0.1:8000/
  has "options of the unpacked archive" -XX:MaxDirectMemorySize "$(on bare ps -ww -o args= --user admin)"
  quietly on bare systemctl stop unpacked
  has_no_warning "the unpacked archive" "$(journal bare unpacked)"
  say "it also runs without root and without an installation, from any place and through a link"
}

check_archive_upgrade() {
  local before output
  before=$(main_pid)
  on bare sh -c 'echo "// edited" >>/etc/scrimplb/scrimp.json'
  quietly in_shell 'sudo scrimp add plain=3000@8600'
  start_load internet "http://$public:8600/"
  output=$(in_shell 'sudo scrimp-*/install') || fail "the upgrade: $output"
  [[ $output != *scrimplb:* ]] || fail "the upgrade complains: $output"
  await "the end of the replaced process" on bare test ! -e "/proc/$before"
  end_load "an upgrade of the archive"
  has "the edited file after the upgrade" "// edited" "$(on bare cat /etc/scrimplb/scrimp.json)"

  shut_down bare
  boot bare
  await "an answer after a reboot" prints Hello blog

  has "the package beside the archive" "already installed from the archive" "$(in_shell 'sudo dpkg --unpack scrimplb_*.deb' || true)"
  quietly in_shell 'sudo scrimp-*/install --remove'
  same "processes after the removal" "" "$(on bare pgrep -a java || true)"
  same "files after the removal" "" "$(on bare find /usr/local /var/cache -iname '*scrimp*')"
  quietly on bare test -d /var/lib/scrimplb/credentials
  say "it starts with the machine, and its removal keeps the state"
}
