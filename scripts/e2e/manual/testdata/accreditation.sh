# shellcheck shell=bash
# Three organisations apply, and a fourth has lost its domain since it was accredited.
start_registry
domain=localhost:8087
dcann key new --out applicant.pem
cp applicant.pem firm.pem
apply() { dcann org create --rotation applicant.pem --role recipient "$@"; }
firm=$(apply --name "Firm 1" --domain $domain --use Marketing:Interest)
impostor=$(apply --name "Firm l GmbH" --use Marketing:Health)
shop=$(apply --name "Tea Shop" --domain $domain --use Marketing:Location)
bakery=$(apply --name "Old Bakery" --domain $domain)

mkdir -p www/.well-known
echo "$bakery" >www/.well-known/dcann-organisation
start_server site python3 -m http.server --bind 127.0.0.1 --directory www "${domain#*:}"
until curl -sf http://$domain/.well-known/dcann-organisation; do sleep 1; done
dcann org accredit --accreditation-key D/accreditation.pem --yes "$bakery"
printf '%s\n' "$firm" "$shop" 'contact: anna@firm.example' >www/.well-known/dcann-organisation
export impostor notice=3s
