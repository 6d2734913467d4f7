# A configuration of Prometheus for one cluster; docs/operate/monitoring.md says how to make its user.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: harper
    # For operationsApi.network.securePort, add "scheme: https" and "tls_config: {ca_file: FILE}".
    basic_auth: {username: prometheus, password_file: harper-password}
    static_configs:
      - targets: ['localhost:9925']
