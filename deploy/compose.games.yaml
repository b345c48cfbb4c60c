# Adds one address in front of all nodes to compose.yaml, for browser.games_url. See
# docs/reference/browser.md, and adapt the ports in games.haproxy.cfg to your plan.
services:
  games:
    image: haproxy:lts-alpine
    network_mode: host
    restart: on-failure
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    volumes: ["./games.haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro,z"]
