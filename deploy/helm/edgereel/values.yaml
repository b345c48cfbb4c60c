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
  # change the size after installation, see docs/operate/kubernetes.md.
  storage: {size: 100Gi, class: "", accessMode: ReadWriteOncePod}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  # Additional entries for the container's `env`, such as EDGEREEL_TELEMETRY_LOG_LEVEL.
  env: []
  # Only during a restore: an image with sh and tar, such as BusyBox. A voter with an empty
  # volume then waits for its data; see docs/operate/kubernetes.md#restore-a-backup.
  restoreImage: ""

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

# These apply if the plan gives the region's nodes a browser URL; see docs/reference/browser.md.
browser:
  # Additional annotations for the Service RELEASE-games, to which games_url must resolve.
  gamesAnnotations: {}

# The target and the recipients come from the plan; see docs/operate/backup.md#schedule-the-drill.
backup:
  # A Secret with the target's credentials_file and ca_file. Voters and the drill mount it at
  # /etc/edgereel-backup.
  secret: ""
  # NetworkPolicy `to` entries for the target's port. An empty list allows any address.
  egressTo: []
  drill:
    # A Secret with the backup's private key as backup-key.txt. It enables the CronJob, so
    # set it in one region only.
    identitySecret: ""
    # In UTC. The alerts expect a drill every day.
    schedule: "0 3 * * *"
    timeoutSeconds: 43200
    resources: {cpu: "2", memory: 8Gi}
    # Space on the pod's host for the restored ledger.
    scratchSize: 20Gi
    # Additional flags of `edgereel backup drill`, such as --signer=HEX or --json.
    args: []
    nodeSelector: {}
    tolerations: []
    env: []

# See docs/reference/analytics.md.
analytics:
  # A Secret with cluster.json, its CA, and the files that config names. It is mounted at
  # /etc/edgereel-analytics and starts the service in this release.
  secret: ""
  # The keys of analytics.yaml. The chart sets cluster, admin, listen and report_secret.
  # Without a database, each new pod fills a temporary SQLite file from the whole feed.
  config: {}
  # More than one replica needs PostgreSQL as config.database.
  replicas: 1
  resources: {cpu: "1", memory: 1Gi}
  nodeSelector: {}
  tolerations: []
  env: []
  # NetworkPolicy `egress` rules for the sinks. DNS and the plan's ports are always allowed.
  egress: []
  # A Secret with report.secret, which the voters and the service share. It enables reports,
  # which also need config.tls or url. Voters trust any certificate that this Secret has.
  reportSecret: ""
  # Where this region's voters find the service, over HTTPS. The default is this release's Service.
  url: ""
  # NetworkPolicy `from` entries for the report port, besides this release's voters.
  reportsFrom: []

# See docs/operate/kubernetes.md#monitor. Prometheus also needs networkPolicy.adminFrom.
metrics:
  # Creates the ConfigMap RELEASE-scrape, with a scrape configuration for a plain Prometheus.
  scrapeConfig: false
  # Creates a PodMonitor for the Prometheus Operator.
  podMonitor: false
  # The labels by which your Prometheus selects PodMonitors.
  podMonitorLabels: {}

networkPolicy:
  # NetworkPolicy `from` entries for ports 7444 and 9481, which serve metrics without
  # authentication. An empty list denies all access.
  adminFrom: []
  # Additional NetworkPolicy `egress` rules, such as for a key provider or a trace
  # collector. DNS and the plan's ports are always allowed.
  egress: []
