# An example configuration for one cluster. Replace the targets with your nodes, or copy
# these sections into your own configuration.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [edgereel.rules.yaml]

scrape_configs:
  - job_name: edgereel
    # Each target is a node's `addresses.admin`. The alerts and the dashboard need these
    # labels.
    static_configs:
      - {targets: ["10.0.1.5:7444"], labels: {cluster: prod, region: eu-west, node: eu-west-1}}
      - {targets: ["10.0.2.5:7444"], labels: {cluster: prod, region: us-east, node: us-east-1}}
      - {targets: ["10.0.3.5:7444"], labels: {cluster: prod, region: ap-south, node: ap-south-1}}

  # Add this job if you run the analytics service. Each target is an instance's `admin`.
  # - job_name: edgereel-analytics
  #   static_configs:
  #     - {targets: ["10.0.4.5:9481"], labels: {cluster: prod}}
