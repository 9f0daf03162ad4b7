# A connector (docs/apps/connector.md). dcann connector init writes such a file, and those that it names.
# Paths are from this file's directory. Put PGPASSWORD into connector.env beside it.
data: /var/lib/dcann-connector
# Your company, and a sign key of its record.
company: did:dcann:xz:bciqd5lspvuwjfzknd5ye6wotcnxbiyqv3upf3szih35g36u5km5ripy
sign-key: connector-sign.pem
url: https://shop.example/passport
http: 127.0.0.1:7480 # behind the proxy of your site
shutdown-delay: 5s
trusted-proxies: 127.0.0.1
api: 127.0.0.1:7481
monitor: 127.0.0.1:7482
# For all countries, set zone and zone-root in place of these two.
trust: trust.txt
registry: https://registry.example
wallets: {Example Wallet: "https://wallet.example/"}
scope-defaults: {purpose: ServiceProvision, life: P365D, retention: P30D, action: [read, subscribe]}
scopes:
  profile: {}
  purchases: {shape: purchase, months: 12}
applications:
  app:
    secret-file: app.secret
    redirect-uris: ["https://shop.example/callback"]
    scopes: [profile, purchases]
    webhook: https://shop.example/webhook
    webhook-secret-file: app.webhook-secret
# Outside test countries, backups need the public key of age-keygen (docs/backups.md).
# backup-recipients: age1…
