plan: |
  cluster: prod
  nodes:
    - {node: a, region: eu-west, address: "192.0.2.11:7443"}
    - {node: b, region: eu-west, address: "192.0.2.12:7443"}
  voters: [a]
  backup:
    target: {url: "s3://backups/edgereel", endpoint: "https://127.0.0.1:9000", region: eu, credentials_file: /etc/edgereel-backup/credentials}
backup:
  secret: s3
  egressTo: [{ipBlock: {cidr: 192.0.2.0/24}}]
  drill:
    identitySecret: private-key
    args: [--json]
    nodeSelector: {pool: batch}
    tolerations: [{key: batch, operator: Exists}]
    env: [{name: GOMEMLIMIT, value: 7GiB}]
