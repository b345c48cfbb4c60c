cluster: prod
approvals: by-token
operators: [{id: acme, jurisdiction: MT}]
nodes:
  - {node: eu-1, region: eu, zone: a, address: "192.0.2.11:7443"}
  - {node: us-1, region: us, address: "192.0.2.21:7443"}
  - {node: ap-1, region: ap, address: "192.0.2.31:7443"}
  - {node: eu-e1, region: eu, address: "192.0.2.12:7443"}
  - {node: eu-e2, region: eu, address: "192.0.2.13:7443"}
  - {node: eu-e3, region: eu, address: "192.0.2.14:7443"}
voters: [eu-1, us-1, ap-1]
backup:
  target: {url: "s3://edgereel/test", endpoint: "http://198.51.100.2:9000", credentials_file: /etc/edgereel-backup/credentials}
  recipients: [RECIPIENT]
