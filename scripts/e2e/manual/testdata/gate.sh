# shellcheck shell=bash disable=SC2034 # the page uses the variables
# A gate with encrypted backups and one customer, Bob. Alice has only a passport.
start_registry
for key in provider alice bob; do dcann key new --out $key.pem; done
dcann key new --out /etc/dcann/gate-key.pem
provider=$(dcann org create --rotation provider.pem --sign-key /etc/dcann/gate-key.pem --name Vault --role provider \
  --endpoint https://vault.example/)
dcann org accredit --accreditation-key D/accreditation.pem --yes "$provider"
alice=$(dcann passport create --rotation alice.pem)
bob=$(dcann passport create --rotation bob.pem)

dcann trust >/etc/dcann/trust.txt
age-keygen -o D/backup-key.txt
mkdir -p /var/backups/dcann-gate /var/lib/dcann-revocations
cat >/etc/dcann/gate.yaml <<END
data: /var/lib/dcann-gate
revocations: /var/lib/dcann-revocations/revocations
http: 127.0.0.1:7430
monitor: 127.0.0.1:7431
provider: $provider
sign-key: gate-key.pem
trust: trust.txt
refresh: 1s
backup-dir: /var/backups/dcann-gate
backup-recipients: [$(age-keygen -y D/backup-key.txt)]
END
start_unit dcann-gate
dcann gate place add --config /etc/dcann/gate.yaml "$bob" notes accounts/1
