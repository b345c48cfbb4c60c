# Runs three regions on one host. First run `edgereel cluster init --out prod` in this
# directory, with a plan that uses this host's addresses.
#
# Set EDGEREEL_USER to the owner of prod: "$(id -u):$(id -g)", or 0:0 for rootless podman.
name: edgereel

x-node: &node
  image: edgereel
  build: {context: ., dockerfile: image/Containerfile}
  user: ${EDGEREEL_USER:?set it to the owner of the node directories, as UID:GID}
  # Nodes must be reachable at the plan's addresses over UDP and TCP.
  network_mode: host
  command: [node, --config, /var/lib/edgereel/node.yaml]
  restart: on-failure
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits: {nofile: 65536, core: 0}

services:
  eu-west-1:
    <<: *node
    volumes: ["./prod/nodes/eu-west-1:/var/lib/edgereel:Z"]
  us-east-1:
    <<: *node
    volumes: ["./prod/nodes/us-east-1:/var/lib/edgereel:Z"]
  ap-south-1:
    <<: *node
    volumes: ["./prod/nodes/ap-south-1:/var/lib/edgereel:Z"]

  # `docker compose --profile analytics up` starts it; see docs/reference/analytics.md.
  analytics:
    <<: *node
    profiles: [analytics]
    command: [analytics, run, --config, /var/lib/edgereel/analytics.yaml]
    volumes: ["./analytics:/var/lib/edgereel:Z"]
