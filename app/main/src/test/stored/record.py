#!/usr/bin/env python3
"""Records what a jar stores, as a sample that every later release must open.

    app/main/src/test/stored/record.py state JAR        writes resources/stored/state-N, for StoredStateIT
    app/main/src/test/stored/record.py postgresql JAR   writes resources/stored/postgresql-N, for StoredDatabaseIT

N is the version of the format that the jar writes. A sample that exists is never replaced. The script needs Java,
OpenSSL, iproute2, and Pebble or PostgreSQL. It runs in namespaces of its own, so its ports are always free, nothing
but loopback can be reached, and no process outlives it.

Beside the product's files, a sample has sample.json. It holds the answers and secrets that the tests need, and the
modes and times of the files, which git does not keep.
"""

import argparse
import base64
import http.client
import json
import os
import re
import shutil
import socket
import ssl
import stat
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime, timezone
from pathlib import Path
from typing import Any, TypeVar

T = TypeVar("T")

SAMPLES = Path(__file__).resolve().parent.parent / "resources" / "stored"

# Guards and backups contain absolute paths. Every process runs in its machine's directory and knows it by this name,
# so the paths are right wherever a test puts its copy.
HOME = "/proc/self/cwd"
CONFIG = f"{HOME}/scrimp.json"

# These ports end up in the sample. They are below the ephemeral ports and above those that tests take, so a process
# that tries a saved address finds nobody there.
ACME_PORT = 14000
CLUSTER_PORT = 19999
UNUSED_ADDRESS = "127.0.0.1:19081"
# A test cannot choose the default port for HTTPS, which another process may hold. It uses this port instead, on a
# loopback address of its own, and visits the applications of the default port with plain HTTP.
HTTPS_PORT = 18443

ADMIN_PORT = 19494
DATABASE_PORT = 15432
PATIENCE_SECONDS = 60
COUNTED_REQUESTS = 25

PASSWORD = "anna:correct horse"
ORCHESTRATOR = {
    "min": 2,
    "max": 2,
    "sustain": "1s",
    "cool-down": "1s",
    "join-timeout": "1d",
    "actuator": {"type": "command", "command": "/bin/true", "start": "scrimp lb"},
}


def run(*command: str | Path, directory: Path | None = None) -> str:
    return subprocess.run(command, cwd=directory, check=True, stdout=subprocess.PIPE, text=True).stdout


def wait_for(description: str, look: Callable[[], T | None]) -> T:
    """Returns the first result that is true. A look that fails is repeated."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    failure: Exception | None = None
    while time.monotonic() < deadline:
        try:
            if result := look():
                return result
        except (OSError, RuntimeError, subprocess.CalledProcessError) as error:
            failure = error
        time.sleep(0.2)
    raise TimeoutError(f"waited in vain for {description}") from failure


def write(file: Path, text: str) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, encoding="utf-8")


def write_json(file: Path, value: object) -> None:
    write(file, json.dumps(value, indent=2, ensure_ascii=False) + "\n")


def trusting_all() -> ssl.SSLContext:
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def fetch(port: int, method: str, path: str, headers: dict[str, str], body: str | None = None) -> tuple[int, str]:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_SECONDS)
    try:
        if port == HTTPS_PORT:
            connection.connect()
            connection.sock = trusting_all().wrap_socket(connection.sock, server_hostname=headers["Host"])
        connection.request(method, path, body, headers)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


def served_certificate(host: str) -> str:
    with socket.create_connection(("127.0.0.1", HTTPS_PORT), PATIENCE_SECONDS) as plain:
        with trusting_all().wrap_socket(plain, server_hostname=host) as secure:
            return base64.b64encode(secure.getpeercert(binary_form=True) or b"").decode()


def create_certificate(directory: Path, name: str, alternative_name: str) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365"
    command += f" -subj /CN={name} -addext subjectAltName={alternative_name} -keyout {name}.key -out {name}.pem"
    subprocess.run(command.split(), cwd=directory, check=True, capture_output=True)


class Machine:
    """A directory with a configuration file and a state directory, and the process that uses them."""

    def __init__(self, jar: Path, directory: Path, config: dict[str, Any]) -> None:
        self.jar = jar
        self.directory = directory
        self.log = directory.with_suffix(".log")
        self.process: subprocess.Popen[bytes] | None = None
        self.environment = {
            "PATH": os.environ["PATH"],
            "LANG": "C.UTF-8",
            "TZ": "UTC",
            "HOSTNAME": directory.name,
            "STATE_DIRECTORY": f"{HOME}/state",
        }
        write_json(directory / "scrimp.json", {"bind-address": "127.0.0.1", **config})

    def command_line(self, *arguments: str) -> list[str]:
        return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", str(self.jar), *arguments]

    def scrimp(self, *arguments: str, stdin: str = "") -> str:
        print(f"{self.directory.name}: scrimp", *arguments, file=sys.stderr)
        config = [] if arguments[0] == "hash-password" else ["-c", CONFIG]
        return subprocess.run(
            self.command_line(*arguments, *config),
            cwd=self.directory,
            env=self.environment,
            input=stdin,
            stdout=subprocess.PIPE,
            text=True,
            check=True,
        ).stdout.strip()

    def start(self, *arguments: str) -> None:
        with self.log.open("a") as log:
            command = self.command_line(*arguments, "-c", CONFIG)
            self.process = subprocess.Popen(command, cwd=self.directory, env=self.environment, stdout=log, stderr=log)

    def stop(self) -> None:
        assert self.process is not None
        self.process.terminate()
        self.process.wait(PATIENCE_SECONDS)

    def password_line(self) -> str:
        user, password = PASSWORD.split(":")
        return f"{user}:{self.scrimp('hash-password', stdin=password)}"


class Recording:
    """Talks to the running load balancer, and notes the answers that a later release must repeat."""

    def __init__(self, token: str) -> None:
        self.token = token
        self.answers: dict[str, Any] = {}
        self.visits: list[dict[str, Any]] = []

    def api(self, method: str, path: str, body: object = None, token: str | None = None) -> Any:
        headers = {"Authorization": f"Bearer {token or self.token}", "Content-Type": "application/json"}
        status, text = fetch(ADMIN_PORT, method, f"/api/v1/{path}", headers, None if body is None else json.dumps(body))
        if status >= 300:
            raise RuntimeError(f"{method} {path}: {status} {text}")
        return json.loads(text) if text.startswith("{") else text

    def note(self, path: str, name: str, fields: str) -> list[dict[str, Any]]:
        """Notes some fields of each entry in the list of this name. They must be documented, and survive a restart."""
        entries = self.api("GET", path)[name]
        kept = [{field: entry[field] for field in fields.split() if field in entry} for entry in entries]
        if not kept:
            raise RuntimeError(f"{path} has no {name}")
        self.answers.setdefault(path, {})[name] = kept
        return kept

    def note_history(self, document: str) -> None:
        path = f"config/{document}/revisions"
        for entry in self.note(path, "revisions", "revision number author time comment deleted"):
            if not entry.get("deleted"):
                revision = f"{path}/{entry['revision']}"
                self.answers[revision] = {"content": self.api("GET", revision)["content"]}

    def visit(self, why: str, url: str, status: int, body: str = "", headers: dict[str, str] | None = None) -> None:
        """Waits until a request gets this status and a body with this text, and notes that."""
        tls = url.startswith("https://")
        host, _, path = url.removeprefix("https://").partition("/")
        sent = {"Host": host, **(headers or {})}

        def is_answered() -> bool:
            answer = fetch(HTTPS_PORT if tls else 80, "GET", f"/{path}", sent)
            if answer[0] != status or body not in answer[1]:
                raise RuntimeError(f"{url} answers {answer}")
            return True

        wait_for(why, is_answered)
        visit = {"why": why, "tls": tls, "path": f"/{path}", "headers": sent, "status": status, "body": body}
        self.visits.append(visit)

    def visit_protected(self, why: str, url: str, body: str) -> None:
        self.visit(why, url, 401)
        self.visit(why, url, 200, body, {"Authorization": f"Basic {base64.b64encode(PASSWORD.encode()).decode()}"})

    def note_ledger(self) -> None:
        wait_for("a machine in the ledger", lambda: self.api("GET", "orchestrator").get("machines"))
        self.note("orchestrator", "machines", "name group state")

    def facts(self) -> dict[str, Any]:
        return {
            "recorded": datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ"),
            "problems": sorted({problem["code"] for problem in self.api("GET", "problems")["problems"]}),
            "visits": self.visits,
            "answers": self.answers,
        }


def responding(name: str) -> dict[str, Any]:
    """Returns an application that needs no server, so that it works without a port of its own."""
    return {"domains": [f"{name}.example.com"], "filters": [{"respond": {"body": f"this is {name}"}}]}


def record_documents(recording: Recording, password_line: str, token: str) -> None:
    def change(method: str, path: str, body: object = None) -> None:
        recording.api(method, f"config/{path}", body, token)

    for name in ("notice", "staff", "works"):
        change("PUT", f"static-backends/{name}", {"address": UNUSED_ADDRESS, **responding(name)})
    gone = {"address": UNUSED_ADDRESS, **responding("gone"), "domains": "notice.example.com", "paths": "/gone"}
    change("PUT", "static-backends/gone", gone)
    change("DELETE", "static-backends/gone?comment=no+longer+needed")
    change("PUT", "applications/notice?comment=launch+day", {"max-in-flight": 200})
    change("PATCH", "applications/notice?comment=Gr%C3%BC%C3%9Fe", {"max-in-flight": 300, "sticky": True})
    change("POST", "applications/notice/revert")
    change("PUT", "applications/staff", {"password": password_line})
    change("PUT", "applications/works", {"maintenance": {"message": "We are back at 18:00."}})
    change("PUT", "defaults/applications", {"queue-timeout": "10s"})
    change("PUT", "members/spare", {"state": "draining"})

    recording.visit("an application in a document", "notice.example.com", 200, "this is notice")
    recording.visit("a deleted document", "notice.example.com/gone", 200, "this is notice")
    recording.visit("a maintenance page", "works.example.com", 503, "We are back at 18:00.")
    recording.visit_protected("a password in an override", "staff.example.com", "this is staff")
    for entry in recording.note("config", "documents", "document revision number author time comment deleted"):
        recording.note_history(entry["document"])
    recording.note_history("static-backends/gone")

    # A migration may rewrite this document, so only its effect is noted.
    try:
        change("PUT", "static-backends/alias", {"addresses": [UNUSED_ADDRESS], **responding("alias")})
    except RuntimeError as refusal:
        print(f"this release no longer has the key 'addresses': {refusal}", file=sys.stderr)
    else:
        recording.visit("a document with the key 'addresses'", "alias.example.com", 200, "this is alias")


def start_pebble(work: Path, machine: Path) -> None:
    create_certificate(work, "pebble", "IP:127.0.0.1")
    # The test needs the key too, because it stands in for this CA.
    for name in ("pebble.pem", "pebble.key"):
        shutil.copyfile(work / name, machine / name)
    settings = {"listenAddress": f"127.0.0.1:{ACME_PORT}", "certificate": "pebble.pem", "privateKey": "pebble.key"}
    write_json(work / "pebble.json", {"pebble": {**settings, "certificateValidityPeriod": 90 * 24 * 3600}})
    environment = {"PEBBLE_VA_ALWAYS_VALID": "1", "PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
    with (work / "pebble.txt").open("w") as log:
        command = ["pebble", "-config", "pebble.json"]
        subprocess.Popen(command, cwd=work, env={**os.environ, **environment}, stdout=log, stderr=log)
    wait_for("Pebble", lambda: socket.create_connection(("127.0.0.1", ACME_PORT))).close()


def record_applications(recording: Recording, balancer: Machine, password_line: str) -> None:
    def add(name: str, place: str, *flags: str) -> None:
        write(balancer.directory / "www" / name / "index.html", f"this is {name}\n")
        balancer.scrimp("add", f"{name}={HOME}/www/{name},{place}", *flags)

    protected = ("--settings", json.dumps({"password": password_line}))
    add("blog", "blog.example.com,nas.lan,file.example.com,upload.example.com")
    add("wiki", "wiki.example.com", *protected)
    add("admin", "blog.example.com/admin", *protected)
    add("portal", f"portal.example.com@{HTTPS_PORT}")
    add("vault", f"portal.example.com/vault@{HTTPS_PORT}", *protected)
    add("shop", "shop.example.com")
    add("drained", "drained.example.com")
    # The command saves the real path of a directory that it allows, so this must be one that every machine has.
    balancer.scrimp("add", "share=/usr/share,share.example.com")
    recording.visit("a directory that a command has allowed", "share.example.com/no-such-file", 404)
    recording.visit("an application file", "blog.example.com", 200, "this is blog")
    recording.visit_protected("a password in an application file", "wiki.example.com", "this is wiki")

    recording.visit("an application at a port of its own", "https://portal.example.com", 200, "this is portal")

    # Only their guards keep these two paths from reaching the open sites at /.
    balancer.scrimp("remove", "admin")
    balancer.scrimp("remove", "vault")
    recording.visit("a closed route", "https://portal.example.com/vault/", 503)
    recording.visit("a closed route, which is not offered over plain HTTP", "blog.example.com/admin/", 301)
    recording.note("closed-routes", "routes", "host application")

    balancer.scrimp("deploy", "shop", "--to", f"{HOME}/www/shop-2", "--canary", "50%")
    recording.note("applications/shop", "versions", "version state percent")
    clients = {}
    for number in range(1, 40):
        client = {"X-Forwarded-For": f"192.0.2.{number}"}
        clients[fetch(80, "GET", "/", {"Host": "shop.example.com", **client})[1]] = client
    recording.visit("a client of the canary", "shop.example.com", 200, "canary", clients["this is the canary\n"])
    recording.visit("a client beside the canary", "shop.example.com", 200, "is shop", clients["this is shop\n"])

    balancer.scrimp("drain", "drained")
    recording.visit("a drained application", "drained.example.com", 503)
    recording.api("PUT", "announcements/leased?lease=1h", responding("leased"))
    recording.visit("a lease", "leased.example.com", 200, "this is leased")


def record_bans(recording: Recording, balancer: Machine) -> None:
    balancer.scrimp("ban", "203.0.113.7", "--for", "7d")
    balancer.scrimp("ban", "--file", "-", stdin="203.0.113.8\n203.0.113.9\n203.0.113.128/25\n2001:db8:12::/48\n")
    balancer.scrimp("ban", "--file", "-", "--for", "1d", stdin="203.0.113.64/26\n2001:db8:34::/64\n")
    balancer.scrimp("ban", "--undo", "203.0.113.9")
    recording.note("bans", "bans", "address source since until")
    for client in ("203.0.113.7", "203.0.113.8", "203.0.113.70", "203.0.113.200", "2001:db8:12::1", "2001:db8:34::1"):
        recording.visit("a ban", "blog.example.com", 403, headers={"X-Forwarded-For": client})
    recording.visit("a lifted ban", "blog.example.com", 200, headers={"X-Forwarded-For": "203.0.113.9"})
    recording.visit("a filter for all", "blog.example.com", 403, headers={"X-Forwarded-For": "198.51.100.1"})


def record_certificates(recording: Recording) -> dict[str, str]:
    hosts = ["blog.example.com", "nas.lan", "upload.example.com", "file.example.com"]

    def are_issued() -> bool:
        listed = recording.api("GET", "certificates")["certificates"]
        issued = {host for entry in listed if "not-after" in entry for host in entry["hosts"]}
        return issued >= set(hosts) and all("not-after" in entry for entry in listed)

    wait_for("the certificates", are_issued)
    recording.note("certificates", "certificates", "name source hosts not-before not-after")
    recording.note("uploaded-certificates", "certificates", "name hosts not-after")
    return {host: served_certificate(host) for host in hosts}


def start_backend(recording: Recording, jar: Path, directory: Path) -> Machine:
    name = directory.name
    invitation = recording.api("POST", "invitations", {"name": name, "domains": f"{name}.example.com"})["invitation"]
    backend = Machine(jar, directory, {"port": 0, "admin-address": "off", "allowed-dirs": [f"{HOME}/www"]})
    write(directory / "www/index.html", f"this is {name}\n")
    backend.start("backend", "--join", invitation)
    wait_for(
        name, lambda: any(m["name"] == name and "member" in m for m in recording.api("GET", "machines")["machines"])
    )
    backend.scrimp("add", f"{name}={HOME}/www,{name}.example.com")
    wait_for(name, lambda: fetch(80, "GET", "/", {"Host": f"{name}.example.com"})[0] == 200)
    return backend


def record_usage(recording: Recording) -> None:
    """Uses an application that no visit of the test touches, so that its figures stay the same."""
    recording.api("PUT", "config/static-backends/counted", {"address": UNUSED_ADDRESS, **responding("counted")})
    wait_for("the route", lambda: "counted.example.com" in json.dumps(recording.api("GET", "routes")))
    for _ in range(COUNTED_REQUESTS):
        fetch(80, "GET", "/", {"Host": "counted.example.com"})
    path = "usage?application=counted"
    wait_for(
        "the usage",
        lambda: sum(day.get("requests", 0) for day in recording.api("GET", path)["days"]) == COUNTED_REQUESTS,
    )
    days = recording.note(path, "days", "date requests errors bytes-in bytes-out")
    days[:] = [day for day in days if day.get("requests", 0)]


def record_state(jar: Path, work: Path, sample: Path) -> str:
    config = {
        "port": CLUSTER_PORT,
        "admin-address": f"127.0.0.1:{ADMIN_PORT}",
        "generate-admin-token": True,
        "listen-address": "127.0.0.1",
        "plain-http": True,
        "allowed-dirs": [f"{HOME}/www"],
        "queue-timeout": "1s",
        "trusted-proxies": ["127.0.0.1"],
        "filters": [{"deny": "198.51.100.0/24"}],
        "certificates": [{"chain": f"{HOME}/tls/file.pem", "key": f"{HOME}/tls/file.key"}],
        "acme": {
            "email": "me@example.com",
            "agree-to-terms": True,
            "directory": f"https://127.0.0.1:{ACME_PORT}/dir",
            "ca": f"{HOME}/pebble.pem",
            "private": False,
            "check": False,
        },
        "orchestrator": {"primary": "lb1", **ORCHESTRATOR},
    }
    balancer = Machine(jar, work / "lb1", config)
    create_certificate(balancer.directory / "tls", "file", "DNS:file.example.com")
    write(balancer.directory / "www/shop-2/index.html", "this is the canary\n")
    start_pebble(work, balancer.directory)
    balancer.start("lb")
    wait_for("the load balancer", lambda: fetch(ADMIN_PORT, "GET", "/readyz", {})[0] == 200)
    recording = Recording((balancer.directory / "state/admin-lb/token").read_text().strip())

    create_certificate(work, "upload", "DNS:upload.example.com")
    upload = {"certificate": (work / "upload.pem").read_text(), "key": (work / "upload.key").read_text()}
    recording.api("POST", "uploaded-certificates", upload)
    local_root = balancer.scrimp("certs", "ca")

    roles = {"alice": "operator", "bob": "viewer", "mallory": "operator", "fleet": "backend"}
    tokens = {
        name: balancer.scrimp("token", "create", "--role", role, "--name", name, "--ttl", "90d")
        for name, role in roles.items()
    }
    ticket = recording.api("POST", "tickets", {"role": "viewer"})["ticket"]
    session = recording.api("POST", "session", {"ticket": ticket})["token"]
    unused = {"name": "web2", "domains": "web2.example.com", "ttl": "1d"}
    invitation = recording.api("POST", "invitations", unused)["invitation"]

    # An orchestrator without a ledger waits until it is told that no machine is starting.
    wait_for("the orchestrator", lambda: recording.api("POST", "orchestrator/forget"))
    recording.note_ledger()

    backend = start_backend(recording, jar, work / "web1")
    revoked = start_backend(recording, jar, work / "revoked")
    # It is not running when it is revoked, so it keeps its credential and tries it again.
    revoked.stop()
    balancer.scrimp("revoke", "revoked")
    balancer.scrimp("revoke", "mallory")
    balancer.scrimp("config", "secret", "rotate")

    password_line = balancer.password_line()
    record_documents(recording, password_line, tokens["alice"])
    record_applications(recording, balancer, password_line)
    record_bans(recording, balancer)
    record_usage(recording)
    certificates = record_certificates(recording)
    recording.note("tokens", "tokens", "id name kind role expires limits")
    recording.note("machines", "machines", "name role id joined-by limits")
    recording.note("events", "events", "time severity kind object message")
    facts = {"https-port": HTTPS_PORT, "counted-requests": COUNTED_REQUESTS, **recording.facts()}
    facts["tokens"] = {
        "admin": recording.token,
        "operator": tokens["alice"],
        "viewer": tokens["bob"],
        "revoked": tokens["mallory"],
        "session": session,
    }
    facts |= {"invitation": invitation, "local-root": local_root, "certificates": certificates}

    for machine in (balancer, backend):
        machine.stop()
        machine.scrimp("backup", f"../{machine.directory.name}.zip")
        shutil.copyfile(machine.directory.with_suffix(".zip"), sample / f"{machine.directory.name}.zip")
    facts["files"] = dict(copy_files(work, [balancer, backend, revoked], sample))
    write_json(sample / "sample.json", facts)
    number = balancer.directory / "state/format"
    return number.read_text().strip() if number.exists() else "1"


def copy_files(work: Path, machines: list[Machine], sample: Path) -> Iterator[tuple[str, str]]:
    """Copies the machines' files. Yields the name of each file and directory, with its mode and modification time."""
    for machine in machines:
        for path in [machine.directory, *sorted(machine.directory.rglob("*"))]:
            about = path.lstat()
            name = path.relative_to(work)
            if path.parent.name.startswith("admin-") and path.name != "token":
                # These files describe the socket of a process, and each start writes them again.
                continue
            if stat.S_ISREG(about.st_mode):
                if str(work).encode() in path.read_bytes():
                    raise RuntimeError(f"{name} names a directory that only this recording has")
                (sample / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(path, sample / name)
            elif not stat.S_ISDIR(about.st_mode):
                continue
            yield str(name), f"{stat.filemode(about.st_mode)} {about.st_mtime_ns // 1_000_000}"


def postgres(program: str, *arguments: str) -> list[str]:
    programs = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
    # PostgreSQL refuses to run as root, which everybody is in our namespace.
    return ["unshare", "--map-user=1", "--map-group=1", str(programs / program), *arguments]


def connection(role: str, database: str = "scrimp") -> str:
    return f"postgresql://{role}@127.0.0.1:{DATABASE_PORT}/{database}"


def psql(target: str, *statements: str) -> str:
    commands = [f"--command={statement}" for statement in statements]
    return run(*postgres("psql", "-XqAt", "--set=ON_ERROR_STOP=1", *commands, target)).strip()


def start_postgres(work: Path) -> None:
    run(*postgres("initdb", "-D", "data", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-locale"), directory=work)
    options = f"-p {DATABASE_PORT} -h 127.0.0.1 -k '' -c timezone=UTC"
    run(*postgres("pg_ctl", "start", "-D", "data", "-l", "postgres.txt", "-o", options), directory=work)
    roles = [f"CREATE ROLE {role} LOGIN" for role in ("scrimp_owner", "scrimp", "alice")]
    psql(connection("postgres", "postgres"), *roles, "CREATE DATABASE scrimp OWNER scrimp_owner")


def write_with_sql(recording: Recording) -> None:
    grants = ("GRANT USAGE ON SCHEMA scrimp TO alice", "GRANT ALL ON scrimp.documents TO alice")
    psql(connection("scrimp_owner"), *grants)
    insert = """INSERT INTO scrimp.documents VALUES ('applications', 'by-sql', '{"max-in-flight": 50}')"""
    psql(connection("alice"), "SET scrimp.comment = 'written with SQL'", insert)
    wait_for("the row", lambda: recording.api("GET", "config/applications/by-sql"))


def dump_database(sample: Path) -> str:
    dump = run(*postgres("pg_dump", "--column-inserts", connection("scrimp_owner")))
    # Older versions of psql do not know these two commands, whose key differs in each dump.
    write(sample / "dump.sql", re.sub(r"(?m)^\\(un)?restrict .*\n", "", dump))
    return psql(connection("scrimp_owner"), "SELECT max(version) FROM scrimp.migrations")


def record_postgresql(jar: Path, work: Path, sample: Path) -> str:
    start_postgres(work)
    recording = Recording("the-admin-token-of-this-recording")
    config = {
        "port": CLUSTER_PORT,
        "admin-address": f"127.0.0.1:{ADMIN_PORT}",
        "admin-token": recording.token,
        "store": {"type": "postgresql", "url": f"jdbc:postgresql://127.0.0.1:{DATABASE_PORT}/scrimp"},
        "orchestrator": ORCHESTRATOR,
    }
    balancer = Machine(jar, work / "lb1", config)
    balancer.scrimp("config", "store", "migrate", "--owner", "scrimp_owner")
    balancer.start("lb")
    wait_for("the load balancer", lambda: fetch(ADMIN_PORT, "GET", "/readyz", {})[0] == 200)
    write_with_sql(recording)
    record_documents(recording, balancer.password_line(), recording.token)
    recording.note_ledger()
    write_json(sample / "sample.json", recording.facts())
    balancer.stop()
    return dump_database(sample)


@contextmanager
def work_directory() -> Iterator[Path]:
    """Yields a temporary directory. After a failure, prints the logs of the product that are in it."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as name:
        try:
            yield Path(name)
        except Exception:
            for log in Path(name).glob("*.log"):
                print(f"---- {log.name}\n{log.read_text()}", file=sys.stderr)
            raise


def main() -> None:
    recorders = {"state": record_state, "postgresql": record_postgresql}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kind", choices=recorders)
    parser.add_argument("jar", type=Path)
    arguments = parser.parse_args()
    if "SCRIMP_RECORDING" not in os.environ:
        namespaces = ["--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"]
        os.execvpe(
            "unshare", ["unshare", *namespaces, sys.executable, *sys.argv], {**os.environ, "SCRIMP_RECORDING": "1"}
        )
    run("ip", "link", "set", "lo", "up")
    with work_directory() as work:
        sample = work / "sample"
        sample.mkdir()
        version = recorders[arguments.kind](arguments.jar.resolve(), work, sample)
        target = SAMPLES / f"{arguments.kind}-{version}"
        if target.exists():
            sys.exit(f"{target} exists; delete it first, unless its format has been released")
        shutil.copytree(sample, target)
        print(f"recorded {target}")


if __name__ == "__main__":
    main()
