# Settings of a Prometheus that watches every kind of server from their machine. Remove the jobs of those that you do not run.
# The first five have the ports of compose.yaml, and the next three those of the packages' examples.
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
  - job_name: dcann-witness
    static_configs: [{targets: ["127.0.0.1:7410"]}]
  - job_name: dcann-audit
    static_configs: [{targets: ["127.0.0.1:7411"]}]
  - job_name: dcann-zone
    static_configs: [{targets: ["127.0.0.1:7412"]}]
  - job_name: dcann-attestor
    static_configs: [{targets: ["127.0.0.1:7461"]}] # give it this address as monitor
  - job_name: dcann-coalition
    static_configs: [{targets: ["127.0.0.1:7471"]}] # give it this address as monitor
