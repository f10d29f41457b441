"""The proxies that are compared. Each does the same work: one thread or worker, routing by host, balancing over two
endpoints, connections to the origin kept, X-Forwarded headers set, timeouts on, no access log."""

import json
import os
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from harness import tools
from harness.certificate import Certificate
from harness.failure import Failure
from harness.origin import nginx_main, temporary_paths
from harness.scenarios import HOST

# Clients and endpoints together; more than any measurement has.
_CONNECTIONS = 16_384
# nginx allocates its connections at the start, so a generous limit would inflate its memory.
_NGINX_CONNECTIONS = 2560
# Idle connections to the origin that a peer may keep: more than any scenario has at a time.
_KEPT = 1024
_MACHINE_BYTES = 512 << 20
# The default of limits.memory on a machine of that size.
MACHINE_MEMORY_LIMIT = "192m"


@dataclass(frozen=True)
class Site:
    """What a peer has to serve, and where it may write."""

    directory: Path
    http_port: int
    https_port: int
    tcp_port: int
    certificate: Certificate | None  # when there is something to do by TLS
    endpoints: tuple[str, str]
    admin_port: int = 0  # of Scrimp LB; 0 for any
    files: Path | None = None  # served below /files, when a scenario asks for it
    gzip: bool = False  # whether a scenario asks for compressed responses below /gzip
    cache: bool = False  # whether it asks for cached pages below /cache, and compressed files below /packed
    http3: bool = False  # whether a scenario asks for HTTP/3; Caddy always has it


class Nginx:
    name = "nginx"
    protocols = ("http", "https", "tcp", "files", "gzip", "cache", "cache-tls", "copies")

    def version(self) -> list[str]:
        return [tools.path_of("nginx"), "-v"]

    def command(self, site: Site) -> tuple[list[str], dict[str, str]]:
        module = tools.nginx_stream_module()
        encrypted, defaults = "", ""
        if site.certificate:
            encrypted = f"listen 127.0.0.1:{site.https_port} ssl http2 backlog=4096;"
            # No session is resumed by a client here.
            defaults = f"""
  ssl_certificate {site.certificate.chain}; ssl_certificate_key {site.certificate.key};
  ssl_protocols TLSv1.2 TLSv1.3; ssl_session_cache shared:SSL:10m;"""
        servers = " ".join(f"server {endpoint};" for endpoint in site.endpoints)
        compressed = "location /gzip/ { proxy_pass http://origin; gzip on; gzip_comp_level 4; gzip_vary on; }"
        # Scrimp LB caches files too.
        cached = "tcp_nopush on; open_file_cache max=100; open_file_cache_valid 1s;"
        # gzip has its default level here, which is the fastest.
        packing = "gzip on; gzip_vary on;"
        hits = f"location /cache/ {{ proxy_pass http://origin; proxy_cache pages; proxy_cache_valid 5s; {packing} }}"
        packed = f"location /packed/ {{ root {site.files}; default_type text/html; {cached} {packing} }}"
        configuration = site.directory / "nginx.conf"
        # A response that does not fit the buffers would go through a file by default: slower, so not here.
        configuration.write_text(f"""{f"load_module {module};" if module else ""}
{nginx_main(site.directory)}
events {{ worker_connections {_NGINX_CONNECTIONS}; }}
http {{
  access_log off; {temporary_paths(site.directory)}
  sendfile on; tcp_nodelay on;
  keepalive_timeout 600s; keepalive_requests 1000000000; client_header_timeout 10s;{defaults}
  {f"proxy_cache_path {site.directory}/cache keys_zone=pages:1m;" if site.cache else ""}
  upstream origin {{
    {servers}
    keepalive {_KEPT}; keepalive_requests 1000000000; keepalive_timeout 60s;
  }}
  server {{ listen 127.0.0.1:{site.http_port} default_server backlog=4096; return 404; }}
  server {{
    listen 127.0.0.1:{site.http_port}; {encrypted} server_name {HOST};
    {f"location /files/ {{ root {site.files}; {cached} }}" if site.files else ""}
    {packed if site.cache and site.files else ""}
    location / {{
      proxy_pass http://origin; proxy_http_version 1.1;
      proxy_connect_timeout 3s; proxy_read_timeout 60s; proxy_max_temp_file_size 0;
      proxy_set_header Connection "";
      proxy_set_header Host $http_host;
      proxy_set_header X-Forwarded-For $remote_addr;
      proxy_set_header X-Forwarded-Proto $scheme;
      proxy_set_header X-Forwarded-Host $http_host;
      proxy_set_header X-Forwarded-Port $server_port;
      proxy_set_header X-Real-IP $remote_addr;
      {compressed if site.gzip else ""}
      {hits if site.cache else ""}
    }}
  }}
}}
stream {{
  access_log off;
  upstream origin {{ {servers} }}
  server {{
    listen 127.0.0.1:{site.tcp_port} backlog=4096;
    proxy_pass origin; proxy_connect_timeout 3s; proxy_timeout 1h; tcp_nodelay on;
  }}
}}
""")
        return [tools.path_of("nginx"), "-e", f"{site.directory}/error.log", "-c", str(configuration)], {}


class HAProxy:
    name = "haproxy"
    protocols = ("http", "https", "tcp")

    def version(self) -> list[str]:
        return [tools.path_of("haproxy"), "-v"]

    def command(self, site: Site) -> tuple[list[str], dict[str, str]]:
        servers = "\n".join(f"  server s{i} {endpoint}" for i, endpoint in enumerate(site.endpoints))
        configuration = site.directory / "haproxy.cfg"
        encrypted = ""
        if site.certificate:
            file = site.certificate.both
            encrypted = f"bind 127.0.0.1:{site.https_port} ssl crt {file} alpn h2,http/1.1 backlog 4096"
        # Idle connections are given up when open files are above a fifth of what maxconn implies: far from it here.
        configuration.write_text(f"""global
  nbthread 1
  no strict-limits
  maxconn {_CONNECTIONS}
defaults
  timeout connect 3s
  timeout client 600s
  timeout server 60s
  timeout http-request 10s
  timeout http-keep-alive 600s
frontend web
  mode http
  bind 127.0.0.1:{site.http_port} backlog 4096
  {encrypted}
  option forwardfor
  http-request set-header X-Forwarded-Proto http if !{{ ssl_fc }}
  http-request set-header X-Forwarded-Proto https if {{ ssl_fc }}
  http-request set-header X-Forwarded-Host %[req.hdr(host)]
  http-request set-header X-Forwarded-Port %[dst_port]
  http-request set-header X-Real-IP %[src]
  use_backend application if {{ req.hdr(host) -i {HOST} }}
backend application
  mode http
  balance roundrobin
  http-reuse always
{servers}
listen raw
  mode tcp
  bind 127.0.0.1:{site.tcp_port} backlog 4096
  balance roundrobin
{servers}
""")
        return [tools.path_of("haproxy"), "-db", "-f", str(configuration)], {}


class Caddy:
    name = "caddy"
    protocols = ("http", "https", "h3", "copies")

    def version(self) -> list[str]:
        return [tools.path_of("caddy"), "version"]

    def command(self, site: Site) -> tuple[list[str], dict[str, str]]:
        configuration = site.directory / "Caddyfile"
        sites = [self._site(site, f"http://{HOST}", site.http_port, "")]
        if site.certificate:
            tls = f"tls {site.certificate.chain} {site.certificate.key}"
            sites.append(self._site(site, f"https://{HOST}", site.https_port, tls))
        configuration.write_text(
            """{
  admin off
  auto_https off
  servers {
    timeouts {
      read_header 10s
      idle 600s
    }
  }
  log {
    level ERROR
  }
}
"""
            + "".join(sites)
        )
        home = str(site.directory)
        # It sees one CPU anyway; older Go versions are told so.
        environment = {"GOMAXPROCS": "1", "HOME": home, "XDG_DATA_HOME": home, "XDG_CONFIG_HOME": home}
        return [tools.path_of("caddy"), "run", "--config", str(configuration), "--adapter", "caddyfile"], environment

    @staticmethod
    def _site(site: Site, address: str, port: int, tls: str) -> str:
        # Caddy has no cache, so it fetches and compresses each page.
        copies = f"""@copies path /cache/* /packed/*
  encode @copies zstd gzip
  handle /packed/* {{
    root * {site.files}
    file_server
  }}"""
        # Caddy sets X-Forwarded-For, -Proto and -Host by itself.
        return f"""{address}:{port} {{
  bind 127.0.0.1
  {tls}
  {copies if site.cache and site.files else ""}
  reverse_proxy {" ".join(site.endpoints)} {{
    lb_policy round_robin
    header_up X-Forwarded-Port {port}
    header_up X-Real-IP {{remote_host}}
    transport http {{
      dial_timeout 3s
      response_header_timeout 60s
      keepalive 60s
      keepalive_idle_conns_per_host {_KEPT}
      compression off
    }}
  }}
}}
"""


class Traefik:
    name = "traefik"
    protocols = ("http", "https", "tcp")

    def version(self) -> list[str]:
        return [tools.path_of("traefik"), "version"]

    def command(self, site: Site) -> tuple[list[str], dict[str, str]]:
        # Traefik sets the X-Forwarded headers and X-Real-IP by itself.
        web = {"rule": f"Host(`{HOST}`)", "service": "origin"}
        routers = {"http": {**web, "entryPoints": ["http"]}}
        origin = {"servers": [{"url": f"http://{one}"} for one in site.endpoints]}
        raw = {"rule": "HostSNI(`*`)", "service": "origin", "entryPoints": ["tcp"]}
        raw_origin = {"servers": [{"address": one} for one in site.endpoints]}
        routes = {
            "http": {"routers": routers, "services": {"origin": {"loadBalancer": origin}}},
            "tcp": {"routers": {"raw": raw}, "services": {"origin": {"loadBalancer": raw_origin}}},
        }
        if site.certificate:
            routers["https"] = {**web, "entryPoints": ["https"], "tls": {"options": "default"}}
            files = {"certFile": str(site.certificate.chain), "keyFile": str(site.certificate.key)}
            routes["tls"] = {"stores": {"default": {"defaultCertificate": files}}}
        # JSON is YAML too.
        file = site.directory / "routes.yaml"
        file.write_text(json.dumps(routes))
        ports = {"http": site.http_port, "https": site.https_port, "tcp": site.tcp_port}
        command = [tools.path_of("traefik"), f"--providers.file.filename={file}", "--global.checknewversion=false"]
        command += [f"--entrypoints.{name}.address=127.0.0.1:{port}" for name, port in ports.items()]
        return [*command, f"--serverstransport.maxidleconnsperhost={_KEPT}"], {"GOMAXPROCS": "1"}


@dataclass
class Scrimp:
    """Our jar with the options that the package and the image give it."""

    protocols = ("http", "https", "tcp", "files", "gzip", "h3", "cache", "cache-tls", "copies")

    name: str
    jar: Path
    java: str
    options: str = ""  # further options of the JVM, which override the packaged ones
    archives: Path | None = None  # directory for those of classes
    memory: str | None = None  # limits.memory; None for the default of this jar on a machine of 512 MB

    def command(self, site: Site) -> tuple[list[str], dict[str, str]]:
        file = _write_configuration(site, self.memory)
        options = [*packaged_options(self.java, self.jar, "lb", file, self.archives), *self.options.split()]
        command = [self.java, *options, "-jar", str(self.jar), "lb", "-c", str(file)]
        # The default belongs to the machine's real load balancer.
        return command, {"STATE_DIRECTORY": str(site.directory / "state")}


@dataclass
class Native:
    """Our native executable."""

    name = "native"
    protocols = Scrimp.protocols

    executable: Path
    memory: str = MACHINE_MEMORY_LIMIT  # limits.memory

    def command(self, site: Site) -> tuple[list[str], dict[str, str]]:
        file = _write_configuration(site, self.memory)
        return [str(self.executable), "lb", "-c", str(file)], {"STATE_DIRECTORY": str(site.directory / "state")}


def _write_configuration(site: Site, memory: str | None) -> Path:
    file, configuration = site.directory / "scrimp.json", _configuration(site)
    if memory:
        configuration["limits"]["memory"] = memory
    file.write_text(json.dumps(configuration, indent=2))
    return file


def _configuration(site: Site) -> dict:
    web = {"name": "web", "listen-port": site.http_port, "protocol": "http", "domains": [HOST]}
    raw = {"name": "raw", "listen-port": site.tcp_port, "protocol": "tcp"}
    backends, encryption = [web, raw], {}
    if site.certificate:
        backends.append({**web, "name": "web-by-tls", "listen-port": site.https_port})
        encryption = {
            "tls-chain-location": str(site.certificate.chain),
            "tls-key-location": str(site.certificate.key),
            "plain-ports": [site.http_port],
            "https-redirect-port": "off",
        }
    if site.http3:
        encryption["http3"] = True
    if site.gzip:
        backends.append({**web, "name": "compressed", "paths": ["/gzip"], "compress": True})
    files = [{**web, "name": "files", "paths": ["/files"], "files": str(site.files)}] if site.files else []
    if site.cache:
        cached = {**web, "paths": ["/cache"], "cache": "5s", "compress": True}
        ports = [site.http_port, site.https_port] if site.certificate else [site.http_port]
        backends += [{**cached, "name": f"cached-{port}", "listen-port": port} for port in ports]
    if site.cache and site.files:
        files.append({**web, "name": "packed", "paths": ["/packed"], "files": str(site.files), "compress": True})
    return {
        "bind-address": "127.0.0.1",
        "port": 0,
        "provider": "dummy",
        "resolver": "dummy",
        "admin-address": f"127.0.0.1:{site.admin_port}",
        "static-backends": [{**backend, "address": list(site.endpoints)} for backend in backends] + files,
        **encryption,
        "limits": {"header-bytes": "32k", "header-count": 100, "connections": 20000},
        "timeouts": {
            "client-header": "10s",
            "client-idle": "600s",
            "connect": "3s",
            "first-byte": "60s",
            "drain": "1s",
        },
        "access-log": {"format": "off"},
    }


Ours = Scrimp | Native
Peer = Nginx | HAProxy | Caddy | Traefik | Ours
OTHERS = {peer.name: peer for peer in (Nginx(), HAProxy(), Caddy(), Traefik())}


def environment(additions: dict[str, str]) -> dict[str, str]:
    """The user's, but for what would configure the thing that is measured."""
    ours = ("SCRIMP_", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
    return {key: value for key, value in os.environ.items() if not key.startswith(ours)} | additions


def packaged_options(java: str, jar: Path, role: str, configuration: Path, archives: Path | None = None) -> list[str]:
    """What the package and the image give the JVM on a machine of 512 MB: the output of this jar's `jvm-options`.

    :param role: "lb" or "backend"
    :param archives: directory for an archive of classes, which the packages also use
    """
    command = [java, "-XX:TieredStopAtLevel=1", "-XX:-UseContainerSupport", "-jar", str(jar)]
    command += ["jvm-options", role, "-c", str(configuration)]
    command += ["--archive", str(archives)] if archives else []
    with tempfile.TemporaryDirectory(prefix="scrimp-machine-") as directory:
        library, meminfo = Path(directory, "small-machine.so"), Path(directory, "meminfo")
        meminfo.write_text(f"MemTotal: {_MACHINE_BYTES >> 10} kB\n")
        flags = ["-shared", "-fPIC", f"-DBYTES={_MACHINE_BYTES}", f'-DMEMINFO="{meminfo}"', "-ldl"]
        tools.compile_c("small-machine.c", library, *flags)
        variables = environment({"LD_PRELOAD": str(library)})
        result = subprocess.run(command, capture_output=True, text=True, timeout=300, env=variables, check=False)
    if result.returncode:
        raise Failure(f"jvm-options of {jar} failed: {result.stderr.strip()}")
    if archives and not any(archives.glob("*.jsa")):
        print(f"bench: {jar} has no class data archive, so its start and memory will look too costly", file=sys.stderr)
    return result.stdout.split()
