# The project of traefik.sh. The image has only BusyBox, so the programs are mounted from the machine.
name: move

x-application: &application
  image: hello
  command: [/usr/bin/python3, -IS, /move/traefik.py, serve]
  volumes: [/usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, /srv/move:/move:ro]
  stop_signal: KILL

services:
  traefik:
    image: hello
    command:
      - /move/traefik
      - --providers.docker.exposedbydefault=false
      - --providers.docker.defaultrule=Host(`move-{{ index .Labels "com.docker.compose.service" }}.example.com`)
      - --providers.file.filename=/move/file.yaml
      - --entrypoints.web.address=:80
      - --entrypoints.websecure.address=:443
      - --entrypoints.websecure.http.tls=true
      - --entrypoints.lan.address=:8443
    ports: ["80:80", "443:443"]
    volumes: [/run/docker.sock:/var/run/docker.sock, /usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, /srv/move:/move:ro]
    stop_signal: KILL
    labels:
      - traefik.enable=true
      - traefik.http.middlewares.https.redirectscheme.scheme=https
      - traefik.http.middlewares.https.redirectscheme.permanent=true
      - traefik.http.middlewares.staff.basicAuth.users=anna:$$apr1$$rfxpN3Vi$$cbVxIMrEBfobWLmHO9hAP.,ben:$$2y$$05$$aNEue26gy8YXNOqnx12goeutL6XUD6wzbBOqI/1VMB6mjqU01.eJK
      - traefik.http.middlewares.staff.basicAuth.removeHeader=true
  plain:
    <<: *application
    labels: [traefik.enable=true]
  password:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.routers.http.rule=Host(`auth.example.com`)
      - traefik.http.routers.http.entrypoints=web
      - traefik.http.routers.http.middlewares=https
      - traefik.http.routers.auth.rule=Host(`auth.example.com`)
      - traefik.http.routers.auth.entrypoints=websecure
      - traefik.http.routers.auth.middlewares=staff@docker
      - traefik.http.routers.hook.rule=Host(`auth.example.com`) && PathPrefix(`/hook`)
      - traefik.http.routers.hook.entrypoints=websecure
      - traefik.http.routers.lan.rule=Host(`lan.example.com`)
      - traefik.http.routers.lan.entrypoints=lan
  networks:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.middlewares.here.ipallowlist.sourcerange=10.0.0.1, 203.0.113.7/24
      - traefik.http.middlewares.there.ipwhitelist.sourcerange=192.0.2.0/24,fd00::/8
      - traefik.http.routers.here.rule=Host(`allow.example.com`)
      - traefik.http.routers.here.middlewares=here
      - traefik.http.routers.there.rule=Host(`deny.example.com`)
      - traefik.http.routers.there.middlewares=here,there,staff
      - traefik.http.routers.late.rule=Host(`late.example.com`)
      - traefik.http.routers.late.middlewares=staff,there
  paths:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.middlewares.strip.stripprefix.prefixes=/api,/api/v1,/old
      - traefik.http.middlewares.zip.compress=true
      - traefik.http.routers.strip.rule=Host(`strip.example.com`)
      - traefik.http.routers.strip.middlewares=strip,zip
  headers:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.middlewares.first.headers.customRequestHeaders.X-Test-Order=first
      - traefik.http.middlewares.first.headers.customRequestHeaders.X-Test-Removed=
      - traefik.http.middlewares.first.headers.customRequestHeaders.X-Forwarded-Proto=https
      - traefik.http.middlewares.first.headers.customResponseHeaders.X-Order=first {host} $$uri 5%
      - traefik.http.middlewares.first.headers.customResponseHeaders.X-Powered-By=
      - traefik.http.middlewares.second.headers.customRequestHeaders.X-Test-Order=second
      - traefik.http.middlewares.second.headers.customResponseHeaders.X-Order=second
      - traefik.http.middlewares.second.headers.frameDeny=true
      - traefik.http.middlewares.second.headers.browserXssFilter=true
      - traefik.http.middlewares.second.headers.contentTypeNosniff=true
      - traefik.http.middlewares.second.headers.contentSecurityPolicy=default-src 'self'
      - traefik.http.middlewares.second.headers.referrerPolicy=same-origin
      - traefik.http.middlewares.second.headers.stsSeconds=31536000
      - traefik.http.middlewares.second.headers.stsIncludeSubdomains=true
      - traefik.http.middlewares.second.headers.stsPreload=true
      - traefik.http.middlewares.cors.headers.accessControlAllowOriginList=https://a.test,https://b.test
      - traefik.http.middlewares.cors.headers.accessControlAllowMethods=GET, PUT
      - traefik.http.middlewares.cors.headers.accessControlAllowHeaders=Content-Type
      - traefik.http.middlewares.cors.headers.accessControlAllowCredentials=true
      - traefik.http.middlewares.cors.headers.accessControlMaxAge=100
      - traefik.http.routers.headers.rule=Host(`headers.example.com`)
      - traefik.http.routers.headers.middlewares=first,second
      - traefik.http.routers.cors.rule=Host(`cors.example.com`)
      - traefik.http.routers.cors.middlewares=cors
  site:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.routers.site.rule=Host(`shared.example.com`)
      - traefik.http.routers.site.entrypoints=websecure
      - traefik.http.routers.site-http.rule=Host(`shared.example.com`)
      - traefik.http.routers.site-http.entrypoints=web
      - traefik.http.routers.site-http.middlewares=temporary
      - traefik.http.routers.staff.rule=Host(`shared.example.com`) && PathPrefix(`/staff`)
      - traefik.http.routers.staff.entrypoints=websecure
      - traefik.http.routers.staff.middlewares=staff
      - traefik.http.middlewares.temporary.redirectscheme.scheme=https
  admin:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.routers.admin.rule=Host(`shared.example.com`) && PathPrefix(`/admin/`)
      - traefik.http.routers.admin.entrypoints=websecure
      - traefik.http.routers.admin.middlewares=admins
      - traefik.http.middlewares.admins.basicauth.users=anna:$$apr1$$rfxpN3Vi$$cbVxIMrEBfobWLmHO9hAP.
      - traefik.http.middlewares.admins.basicauth.realm=Back office
      - traefik.http.middlewares.admins.basicauth.headerField=X-Test-User
  tool:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.routers.tool.rule=Host(`shared.example.com`) && PathPrefix(`/tool`)
      - traefik.http.routers.tool.priority=1000
      - traefik.http.routers.tool.middlewares=tool
      - traefik.http.middlewares.tool.headers.customRequestHeaders.X-Test-Router=tool
  fallback:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.routers.fallback.rule=Host(`priority.example.com`)
      - traefik.http.routers.fallback.priority=1
      - traefik.http.routers.fallback.middlewares=fallback
      - traefik.http.middlewares.fallback.headers.customRequestHeaders.X-Test-Router=fallback
  preferred:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.routers.preferred.rule=Host(`priority.example.com`)
      - traefik.http.routers.preferred.middlewares=preferred
      - traefik.http.middlewares.preferred.headers.customRequestHeaders.X-Test-Router=preferred
  oauth:
    <<: *application
    command:
      - /move/oauth2-proxy
      - --http-address=:4180
      - --client-id=unused
      - --client-secret=unused
      - --email-domain=*
      - --htpasswd-file=/move/htpasswd
      - --cookie-secret=0123456789abcdef0123456789abcdef
      - --reverse-proxy
      - --set-xauthrequest
    labels:
      - traefik.enable=true
      - traefik.http.routers.oauth.rule=Host(`sso.example.com`) && PathPrefix(`/oauth2/`)
      - traefik.http.services.oauth.loadbalancer.server.port=4180
      - traefik.http.middlewares.oauth.forwardauth.address=http://oauth:4180/oauth2/auth
      - traefik.http.middlewares.oauth.forwardauth.trustForwardHeader=true
      - traefik.http.middlewares.oauth.forwardauth.authResponseHeaders=X-Auth-Request-User
      - traefik.http.middlewares.secured.chain.middlewares=oauth,retry@file
  sso:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.routers.sso.rule=Host(`sso.example.com`)
      - traefik.http.routers.sso.middlewares=secured@docker
      - traefik.http.routers.sso-api.rule=Host(`sso.example.com`) && PathPrefix(`/api`)
      - traefik.http.routers.sso-api.middlewares=upload
      - traefik.http.routers.sso-keys.rule=Host(`sso.example.com`) && PathPrefix(`/api/keys`)
      - traefik.http.routers.sso-keys.middlewares=oauth
      - traefik.http.middlewares.upload.buffering.maxRequestBodyBytes=1000
