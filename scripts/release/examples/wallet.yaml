# A host of the wallet for browsers (docs/apps/wallet.md). Paths are from this file's directory.
data: /var/lib/dcann-wallet
# Passkeys belong to this name, so never change it.
host-name: wallet.example
listen: :443
shutdown-delay: 5s
tls-cert: wallet.crt
tls-key: wallet.key
# For all countries, set zone and zone-root in place of these two.
trust: trust.txt
registry: https://registry.example
