name: scrimp
services:
  lb:
    image: ${RELEASE_IMAGE:-scrimp-lb}
    build: {context: ../../.., dockerfile: app/dist/docker/Dockerfile}
    pull_policy: never
    command: lb --docker
    env_file: [{path: .env, required: false}]
    environment: ["SCRIMP_ADMIN_ADDRESS=scrimp-admin:9494"]
    ports: ["80:80", "443:443", "443:443/udp", "9999:9999", "127.0.0.1:9494:9494"]
    networks: {default: {}, published: {aliases: [scrimp-admin]}}
    volumes: ["data:/data", "./config:/config:ro", "/var/run/docker.sock:/var/run/docker.sock"]
    extra_hosts: ["host.docker.internal:host-gateway"]
    uts: host # gives the load balancer the name of the machine
    user: root # only to join the group of the socket
    restart: unless-stopped
    stop_grace_period: 40s
networks:
  default: {name: web, external: true} # docker network create web
  # Docker publishes the ports through the network whose name comes first. Attach no application to it.
  published: {name: 0-scrimp, enable_ipv6: true, ipam: {config: [{subnet: "fd5c:a11b:7e3d:1::/64"}]}}
volumes: {data: {}}
