# Settings of dcann gate, for Compose and for Kubernetes.
provider: YOUR-IDENTIFIER
sign-key: sign.pem
invitations: true
http: 0.0.0.0:7430
shutdown-delay: 5s
monitor: 0.0.0.0:7431
revocations: /var/lib/dcann-revocations/revocations
trust: trust.txt # or zone and zone-root
registry: https://registry.example
data: /var/lib/dcann/data
log-format: json
