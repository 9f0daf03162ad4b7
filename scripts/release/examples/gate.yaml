# A vault provider's gate (docs/apps/gate.md). Paths are from this file's directory.
data: /var/lib/dcann-gate
# Mount another disk at this directory, so that no snapshot rolls back both.
revocations: /var/lib/dcann-revocations/revocations
http: :443
shutdown-delay: 5s
tls-cert: gate.crt
tls-key: gate.key
# Your organisation, and a sign key of its record.
provider: did:dcann:xz:bciqd5lspvuwjfzknd5ye6wotcnxbiyqv3upf3szih35g36u5km5ripy
sign-key: gate-sign.pem
# For all countries, set zone and zone-root in place of these two.
trust: trust.txt
registry: https://registry.example
# Outside test countries, backups need the public key of age-keygen (docs/backups.md).
# backup-recipients: age1…
