# Settings of dcann wallet serve, for Compose and for Kubernetes. Browsers must reach the registry at the same URL.
host-name: wallet.example # passkeys belong to it, so never change it
listen: 0.0.0.0:7440
shutdown-delay: 5s
trust: trust.txt # or zone and zone-root
registry: https://registry.example
data: /var/lib/dcann/data
log-format: json
