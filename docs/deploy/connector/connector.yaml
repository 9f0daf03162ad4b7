# Settings of dcann connector, for Compose. dcann connector init writes the keys, the secrets and your own values.
company: YOUR-IDENTIFIER
sign-key: sign.pem
url: https://shop.example/passport
http: 0.0.0.0:7480
shutdown-delay: 5s
api: 0.0.0.0:7481 # for your applications alone
monitor: 0.0.0.0:7482
trust: trust.txt # or zone and zone-root
registry: https://registry.example
data: /var/lib/dcann/data
log-format: json
wallets: {Example Wallet: "https://wallet.example/"}
scope-defaults: {purpose: ServiceProvision, life: P365D, retention: P30D, action: [read, subscribe]}
scopes: {profile: {}, email: {}}
applications:
  app:
    secret-file: app.secret
    redirect-uris: ["https://shop.example/callback"]
    scopes: [profile, email]
