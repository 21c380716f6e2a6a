# Posts each alert to a webhook as JSON, when it fires and when it resolves.
route:
  receiver: webhook
  group_by: [alertname]
  # Long enough for GatewayDown to arrive and mute the alerts that it causes.
  group_wait: 30s
  group_interval: 30s
  repeat_interval: 4h

receivers:
  - name: webhook
    webhook_configs:
      - url: http://127.0.0.1:5001/alerts
        send_resolved: true

# Without the gateway, every sensor looks silent.
inhibit_rules:
  - source_matchers: [alertname = GatewayDown]
    target_matchers: [alertname = SensorSilent]
