# The second project of traefik.sh. One Traefik serves the labelled containers to the internet, and another serves all
# containers to the LAN.
name: move

x-application: &application
  image: hello
  command: [/usr/bin/python3, -IS, /move/traefik.py, serve]
  volumes: [/usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, /srv/move:/move:ro]
  stop_signal: KILL

x-traefik: &traefik
  image: hello
  entrypoint:
    - /move/traefik
    - --providers.docker.exposedbydefault=false
    - --entrypoints.websecure.address=:443
    - --entrypoints.websecure.http.tls=true
    - --entrypoints.homesec.address=:8443
    - --entrypoints.homesec.http.tls=true
  volumes: [/run/docker.sock:/var/run/docker.sock, /usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, /srv/move:/move:ro]
  stop_signal: KILL

services:
  traefik-public:
    <<: *traefik
    command: ["--providers.docker.constraints=Label(`traefik.external`, `true`)"]
    ports: ["203.0.113.10:443:443"]
  traefik-private:
    <<: *traefik
    command: []
    ports: ["192.168.1.1:443:443", "192.168.1.1:8443:8443"]
  labelled:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.external=true
      - traefik.http.routers.labelled.rule=Host(`labelled.example.com`)
      - traefik.http.routers.labelled.entrypoints=websecure
  unlabelled:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.routers.unlabelled.rule=Host(`unlabelled.example.com`)
      - traefik.http.routers.unlabelled.entrypoints=websecure
  home:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.external=true
      - traefik.http.routers.home.rule=Host(`home.example.com`)
      - traefik.http.routers.home.entrypoints=homesec
  both:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.external=true
      - traefik.http.routers.both.rule=Host(`both.example.com`)
      - traefik.http.routers.both.entrypoints=homesec,websecure
  unlabelled-both:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.http.routers.unlabelled-both.rule=Host(`unlabelled-both.example.com`)
      - traefik.http.routers.unlabelled-both.entrypoints=homesec,websecure
  anywhere:
    <<: *application
    labels:
      - traefik.enable=true
      - traefik.external=true
      - traefik.http.routers.anywhere.rule=Host(`anywhere.example.com`)
