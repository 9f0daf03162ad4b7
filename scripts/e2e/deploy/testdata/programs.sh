#!/usr/bin/env bash
# Runs one of each server at the address $1, in the present directory, and keeps sending them requests.
# alerts_test.go has the ports at which they answer /metrics. $2 is an OpenID Connect provider. The other arguments
# are free ports of localhost, the only name that a record may have without HTTPS.
set -euo pipefail
h=$1 oidc=$2 gate_port=$3 attestor_port=$4 club_port=$5
export DCANN_WALLET=$PWD/wallet DCANN_RETRY=2m DCANN_PROOF_WAIT=0 DCANN_MIN_FREE=1MiB

for key in member online auditor witness; do dcann key new --out $key.pem; done
dcann cluster init --dir xa --country xa --log-host xa.example --node "n1=$h:7500,$h:7400"
dcann zone entry --cluster xa --operator Registry --contact ops@xa.example --offline >xa.json
dcann zone init --test --member member=member.pem --threshold 1 --online-key online.pem --need-auditors 1 --country xa.json \
  --auditor "$(dcann witness key --key auditor.pem --name auditor.example)@http://$h:7405" --reason test --decision 1 --out zone.json
dcann zone sign --key member.pem zone.json
dcann zone publish --dir zone --key online.pem zone.json
dcann zone keep --dir zone --data keeper --key online.pem --http "$h:7406" &
dcann witness --trust xa/trust.txt --data witness --key witness.pem --name witness.example --http "$h:7404" &
dcann health "http://$h:7406"

zone=(--zone "http://$h:7406/zone" --zone-root zone/1.root.json)
dcann audit "${zone[@]}" --data auditor --key auditor.pem --name auditor.example --http "$h:7405" &
dcann serve "${zone[@]}" --config xa/n1/node.yaml &

organisation() { # NAME ROLE FLAG...
  dcann key new --out "$1.pem" >&2
  dcann key new --out "$1-sign.pem" >&2
  id=$(dcann org create --registry "http://$h:7400" --rotation "$1.pem" --sign-key "$1-sign.pem" --name "$1" --role "${@:2}")
  dcann org status --registry "http://$h:7400" --accreditation-key xa/accreditation.pem --status active "$id" >&2
  echo "$id"
}
vault=$(organisation vault provider --endpoint "http://localhost:$gate_port/")
attestor=$(organisation attestor attestor --domain "localhost:$attestor_port")
club=$(organisation club recipient --domain "localhost:$club_port" --use NonCommercialResearch:AgeRange)
mkdir backups
dcann backup --config xa/n1/node.yaml --dir backups --min-free 0
dcann restore --rehearse scratch --trust xa/trust.txt --unattended --metrics-file rehearsal.prom backups
cat >questions.json <<'END'
{"v": 1, "id": "age", "every": "quarter", "by": {"age": [18, 50]}, "edges": [0, 10],
 "texts": {"en": {"title": "Ages", "age": "Age", "value": "Years at work"}}}
END

dcann resolver "${zone[@]}" --data resolver --follow xa --listen "$h:7401" &
dcann wallet serve "${zone[@]}" --data host --listen "$h:7402" &
dcann gate "${zone[@]}" --provider "$vault" --sign-key vault-sign.pem --data gate --http "127.0.0.1:$gate_port" --monitor "$h:7403" &
dcann attestor "${zone[@]}" --attestor "$attestor" --sign-key attestor-sign.pem --data attestor --http "127.0.0.1:$attestor_port" \
  --monitor "$h:7407" --kind mobile --oidc-issuer "$oidc" --oidc-client-id attestor &
dcann coalition "${zone[@]}" --coalition "$club" --sign-key club-sign.pem --data club --http "127.0.0.1:$club_port" --monitor "$h:7408" \
  --questions questions.json --class AgeRange &
secret=$(head -c 33 /dev/urandom | base64)
dcann connector "${zone[@]}" --company "$club" --sign-key club-sign.pem --data connector --url "http://localhost:$club_port" \
  --http "$h:7480" --api "$h:7481" --monitor "$h:7409" \
  --applications "{app: {secret: '$secret', webhook: 'http://$h:7481/none', webhook-secret: 'whsec_$secret'}}" &

while sleep 1; do
  for url in "$h:7401/v1/records/$vault" "localhost:$gate_port/dcann/none" \
    "localhost:$attestor_port/livez" "localhost:$club_port/livez" "$h:7480/livez" "$h:7481/v1/customers"; do
    curl -so /dev/null --noproxy '*' "$url" || true
  done
done
