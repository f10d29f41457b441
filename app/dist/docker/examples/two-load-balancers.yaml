# Two load balancers and three backends. Nobody knows a name or an address: they meet in a shared folder.
#   docker compose -f app/dist/docker/examples/two-load-balancers.yaml up --build
#   curl http://127.0.0.1:8080/ http://127.0.0.1:8081/
name: scrimp-two

x-member: &member
  restart: unless-stopped
  # More than the drain time.
  stop_grace_period: 40s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  environment:
    SCRIMP_PROVIDER: file
    SCRIMP_PROVIDER_CONFIG_PATH: /shared/seeds.json
    # Only containers that mount this volume can join. 'with-secret' makes the file at the first start.
    SCRIMP_CLUSTER_SECRET_FILE: /shared/cluster-secret

x-load-balancer: &load-balancer
  <<: *member
  build:
    context: ../../../..
    dockerfile: app/dist/docker/Dockerfile
  entrypoint: [with-secret, scrimp]
  command: [lb]

services:
  lb-a:
    <<: *load-balancer
    volumes: ["./lb.json:/config/scrimp.json:ro", "data-a:/data", "shared:/shared"]
    ports: ["127.0.0.1:8080:8080"]

  lb-b:
    <<: *load-balancer
    volumes: ["./lb.json:/config/scrimp.json:ro", "data-b:/data", "shared:/shared"]
    ports: ["127.0.0.1:8081:8080"]

  backend:
    <<: *member
    image: scrimp-lb-hello
    build:
      context: ../../../..
      dockerfile: app/dist/docker/Dockerfile
      target: hello
    entrypoint: [with-secret, /opt/hello/start.sh]
    command: ["--app", "hello=9000@8080"]
    volumes: ["shared:/shared:ro"]
    deploy:
      replicas: 3

volumes:
  data-a:
  data-b:
  shared:
