# One container that serves the other containers of this machine by their labels:
#   docker compose -f app/dist/docker/examples/hardened.yaml up -d
# Attach your containers to the network 'web', and give each a label such as scrimp.domains=blog.example.com.
name: scrimp

services:
  lb:
    image: scrimp-lb
    # For HTTPS, add: --acme
    command: [lb, --docker]
    ports: ["80:80", "443:443"]
    volumes:
      # Access to this socket is equivalent to root on the host.
      - /var/run/docker.sock:/var/run/docker.sock
      - data:/data
    networks: [web]
    restart: unless-stopped
    # More than the drain time.
    stop_grace_period: 40s
    # Only to join the group of the socket. The load balancer itself runs as user 10001.
    user: root
    cap_drop: [ALL]
    cap_add: [SETUID, SETGID]
    security_opt: ["no-new-privileges:true"]
    read_only: true
    # Docker sets this by default, and Podman does not.
    sysctls: ["net.ipv4.ip_unprivileged_port_start=0"]

networks:
  web:
    name: web

volumes:
  data:
