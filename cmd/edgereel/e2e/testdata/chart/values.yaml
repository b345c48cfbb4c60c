# What is empty by default, and the forms of address that plan.yaml does not have.
plan: |
  nodes:
    - {node: a, region: eu-west, address: "a.example:443"}
    - {node: b, region: eu-west, address: "[2001:db8::1]:8443"}
  voters: [a]
imagePullSecrets: [{name: images}]
voters: &role
  storage: {class: fast, accessMode: ReadWriteOnce}
  priorityClassName: system-cluster-critical
  nodeSelector: {pool: games}
  tolerations: [{key: games, operator: Exists}]
  env: [{name: EDGEREEL_TELEMETRY_LOG_LEVEL, value: warn}]
edges: *role
service:
  annotations: {pool: all}
  nodeAnnotations: {a: {pool: own}}
networkPolicy:
  adminFrom: [{podSelector: {matchLabels: {app: prometheus}}}]
  egress: [{ports: [{port: 8200}]}]
