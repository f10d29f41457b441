#!/bin/sh
# An application and its backend in one container. The backend leaves the cluster first; only then the application ends, so
# that a stop loses no request.
set -u

# Tenths of a second that the application has for its last requests.
grace=100

backend=
stopped=
# Before anything is started: the first process of a container does not hear a signal that it has no trap for.
trap 'stopped=yes; [ -z "$backend" ] || kill -TERM "$backend"' TERM INT

"$JAVA_HOME/bin/java" -XX:+UseSerialGC -XX:-UsePerfData -Xmx16m -Xss256k -cp /opt/hello Hello 9000 "$(hostname)" &
application=$!
scrimp backend "$@" &
backend=$!
[ -z "$stopped" ] || kill -TERM "$backend"

wait "$backend"
code=$?
if [ -n "$stopped" ]; then
  # The signal has ended that wait, and a second one could be ended too, or miss an end that comes with a signal.
  while kill -0 "$backend" 2>/dev/null; do sleep 0.1; done
  wait "$backend"
  code=$?
fi

kill -TERM "$application" 2>/dev/null
while [ "$grace" -gt 0 ] && kill -0 "$application" 2>/dev/null; do
  sleep 0.1
  grace=$((grace - 1))
done
exit "$code"
