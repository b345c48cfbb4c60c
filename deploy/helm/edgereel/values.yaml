# The text of the plan that `edgereel cluster init` was given: --set-file plan=plan.yaml
plan: ""
# The region of the plan whose nodes this release runs.
region: ""
# NAME@sha256:DIGEST. With a tag, a restart could change a voter's program.
image: ""
imagePullSecrets: []

voters:
  # How many a drain of hosts may evict, 0 or 1. A budget sees one Kubernetes cluster:
  # with 1, drains in several regions at once can take the majority.
  maxUnavailable: 0
  # Both request and limit. The check of a pushed game may take 3 GiB beside the node.
  resources: {cpu: "2", memory: 8Gi}
  # An empty class is the default one. ReadWriteOncePod needs a CSI driver.
  storage: {size: 100Gi, class: "", accessMode: ReadWriteOncePod}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  # More variables, in a container's form, such as EDGEREEL_TELEMETRY_LOG_LEVEL.
  env: []

edges:
  # The fewest that run. The most are those that the plan has in this region.
  min: 1
  # The use of the processor, in percent of resources.cpu, above which more are started.
  targetCPU: 60
  resources: {cpu: "1", memory: 1Gi}
  storage: {size: 4Gi, class: "", accessMode: ReadWriteOncePod}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  env: []

# Each node has a Service at its address in the plan, for UDP and TCP. An IP is asked for
# as the Service's own; a name is given to external-dns, or is yours to point there.
service:
  # ClusterIP is for networks in which players and the other regions reach such addresses.
  type: LoadBalancer
  annotations: {}
  # More for single nodes, by their names: {eu-west-1: {KEY: VALUE}}.
  nodeAnnotations: {}

networkPolicy:
  # Who may read metrics at port 7444, which asks for no token, as a policy's `from`.
  # Empty is nobody.
  adminFrom: []
  # Where nodes may go besides DNS and the ports of the plan, as a policy's `egress`:
  # a key service, a collector of traces.
  egress: []
