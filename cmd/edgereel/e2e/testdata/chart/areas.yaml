# Three areas. The voters of ap listen on another port, and eu-west has an edge.
cluster: prod
operators: [{id: acme, jurisdiction: MT, area: eu}]
nodes:
  - {node: eu-1, region: eu-west, area: eu, address: "192.0.2.11:7443"}
  - {node: eu-2, region: eu-central, area: eu, address: "192.0.2.12:7443"}
  - {node: eu-3, region: eu-north, area: eu, address: "192.0.2.13:7443"}
  - {node: eu-4, region: eu-west, address: "192.0.2.14:7443"}
  - {node: us-1, region: us-east, area: us, address: "192.0.2.21:7443"}
  - {node: us-2, region: us-central, area: us, address: "192.0.2.22:7443"}
  - {node: us-3, region: us-north, area: us, address: "192.0.2.23:7443"}
  - {node: ap-1, region: ap-south, area: ap, address: "192.0.2.31:443"}
  - {node: ap-2, region: ap-central, area: ap, address: "192.0.2.32:443"}
  - {node: ap-3, region: ap-east, area: ap, address: "192.0.2.33:443"}
voters: [eu-1, eu-2, eu-3, us-1, us-2, us-3, ap-1, ap-2, ap-3]
