# The plan that you passed to `edgereel cluster init`: --set-file plan=plan.yaml
plan: ""
# The region of the plan whose nodes this release runs.
region: ""
# NAME@sha256:DIGEST. Tags are rejected, because a restart could then change a voter's
# binary.
image: ""
imagePullSecrets: []

voters:
  # The number of voters that a drain may evict, 0 or 1. The budget covers only one
  # Kubernetes cluster, so with 1, simultaneous drains in several regions can break the
  # quorum.
  maxUnavailable: 0
  # Used as both request and limit. Checking a pushed game can use an additional 3 GiB.
  resources: {cpu: "2", memory: 8Gi}
  # An empty class selects the default StorageClass. ReadWriteOncePod needs a CSI driver. To
  # change the size after installation, see docs/kubernetes.md.
  storage: {size: 100Gi, class: "", accessMode: ReadWriteOncePod}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  # Additional entries for the container's `env`, such as EDGEREEL_TELEMETRY_LOG_LEVEL.
  env: []

edges:
  # The minimum number of edges. The maximum is the number that the plan has in this region.
  min: 1
  # The autoscaler's target CPU utilisation, as a percentage of resources.cpu.
  targetCPU: 60
  resources: {cpu: "1", memory: 1Gi}
  storage: {size: 4Gi, class: "", accessMode: ReadWriteOncePod}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  env: []

# Each node has a UDP and TCP Service at its address in the plan. An IP address is requested
# as the Service's IP. A DNS name is published through external-dns; without external-dns,
# create the record yourself.
service:
  # Use ClusterIP only if players and the other regions can reach cluster IPs.
  type: LoadBalancer
  annotations: {}
  # Additional annotations by node name: {eu-west-1: {KEY: VALUE}}.
  nodeAnnotations: {}

networkPolicy:
  # NetworkPolicy `from` entries for port 7444, which serves metrics without authentication.
  # An empty list denies all access.
  adminFrom: []
  # Additional NetworkPolicy `egress` rules, such as for a key provider or a trace
  # collector. DNS and the plan's ports are always allowed.
  egress: []
