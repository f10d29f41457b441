# One load balancer and three backends that find it by its name:
#   docker compose -f app/dist/docker/examples/three-backends.yaml up --build
#   curl http://127.0.0.1:8080/
name: scrimp-three

x-member: &member
  restart: unless-stopped
  # More than the drain time.
  stop_grace_period: 40s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  environment:
    SCRIMP_CLUSTER_NAME: hello
    # Only containers that mount this volume can join. 'with-secret' makes the file at the first start.
    SCRIMP_CLUSTER_SECRET_FILE: /shared/cluster-secret
  # The cluster's port, 9999, is published nowhere.
  networks: [cluster]

services:
  lb:
    <<: *member
    image: scrimp-lb
    build:
      context: ../../../..
      dockerfile: app/dist/docker/Dockerfile
    entrypoint: [with-secret, scrimp]
    command: [lb]
    # The load balancer takes three quarters of this limit. With less, it saves memory at the cost of speed.
    # mem_limit: 256m
    volumes:
      - ./lb.json:/config/scrimp.json:ro
      - data:/data
      - secret:/shared
    ports:
      # PUBLISH=80 opens port 80 of every address of the host.
      - "${PUBLISH:-127.0.0.1:8080}:8080"
      # With certificates, add "8443:8443". For HTTP/3, also add "8443:8443/udp".

  backend:
    <<: *member
    image: scrimp-lb-hello
    build:
      context: ../../../..
      dockerfile: app/dist/docker/Dockerfile
      target: hello
    entrypoint: [with-secret, /opt/hello/start.sh]
    volumes:
      - ./backend.json:/config/scrimp.json:ro
      - secret:/shared:ro
    deploy:
      replicas: 3

networks:
  cluster:
    driver: bridge

volumes:
  data:
  secret:
