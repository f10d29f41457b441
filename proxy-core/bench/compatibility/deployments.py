"""The proxies of `compat`. Unlike those of `run` they are not tuned: each has only what the application needs."""

import json
from dataclasses import dataclass
from pathlib import Path

from harness import tools
from harness.certificate import Certificate
from harness.origin import nginx_main, temporary_paths
from harness.scenarios import HOST


@dataclass(frozen=True)
class Application:
    endpoints: int = 1
    threads: int = 1  # of the one worker of gunicorn
    grpc: bool = False
    sticky: bool = False
    health_path: str | None = None
    long_pauses: bool = False  # nginx and HAProxy need longer timeouts for them


@dataclass(frozen=True)
class Deployment:
    """One application behind one proxy, which clients reach by HTTPS."""

    application: Application
    directory: Path
    certificate: Certificate
    port: int
    endpoint_ports: tuple[int, ...]

    @property
    def endpoints(self) -> list[str]:
        return [f"127.0.0.1:{port}" for port in self.endpoint_ports]


def nginx(site: Deployment) -> list[str]:
    """It has neither cookies for sessions nor health checks."""
    application = site.application
    configuration = site.directory / "nginx.conf"
    configuration.write_text(f"""{nginx_main(site.directory)}
events {{ }}
http {{
  access_log off; {temporary_paths(site.directory)}
  client_max_body_size 0;
  {"grpc_read_timeout 1h; grpc_send_timeout 1h; client_body_timeout 1h;" if application.long_pauses else ""}
  upstream application {{
    {"ip_hash;" if application.sticky else ""}
    {" ".join(f"server {endpoint};" for endpoint in site.endpoints)}
  }}
  server {{
    listen 127.0.0.1:{site.port} ssl http2;
    ssl_certificate {site.certificate.chain}; ssl_certificate_key {site.certificate.key};
    location / {{ {"grpc_pass grpc" if application.grpc else "proxy_pass http"}://application; }}
  }}
}}
""")
    return [tools.path_of("nginx"), "-e", f"{site.directory}/error.log", "-c", str(configuration)]


def haproxy(site: Deployment) -> list[str]:
    """The timeouts are those of Debian's file."""
    application = site.application
    options = ("proto h2 " if application.grpc else "") + ("check" if application.health_path else "")
    servers = "\n".join(f"  server s{i} {address} cookie s{i} {options}" for i, address in enumerate(site.endpoints))
    timeout = "1h" if application.long_pauses else "50s"
    configuration = site.directory / "haproxy.cfg"
    configuration.write_text(f"""listen application
  mode http
  timeout connect 5s
  timeout client {timeout}
  timeout server {timeout}
  bind 127.0.0.1:{site.port} ssl crt {site.certificate.both} alpn h2,http/1.1
  {"cookie endpoint insert indirect nocache" if application.sticky else ""}
  {f"option httpchk GET {application.health_path}" if application.health_path else ""}
{servers}
""")
    return [tools.path_of("haproxy"), "-db", "-f", str(configuration)]


def scrimp(java: str, jar: Path, site: Deployment) -> list[str]:
    application = site.application
    backend = {"name": "application", "listen-port": site.port, "domains": [HOST], "address": site.endpoints}
    if application.grpc:
        backend["protocol"] = "h2c"
    if application.sticky:
        backend["sticky"] = True
    if application.health_path:
        backend["health"] = {"path": application.health_path}
    settings = {
        "bind-address": "127.0.0.1",
        "port": 0,
        "provider": "dummy",
        "resolver": "dummy",
        "admin-address": "127.0.0.1:0",
        "static-backends": [backend],
        "tls-chain-location": str(site.certificate.chain),
        "tls-key-location": str(site.certificate.key),
        "https-redirect-port": "off",
        "state-dir": str(site.directory / "state"),
    }
    configuration = site.directory / "scrimp.json"
    configuration.write_text(json.dumps(settings, indent=2))
    return [java, "-jar", str(jar), "lb", "-c", str(configuration)]
