# An attestor of identity links (docs/apps/links.md). Paths are from this file's directory.
data: /var/lib/dcann-attestor
http: :443
shutdown-delay: 5s
tls-cert: attestor.crt
tls-key: attestor.key
# Your organisation, and a sign key of its record.
attestor: did:dcann:xz:bciqd5lspvuwjfzknd5ye6wotcnxbiyqv3upf3szih35g36u5km5ripy
sign-key: attestor-sign.pem
kind: mobile
oidc-issuer: https://login.example
oidc-client-id: dcann
# oidc-client-secret-file: oidc-secret.txt
# Or, for private_key_jwt, oidc-client-key: a key file.
wallet-url: https://wallet.example/
# For all countries, set zone and zone-root in place of these two.
trust: trust.txt
registry: https://registry.example
