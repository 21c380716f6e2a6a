# Scrapes plexo serve, and sends alerts to Alertmanager. See docs/metrics.md, "Alarms".
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [rules.yml]

scrape_configs:
  - job_name: plexo
    # Its --read-token-file. The path is relative to this file.
    authorization: { credentials_file: plexo.token }
    static_configs: [{ targets: ["127.0.0.1:5590"] }]

alerting:
  alertmanagers:
    - static_configs: [{ targets: ["127.0.0.1:9093"] }]
