# A cluster that has grown to three voters in each region.
cluster: prod
nodes:
  - {node: eu-1, region: eu-west, address: "192.0.2.11:7443"}
  - {node: eu-2, region: eu-west, address: "192.0.2.12:7443"}
  - {node: eu-3, region: eu-west, address: "192.0.2.13:7443"}
  - {node: us-1, region: us-east, address: "192.0.2.21:7443"}
  - {node: us-2, region: us-east, address: "192.0.2.22:7443"}
  - {node: us-3, region: us-east, address: "192.0.2.23:7443"}
  - {node: ap-1, region: ap-south, address: "192.0.2.31:7443"}
  - {node: ap-2, region: ap-south, address: "192.0.2.32:7443"}
  - {node: ap-3, region: ap-south, address: "192.0.2.33:7443"}
