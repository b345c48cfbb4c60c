cluster: /etc/edgereel/cluster.json
token: {file: /etc/edgereel/auditor.token}
admin: 127.0.0.1:9491
listen: 127.0.0.1:9490
tls: {cert_file: /etc/edgereel/reports.pem, key_file: /etc/edgereel/reports.key}
report_secret: {env: REPORT_SECRET}
database: postgres://db.example/reports
detail_retention: 400d
parquet: {url: "s3://lake/prod", endpoint: "https://s3.example", region: eu-1, credentials_file: /etc/edgereel/s3.ini, ca_file: /etc/edgereel/s3.pem, flush_interval: 2m, compact: false}
redis: {url: {env: REDIS_URL}, stream: events, max_length: 5000, from_head: true}
webhook_state: {url: "s3://state/prod", iam_role: true}
webhooks:
  - {operator: acme, name: crm, url: "https://crm.example/events", secret: {env: CRM_SECRET}, ca_file: /etc/edgereel/crm.pem, kinds: [deposit, withdraw], from_head: true, dead_letters: true}
