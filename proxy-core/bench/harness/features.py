"""How each proxy is configured for each feature. The peers get their well-known tuning."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Literal

from harness.certificate import Certificate


@dataclass(frozen=True)
class Feature:
    """An application with a domain of its own. The fields that are named after a proxy add to its forwarding."""

    name: str
    endpoint: str | None  # None if the proxy answers from files
    scrimp: Mapping[str, object] = field(default_factory=dict)  # keys of the application
    scrimp_settings: Mapping[str, object] = field(default_factory=dict)  # keys of the configuration file
    nginx: str = ""  # directives of the location, or of the stream server
    nginx_http: str = ""  # directives of the section http
    nginx_pass: str = "proxy_pass http"  # the directive that forwards, and its scheme
    haproxy: str = ""  # lines of the backend
    haproxy_server: str = ""  # options of its server
    caddy: str = ""  # lines of the site
    traefik: Mapping[str, object] | None = None  # a middleware
    relay: Literal["tcp", "tls", "udp"] | None = None  # the protocol, if the proxy does not read requests
    plain: bool = False  # whether it is also served without TLS
    certificate: Certificate | None = None  # in place of the common one

    @property
    def domain(self) -> str:
        return self.certificate.name if self.certificate else f"{self.name}.example.com"


@dataclass(frozen=True)
class Origins:
    """The addresses of the origin, and the certificate that it shows."""

    plain: str
    secure: str
    udp: str
    certificate: Certificate


# A location that sets one request header inherits none, so it has to repeat these.
NGINX_HEADERS = """proxy_set_header Host $http_host;
      proxy_set_header X-Forwarded-For $remote_addr;
      proxy_set_header X-Forwarded-Proto $scheme;
      proxy_set_header X-Forwarded-Host $http_host;
      proxy_set_header X-Forwarded-Port $server_port;
      proxy_set_header X-Real-IP $remote_addr;"""
_NGINX_OWN_HEADERS = f'{NGINX_HEADERS} proxy_set_header Connection "";'
_NGINX_BUFFERS = "proxy_buffer_size 64k; proxy_buffers 8 64k; client_body_buffer_size 256k;"
_REQUESTS_A_SECOND = 100_000  # a rate limit that no load reaches


def forwarding(origins: Origins) -> list[Feature]:
    """Returns the features that need nothing but the origin."""
    to, authority = origins.plain, origins.certificate.chain
    return [
        Feature("plain", to),
        # The request log samples each application by itself, so this one begins with its whole allowance.
        Feature("logged", to),
        Feature("bulk", to, nginx=_NGINX_BUFFERS),
        Feature("h3", to, scrimp_settings={"http3": True}),
        Feature("tunnel", to, nginx=_NGINX_BUFFERS),
        Feature(
            "https",
            origins.secure,
            scrimp={"protocol": "https", "backend-tls": {"ca": str(authority)}},
            nginx=f"{_NGINX_BUFFERS} proxy_ssl_verify on; proxy_ssl_trusted_certificate {authority};"
            f" proxy_ssl_name {origins.certificate.name};",
            nginx_pass="proxy_pass https",
            haproxy_server=f"ssl ca-file {authority}",
        ),
        Feature(
            "grpc",
            to,
            scrimp={"protocol": "h2c"},
            nginx="grpc_buffer_size 64k;",
            nginx_pass="grpc_pass grpc",
            haproxy_server="proto h2",
        ),
        Feature(
            "login",
            to,
            scrimp={"login": "sso"},
            scrimp_settings={"logins": [{"name": "sso", "url": f"http://{to}/auth", "domains": ["*.example.com"]}]},
            nginx=f"""auth_request /auth; auth_request_set $user $upstream_http_remote_user;
      {_NGINX_OWN_HEADERS} proxy_set_header Remote-User $user;
      location = /auth {{ internal; proxy_pass_request_body off; proxy_pass http://login; }}""",
        ),
        Feature(
            "rate",
            to,
            scrimp={"rate-limit": {"requests": _REQUESTS_A_SECOND}},
            nginx=f"limit_req zone=rate burst={_REQUESTS_A_SECOND} nodelay;",
            nginx_http=f"limit_req_zone $binary_remote_addr zone=rate:1m rate={_REQUESTS_A_SECOND}r/s;",
            haproxy=f"""stick-table type ip size 1k expire 10s store http_req_rate(1s)
  http-request track-sc0 src
  http-request deny if {{ sc_http_req_rate(0) gt {_REQUESTS_A_SECOND} }}""",
        ),
        _filters(to),
        Feature(
            "zip",
            to,
            scrimp={"compress": True},
            nginx=f"gzip on; {_NGINX_BUFFERS}",
            haproxy="compression algo gzip",
            caddy="encode zstd gzip",
            traefik={"compress": {"encodings": ["zstd", "gzip"]}},
        ),
        Feature(
            "cache",
            to,
            scrimp={"cache": "5s", "compress": True},
            nginx="proxy_cache pages; proxy_cache_valid 5s; proxy_cache_lock on; gzip on; gzip_vary on;",
            nginx_http="proxy_cache_path cache keys_zone=pages:1m;",
            plain=True,
        ),
        Feature("tcp", to, nginx="proxy_buffer_size 64k;", relay="tcp"),
        Feature("pass", origins.secure, relay="tls"),
        Feature("udp", origins.udp, relay="udp"),
        Feature(
            "query", origins.udp, scrimp={"timeouts": {"tunnel-idle": "1s"}}, nginx="proxy_timeout 1s;", relay="udp"
        ),
    ]


def _filters(endpoint: str) -> Feature:
    response = {"set": {"X-Frame-Options": "DENY", "Referrer-Policy": "same-origin"}, "remove": ["X-Powered-By"]}
    headers = {"request": {"set": {"X-Client": "{client}"}}, "response": response}
    return Feature(
        "filters",
        endpoint,
        scrimp={"filters": [{"when": {"paths": ["/old"]}, "rewrite": {"path": "/"}}, {"headers": headers}]},
        nginx=f"""rewrite ^/old(.*) $1 break; {_NGINX_OWN_HEADERS} proxy_set_header X-Client $remote_addr;
      add_header X-Frame-Options DENY; add_header Referrer-Policy same-origin; proxy_hide_header X-Powered-By;""",
        haproxy="""http-request replace-path /old(.*) \\1
  http-request set-header X-Client %[src]
  http-response set-header X-Frame-Options DENY
  http-response set-header Referrer-Policy same-origin
  http-response del-header X-Powered-By""",
    )


def password(endpoint: str, user: str, bcrypt: str, apr1_file: Path) -> Feature:
    return Feature(
        "password",
        endpoint,
        scrimp={"password": [f"{user}:{bcrypt}"]},
        nginx=f"auth_basic site; auth_basic_user_file {apr1_file};",
        caddy=f"basicauth {{\n    {user} {bcrypt}\n  }}",
    )


def deny_list(endpoint: str, networks: Path, geo: Path) -> Feature:
    """:param geo: the same networks in the format of nginx's module geo"""
    return Feature(
        "deny",
        endpoint,
        scrimp={"filters": [{"deny": [f"file:{networks}"]}]},
        nginx="if ($denied) { return 403; }",
        nginx_http=f"geo $denied {{ include {geo}; }}",
        haproxy=f"http-request deny if {{ src -f {networks} }}",
    )


def files(root: Path) -> Feature:
    return Feature(
        "files",
        None,
        scrimp={"files": {"dir": str(root), "listing": True}},
        nginx=f"root {root}; autoindex on; gzip on; gzip_static on; open_file_cache max=1000; output_buffers 2 64k;",
        caddy=f"root * {root}\n  encode zstd gzip\n  file_server browse {{\n    precompressed gzip\n  }}",
        plain=True,
    )


def php(root: Path, socket: Path) -> Feature:
    return Feature(
        "php",
        None,
        scrimp={"files": {"dir": str(root), "php": f"unix:{socket}"}},
        nginx=f"""fastcgi_pass unix:{socket}; fastcgi_buffers 8 64k; fastcgi_max_temp_file_size 0;
      client_body_buffer_size 256k; fastcgi_param SCRIPT_FILENAME {root}$uri; fastcgi_param QUERY_STRING $args;
      fastcgi_param REQUEST_METHOD $request_method; fastcgi_param CONTENT_LENGTH $content_length;
      fastcgi_param REQUEST_URI $request_uri; fastcgi_param REMOTE_ADDR $remote_addr;""",
    )


def near_end(tunnel: Feature, far_port: int) -> Feature:
    """No peer has a tunnel. A second nginx behind TLS stands in, because it does the same for each request and byte."""
    return replace(tunnel, endpoint=f"127.0.0.1:{far_port}", nginx_pass="proxy_pass https")
