# Settings of a Prometheus that watches the servers of compose.yaml from their machine.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [rules.yaml]
scrape_configs:
  - job_name: dcann-registry
    static_configs: [{targets: ["127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403"]}]
  - job_name: dcann-resolver
    static_configs: [{targets: ["127.0.0.1:7420"]}]
  - job_name: dcann-gate
    static_configs: [{targets: ["127.0.0.1:7431"]}]
  - job_name: dcann-wallet
    static_configs: [{targets: ["127.0.0.1:7440"]}]
  - job_name: dcann-connector
    static_configs: [{targets: ["127.0.0.1:7482"]}]
