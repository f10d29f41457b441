"""The proxies that are compared. Each does the same work: one thread or worker, routing by host, balancing over two
endpoints, connections to the origin kept, X-Forwarded headers set, timeouts on, requests logged.

Scrimp LB writes its request log, which is on by default. The others write access logs, with a buffer if they have one.
"""

import json
import os
import secrets
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from harness import tools
from harness.certificate import Certificate
from harness.failure import Failure
from harness.features import NGINX_HEADERS, Feature
from harness.origin import nginx_main, temporary_paths
from harness.scenarios import HOST

# Clients and endpoints together; more than any measurement has.
_CONNECTIONS = 16_384
# nginx allocates its connections at the start, so a generous limit would inflate its memory.
_NGINX_CONNECTIONS = 2560
# Idle connections to the origin that a peer may keep: more than any scenario has at a time.
_KEPT = 1024
# nginx allocates these at the start too, for each of up to 1,000 upstreams.
_NGINX_KEPT_FOR_A_FEATURE = 64
_MACHINE_BYTES = 512 << 20
# The default of limits.memory on a machine of that size.
MACHINE_MEMORY_LIMIT = "192m"
_CLUSTER_SECRET = secrets.token_urlsafe(32)
_NGINX_LOG_BUFFER = "buffer=64k flush=1s"

# A command, and the variables that it needs in its environment.
Command = tuple[list[str], dict[str, str]]


@dataclass(frozen=True)
class Site:
    """What a peer has to serve, and where it may write."""

    directory: Path
    http_port: int
    https_port: int
    tcp_port: int
    certificate: Certificate | None  # when there is something to do by TLS
    endpoints: tuple[str, str]
    admin_port: int = 0  # 0 for any
    features: tuple[Feature, ...] = ()  # beside the plain site; they need the certificate
    relay_ports: Mapping[str, int] = field(default_factory=dict)  # of the features that are relays
    tunnel_port: int = 0  # where the two ends of a tunnel meet, if a feature needs one
    managed: bool = False  # whether an operator changes the features, and asks for metrics
    logs: bool = True  # false for the nginx that stands in for a backend, because a backend logs no request

    def feature(self, name: str | None) -> Feature | None:
        return next((feature for feature in self.features if feature.name == name), None)

    def web_features(self) -> list[Feature]:
        return [feature for feature in self.features if not feature.relay]

    def relays(self) -> list[tuple[Feature, int]]:
        return [(feature, self.relay_ports[feature.name]) for feature in self.features if feature.relay]

    def certificates(self) -> list[Certificate]:
        candidates = (self.certificate, *(feature.certificate for feature in self.features))
        return [certificate for certificate in candidates if certificate]


class Nginx:
    name = "nginx"

    def version(self) -> list[str]:
        return [tools.path_of("nginx"), "-v"]

    def command(self, site: Site) -> Command:
        module = tools.nginx_stream_module()
        encrypted, defaults = "", ""
        if site.certificate:
            encrypted = f"listen 127.0.0.1:{site.https_port} ssl http2 backlog=4096;"
            defaults = f"""
  ssl_certificate {site.certificate.chain}; ssl_certificate_key {site.certificate.key};
  ssl_protocols TLSv1.2 TLSv1.3; ssl_session_cache shared:SSL:10m;"""
        servers = " ".join(f"server {endpoint};" for endpoint in site.endpoints)
        web_log, stream_log = "off", "off"
        if site.logs:
            web_log = f"{site.directory}/access.log combined {_NGINX_LOG_BUFFER}"
            stream_log = f"{site.directory}/stream.log flows {_NGINX_LOG_BUFFER}"
        configuration = site.directory / "nginx.conf"
        # A response that does not fit the buffers would go through a file by default: slower, so not here.
        configuration.write_text(f"""{f"load_module {module};" if module else ""}
{nginx_main(site.directory)} pcre_jit on;
events {{ worker_connections {_NGINX_CONNECTIONS}; }}
http {{
  access_log {web_log}; {temporary_paths(site.directory)}
  sendfile on; tcp_nodelay on;
  keepalive_timeout 600s; keepalive_requests 1000000000; client_header_timeout 10s;{defaults}
  proxy_http_version 1.1; proxy_connect_timeout 3s; proxy_read_timeout 60s; proxy_max_temp_file_size 0;
  upstream origin {{
    {servers}
    keepalive {_KEPT}; keepalive_requests 1000000000; keepalive_timeout 60s;
  }}
  server {{ listen 127.0.0.1:{site.http_port} default_server backlog=4096; return 404; }}
  server {{
    listen 127.0.0.1:{site.http_port}; {encrypted} server_name {HOST};
    location / {{
      proxy_pass http://origin; proxy_set_header Connection "";
      {NGINX_HEADERS}
    }}
  }}
  {self._web_features(site) if site.features else ""}
}}
stream {{
  log_format flows '$remote_addr [$time_local] $protocol $status $bytes_sent $bytes_received $session_time';
  access_log {stream_log};
  upstream origin {{ {servers} }}
  server {{
    listen 127.0.0.1:{site.tcp_port} backlog=4096;
    proxy_pass origin; proxy_connect_timeout 3s; proxy_timeout 1h; tcp_nodelay on;
  }}
  {"".join(self._relay(feature, port) for feature, port in site.relays())}
}}
""")
        paths = ["-p", str(site.directory), "-e", f"{site.directory}/error.log", "-c", str(configuration)]
        return [tools.path_of("nginx"), *paths], {}

    @staticmethod
    def _web_features(site: Site) -> str:
        text = f"""server_names_hash_max_size 8192; client_max_body_size 0; proxy_request_buffering off;
  http2_chunk_size 16k; types {{ text/javascript js; }} default_type application/octet-stream;
  gzip_types text/javascript; map $http_upgrade $upgrade {{ default upgrade; "" ""; }}
  proxy_set_header Connection $upgrade; proxy_set_header Upgrade $http_upgrade; {NGINX_HEADERS}
"""
        for feature in site.web_features():
            server, forward = f"listen 127.0.0.1:{site.https_port}; server_name {feature.domain};", ""
            if feature.plain:
                server += f" listen 127.0.0.1:{site.http_port};"
            if own := feature.certificate:
                server += f" ssl_certificate {own.chain}; ssl_certificate_key {own.key};"
            if feature.endpoint:
                kept = f"keepalive {_NGINX_KEPT_FOR_A_FEATURE}; keepalive_requests 1000000000;"
                text += f"  upstream {feature.name} {{ server {feature.endpoint}; {kept} }}\n"
                forward = f"{feature.nginx_pass}://{feature.name};"
            text += f"  {feature.nginx_http} server {{ {server} location / {{ {feature.nginx} {forward} }} }}\n"
        return text

    @staticmethod
    def _relay(feature: Feature, port: int) -> str:
        options = "udp rcvbuf=2m" if feature.relay == "udp" else ""
        return f"server {{ listen 127.0.0.1:{port} {options}; proxy_pass {feature.endpoint}; {feature.nginx} }}\n"


class HAProxy:
    name = "haproxy"

    def version(self) -> list[str]:
        return [tools.path_of("haproxy"), "-v"]

    def command(self, site: Site) -> Command:
        servers = "\n".join(f"  server s{i} {endpoint}" for i, endpoint in enumerate(site.endpoints))
        configuration = site.directory / "haproxy.cfg"
        encrypted = ""
        if site.certificate:
            files = " ".join(f"crt {certificate.both}" for certificate in site.certificates())
            encrypted = f"bind 127.0.0.1:{site.https_port} ssl {files} alpn h2,http/1.1 backlog 4096"
        # Idle connections are given up when open files are above a fifth of what maxconn implies: far from it here.
        configuration.write_text(f"""global
  nbthread 1
  no strict-limits
  maxconn {_CONNECTIONS}
  log stdout format raw local0 info
  {"tune.bufsize 65536" if site.features else ""}
defaults
  log global
  timeout connect 3s
  timeout client 600s
  timeout server 60s
  timeout http-request 10s
  timeout http-keep-alive 600s
frontend web
  mode http
  option httplog
  bind 127.0.0.1:{site.http_port} backlog 4096
  {encrypted}
  option forwardfor
  http-request set-header X-Forwarded-Proto http if !{{ ssl_fc }}
  http-request set-header X-Forwarded-Proto https if {{ ssl_fc }}
  http-request set-header X-Forwarded-Host %[req.hdr(host)]
  http-request set-header X-Forwarded-Port %[dst_port]
  http-request set-header X-Real-IP %[src]
  use_backend application if {{ req.hdr(host) -i {HOST} }}
  {"use_backend %[req.hdr(host)]" if site.features else ""}
backend application
  mode http
  balance roundrobin
  http-reuse always
{servers}
listen raw
  mode tcp
  option tcplog
  bind 127.0.0.1:{site.tcp_port} backlog 4096
  balance roundrobin
{servers}
{"".join(map(self._backend, site.web_features()))}
{"".join(self._relay(feature, port) for feature, port in site.relays())}
""")
        return [tools.path_of("haproxy"), "-db", "-f", str(configuration)], {}

    @staticmethod
    def _backend(feature: Feature) -> str:
        return f"""backend {feature.domain}
  mode http
  http-reuse always
  {feature.haproxy}
  server origin {feature.endpoint} {feature.haproxy_server}
"""

    @staticmethod
    def _relay(feature: Feature, port: int) -> str:
        by_name = f"tcp-request inspect-delay 5s\n  tcp-request content accept if {{ req.ssl_sni -i {feature.domain} }}"
        return f"""listen {feature.name}
  mode tcp
  option tcplog
  option splice-auto
  bind 127.0.0.1:{port}
  {by_name if feature.relay == "tls" else ""}
  server origin {feature.endpoint}
"""


class Caddy:
    name = "caddy"

    def version(self) -> list[str]:
        return [tools.path_of("caddy"), "version"]

    def command(self, site: Site) -> Command:
        configuration = site.directory / "Caddyfile"
        sites = self._sites(site, Feature("plain-site", " ".join(site.endpoints), plain=True), HOST)
        sites += "".join(self._sites(site, feature, feature.domain) for feature in site.web_features())
        configuration.write_text(f"""{{
  admin {f"127.0.0.1:{site.admin_port}" if site.managed else "off"}
  auto_https off
  servers {{
    {"metrics" if site.managed else ""}
    timeouts {{
      read_header 10s
      idle 600s
    }}
  }}
  log {{
    level ERROR
  }}
  log requests {{
    include http.log.access
    output file {site.directory}/access.log
  }}
}}
{sites}""")
        home = str(site.directory)
        # It sees one CPU anyway; older Go versions are told so.
        environment = {"GOMAXPROCS": "1", "HOME": home, "XDG_DATA_HOME": home, "XDG_CONFIG_HOME": home}
        return [tools.path_of("caddy"), "run", "--config", str(configuration), "--adapter", "caddyfile"], environment

    @classmethod
    def _sites(cls, site: Site, feature: Feature, domain: str) -> str:
        ports = {"http": site.http_port} if feature.plain else {}
        shown = feature.certificate or site.certificate
        if shown:
            ports["https"] = site.https_port
        return "".join(
            f"""{scheme}://{domain}:{port} {{
  bind 127.0.0.1
  log
  {f"tls {shown.chain} {shown.key}" if shown and scheme == "https" else ""}
  {feature.caddy}
  {cls._forward(feature.endpoint, port) if feature.endpoint else ""}
}}
"""
            for scheme, port in ports.items()
        )

    @staticmethod
    def _forward(endpoints: str, port: int) -> str:
        # Caddy sets X-Forwarded-For, -Proto and -Host by itself.
        return f"""reverse_proxy {endpoints} {{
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
  }}"""


class Traefik:
    name = "traefik"

    def version(self) -> list[str]:
        return [tools.path_of("traefik"), "version"]

    def command(self, site: Site) -> Command:
        # JSON is YAML too. Traefik watches the directory, so the file must appear whole.
        file, partial = site.directory / "routes" / "routes.yaml", site.directory / "routes.partial"
        file.parent.mkdir(exist_ok=True)
        partial.write_text(json.dumps(self._routes(site)))
        partial.replace(file)
        ports = {"http": f"{site.http_port}", "https": f"{site.https_port}", "raw": f"{site.tcp_port}"}
        ports |= {
            feature.name: f"{port}/udp" if feature.relay == "udp" else f"{port}" for feature, port in site.relays()
        }
        command = [tools.path_of("traefik"), f"--providers.file.filename={file}", "--global.checknewversion=false"]
        command += [f"--accesslog.filepath={site.directory}/access.log", "--accesslog.bufferingsize=100"]
        if site.managed:
            command += ["--api.insecure", "--metrics.prometheus"]
            ports["traefik"] = f"{site.admin_port}"
        command += [f"--entrypoints.{name}.address=127.0.0.1:{port}" for name, port in ports.items()]
        return [*command, f"--serverstransport.maxidleconnsperhost={_KEPT}"], {"GOMAXPROCS": "1"}

    @staticmethod
    def _routes(site: Site) -> dict:
        # Traefik sets the X-Forwarded headers and X-Real-IP by itself.
        routes: dict[str, dict] = {}

        def add(protocol: str, name: str, entry: str, endpoints: tuple[str, ...], **router: object) -> None:
            servers = [{"url": f"http://{one}"} if protocol == "http" else {"address": one} for one in endpoints]
            section = routes.setdefault(protocol, {"routers": {}, "services": {}})
            section["routers"][name] = {"service": name, "entryPoints": [entry], **router}
            section["services"][name] = {"loadBalancer": {"servers": servers}}

        add("http", "http", "http", site.endpoints, rule=f"Host(`{HOST}`)")
        add("tcp", "raw", "raw", site.endpoints, rule="HostSNI(`*`)")
        if site.certificate:
            add("http", "https", "https", site.endpoints, rule=f"Host(`{HOST}`)", tls={"options": "default"})
            files = {"certFile": str(site.certificate.chain), "keyFile": str(site.certificate.key)}
            routes["tls"] = {"stores": {"default": {"defaultCertificate": files}}}
        for feature in site.features:
            name, to = feature.name, (feature.endpoint,)
            if feature.relay == "udp":
                add("udp", name, name, to)
            elif feature.relay == "tcp":
                add("tcp", name, name, to, rule="HostSNI(`*`)")
            elif feature.relay == "tls":
                add("tcp", name, name, to, rule=f"HostSNI(`{feature.domain}`)", tls={"passthrough": True})
            else:
                add("http", name, "https", to, rule=f"Host(`{feature.domain}`)", tls={"options": "default"})
            if feature.traefik:
                routes["http"].setdefault("middlewares", {})[name] = feature.traefik
                routes["http"]["routers"][name]["middlewares"] = [name]
        return routes


@dataclass
class Scrimp:
    """Our jar with the options that the package and the image give it."""

    name: str
    jar: Path
    java: str
    options: str = ""  # further options of the JVM, which override the packaged ones
    archives: Path | None = None  # directory for those of classes
    memory: str | None = None  # limits.memory; None for the default of this jar on a machine of 512 MB

    def command(self, site: Site) -> Command:
        return _server(self, "lb", site.directory, _configuration(site, self.memory))

    def program(self, role: str, configuration: Path) -> list[str]:
        options = [*packaged_options(self.java, self.jar, role, configuration, self.archives), *self.options.split()]
        return [self.java, *options, "-jar", str(self.jar)]


@dataclass
class Native:
    """Our native executable."""

    name = "native"

    executable: Path
    memory: str = MACHINE_MEMORY_LIMIT  # limits.memory

    def command(self, site: Site) -> Command:
        return _server(self, "lb", site.directory, _configuration(site, self.memory))

    def program(self, role: str, configuration: Path) -> list[str]:
        return [str(self.executable)]


Ours = Scrimp | Native
Peer = Nginx | HAProxy | Caddy | Traefik | Ours
OTHERS = {peer.name: peer for peer in (Nginx(), HAProxy(), Caddy(), Traefik())}


def _server(ours: Ours, role: str, directory: Path, configuration: dict, *flags: str) -> Command:
    file = directory / "scrimp.json"
    file.write_text(json.dumps(configuration, indent=2))
    # The default state directory belongs to the machine's real load balancer.
    variables = {"STATE_DIRECTORY": str(directory / "state")}
    return [*ours.program(role, file), role, *flags, "-c", str(file)], variables


def tunnel_backend(ours: Ours, site: Site, directory: Path) -> Command:
    """Returns the backend that serves the site's feature `tunnel`."""
    tunnel = site.feature("tunnel")
    configuration = {"bind-address": "127.0.0.1", "port": 0, "admin-address": "off", "tunnel": "on"}
    configuration |= {"cluster-secret": _CLUSTER_SECRET, "applications": [_local_application(site, tunnel)]}
    return _server(ours, "backend", directory, configuration, "--join", f"127.0.0.1:{site.tunnel_port}")


def _local_application(site: Site, feature: Feature) -> dict:
    port = int(feature.endpoint.rpartition(":")[2])
    return {"name": feature.name, "port": port, "domains": [feature.domain], "listen-port": site.https_port}


def _configuration(site: Site, memory: str | None) -> dict:
    web = {"name": "web", "listen-port": site.http_port, "protocol": "http", "domains": [HOST]}
    backends = [web, {"name": "raw", "listen-port": site.tcp_port, "protocol": "tcp"}]
    configuration = {
        "bind-address": "127.0.0.1",
        "port": site.tunnel_port,
        "provider": "dummy",
        "resolver": "dummy",
        "admin-address": f"127.0.0.1:{site.admin_port}",
        "limits": {"header-bytes": "32k", "header-count": 100, "connections": 20000},
        "timeouts": {
            "client-header": "10s",
            "client-idle": "600s",
            "connect": "3s",
            "first-byte": "60s",
            "drain": "1s",
        },
    }
    if memory:
        configuration["limits"]["memory"] = memory
    if site.certificate:
        backends.append({**web, "name": "web-by-tls", "listen-port": site.https_port})
        configuration |= {
            "certificates": [{"chain": str(shown.chain), "key": str(shown.key)} for shown in site.certificates()],
            "plain-ports": [site.http_port],
            "https-redirect-port": "off",
        }
    configuration["static-backends"] = [{**backend, "address": list(site.endpoints)} for backend in backends]
    if site.tunnel_port:
        configuration["cluster-secret"] = _CLUSTER_SECRET
    if site.managed:
        return configuration | {"application-config-dir": str(_write_application_files(site))}
    return configuration | _feature_settings(site) if site.features else configuration


def _write_application_files(site: Site) -> Path:
    directory = site.directory / "apps.d"
    directory.mkdir(exist_ok=True)
    for feature in site.features:
        keys = _local_application(site, feature) | dict(feature.scrimp)
        lines = (f"{key}: {json.dumps(value)}\n" for key, value in keys.items() if key != "name")
        (directory / f"{feature.name}.yaml").write_text("".join(lines))
    return directory


def _feature_settings(site: Site) -> dict:
    applications, settings = [], {"allowed-dirs": [str(site.directory.parent)]}
    for feature in site.features:
        if feature.name == "tunnel":
            continue  # Its backend announces it.
        application = {"name": feature.name, "listen-port": site.relay_ports.get(feature.name, site.https_port)}
        if feature.relay not in ("tcp", "udp"):
            application["domains"] = [feature.domain]
        if feature.relay:
            application["protocol"] = feature.relay
        if feature.endpoint:
            application["address"] = feature.endpoint
        application |= feature.scrimp
        applications.append(application)
        if feature.plain:
            applications.append(application | {"name": f"{feature.name}-plain", "listen-port": site.http_port})
        settings |= feature.scrimp_settings
    return settings | {"applications": applications}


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
