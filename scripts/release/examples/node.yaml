# A registry of one node (docs/running.md). For several nodes, dcann cluster init writes this file.
# A real country's new registry waits for dcann cluster found. Paths are from this file's directory.
data: /var/lib/dcann
http: :443
shutdown-delay: 5s
tls-cert: node.crt
tls-key: node.key
policy: policy.jwt
checkpoint-key: checkpoint-key.pem
log-host: registry.example
# Outside test countries, backups need the public key of age-keygen (docs/backups.md).
# backup-recipients: age1…
