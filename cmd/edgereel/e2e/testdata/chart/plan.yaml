cluster: prod
shards: 3
operators: [{id: acme, jurisdiction: MT}]
nodes:
  - {node: eu-1, region: eu-west, zone: eu-west-1a, address: "192.0.2.11:7443"}
  - {node: eu-2, region: eu-west, zone: eu-west-1b, address: "192.0.2.12:7443"}
  - {node: eu-3, region: eu-west, zone: eu-west-1a, address: "192.0.2.13:7443"}
  - {node: eu-4, region: eu-west, zone: eu-west-1c, address: "192.0.2.14:7443"}
  - {node: us-1, region: us-east, zone: 1, address: "192.0.2.21:7443"}
  - {node: us-2, region: us-east, address: "192.0.2.22:7443"}
  - {node: ap-1, region: ap-south, address: "192.0.2.31:7443"}
voters: [eu-1, eu-2, us-1, us-2, ap-1]
