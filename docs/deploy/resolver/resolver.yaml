# Settings of dcann resolver, for Compose and for Kubernetes.
listen: 0.0.0.0:7420
shutdown-delay: 5s
trust: trust.txt # or zone and zone-root
registry: https://registry.example
data: /var/lib/dcann/data
log-format: json
