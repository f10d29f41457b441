# The same as contract.json, the other way of writing.
bind-address: 0.0.0.0
port: 9999
cluster-name: scrimp
cluster-secret: ${SCRIMP_SECRET}
join-token: ${EXAMPLE_JOIN_TOKEN}
provider: S3
provider-config:
  bucket: b
  region: eu-west-1
  key: scrimplb
  endpoint: https://s3.example.net
resolver: auto
admin-address: 127.0.0.1:9494
load-balancer-config:
  push-period: 60s
  jitter: 5s
  tls-chain-location: /etc/ssl/chain.pem
  tls-key-location: /etc/ssl/key.pem
  certificates:
    - chain: /etc/ssl/b.pem
      key: /etc/ssl/b.key
  acme:
    email: me@example.com
    directory: https://acme.example.net/directory
    agree-to-terms: true
  https-redirect-port: 80
  plain-ports: [8080]
  allowed-listen-ports: [80, 443, 8000-8999]
  allowed-domains: ["*.example.com"]
  balance: P2C
  trusted-proxies: [10.0.0.0/8]
  static-backends:
    - name: legacy
      address: ["10.0.0.7:8080"]
      listen-port: 443
      protocol: HTTP
      domains: [old.example.com]
  limits: { header-bytes: 32k, header-count: 100, connections: 20000, memory: auto }
  timeouts: { client-header: 10s, client-idle: 60s, connect: 3s, first-byte: 10m, tunnel-idle: 1h, drain: 30s }
  access-log: { format: json, target: stdout }
backend-config:
  application-config-dir: /etc/scrimplb/apps.d
  applications:
    - name: blog
      listen-port: 443
      application-port: 8081
      protocol: http
      domains: blog.example.com
      paths: [/]
      version: 1.4.2
      weight: 100
      balance: p2c
      sticky: false
      health: { path: /healthz, interval: 5s, timeout: 2s, up: 2, down: 3 }
