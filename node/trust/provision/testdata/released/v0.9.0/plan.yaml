cluster: prod
operators: [{id: acme, jurisdiction: MT, area: north, min_cycle_ms: 2500, second_approver: true}]
approvals: by-token
nodes:
  - {node: eu-1, region: eu, area: north, zone: eu-1a, address: "eu.example:7443", listen: "0.0.0.0:8443", admin: "127.0.0.1:8444", browser: "https://eu.play.example", browser_listen: "0.0.0.0:9443"}
  - {node: us-1, region: us, area: north, address: "us.example:7443", browser: "https://us.play.example"}
  - {node: ap-1, region: ap, area: north, address: "ap.example:7443"}
  - {node: af-1, region: af, area: south, address: "af.example:7443"}
  - {node: au-1, region: au, area: south, address: "au.example:7443"}
  - {node: br-1, region: br, area: south, address: "br.example:7443"}
  - {node: ca-1, region: ca, address: "ca.example:7443"}
  - {node: sa-edge, region: sa, address: "sa.example:7443"}
voters: [eu-1, us-1, ap-1, af-1, au-1, br-1, ca-1]
shards: 6
backup:
  target: {url: "s3://backups/prod", endpoint: "https://s3.example", region: eu-1, credentials_file: s3.ini, ca_file: s3.pem}
  recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
  retention_hours: 48
  interval_seconds: 2.5
analytics: {url: "https://analytics.example:9480", secret_file: report.secret}
browser: {games_url: "https://*.games.example", cert: web.pem, key: web-key.pem, open_games: [comet-spins]}
checks: {budget_cpu_seconds: 600, workers: 3, suspend_overpaying: true}
storage: {local_bytes: 200000000000, archive: {folder: /srv/archive, after_hours: 1.5}}
seamless_wallets: [{operator: nova, url: "https://wallet.example/pam", key_file: /etc/edgereel/nova.key, promo_types: true}]
telemetry: {log_level: debug, otlp_endpoint: "http://127.0.0.1:4318", trace_ratio: 0.5}
