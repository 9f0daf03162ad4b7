# A coalition (docs/apps/comparison.md). Paths are from this file's directory.
data: /var/lib/dcann-coalition
http: :443
shutdown-delay: 5s
tls-cert: coalition.crt
tls-key: coalition.key
# Your organisation, and a sign key of its record.
coalition: did:dcann:xz:bciqd5lspvuwjfzknd5ye6wotcnxbiyqv3upf3szih35g36u5km5ripy
sign-key: coalition-sign.pem
questions: questions.json
class: AgeRange,FinancialStatus
# For all countries, set zone and zone-root in place of these two.
trust: trust.txt
registry: https://registry.example
