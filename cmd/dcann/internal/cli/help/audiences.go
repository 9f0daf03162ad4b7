package help

import "github.com/spf13/cobra"

// audience is one kind of user.
type audience struct {
	name, singular string // in dcann help NAME
	title          string // in the heading of its group
	commands       string // that dcann --help describes in its group, in the order of use
	byName         string // further commands of its group, which dcann --help only names
	steps          string // its page; indented lines are shell commands
}

// page returns a help topic: a command that has only a help.
func (a audience) page() *cobra.Command {
	return &cobra.Command{Use: a.name, Aliases: []string{a.singular}, Short: "first steps for " + a.title, Long: a.steps}
}

const nameRegistry = `These steps need a real registry and real domains. To try them on this machine, follow "dcann help trial".

Name your country's registry.
  export DCANN_REGISTRY=https://registry.example
`

// audiences begins with the users of the registry. Each command belongs to one audience.
var audiences = []audience{{
	name: "operators", singular: "operator", title: "registry operators",
	commands: "cluster serve country policy backup restore zone health",
	byName:   "config systemd-unit bench",
	steps: `An operator runs the registry of a country, and accredits its organisations.

1. Write the keys and settings of three nodes. xa is a country for tests.
  dcann cluster init --dir D --country xa --node n1=127.0.0.1:7501,127.0.0.1:7401 \
      --node n2=127.0.0.1:7502,127.0.0.1:7402 --node n3=127.0.0.1:7503,127.0.0.1:7403

2. Start the nodes, and look at the cluster.
  for n in n1 n2 n3; do dcann serve --config D/$n/node.yaml & done
  export DCANN_REGISTRY=http://127.0.0.1:7401,http://127.0.0.1:7402,http://127.0.0.1:7403
  dcann health --retry 60s
  dcann cluster status --config D/n1/node.yaml

3. Accredit an organisation, or suspend one. $org is an identifier from the queue. dcann org desk serves it as a page.
  dcann org queue
  dcann org accredit --accreditation-key D/accreditation.pem "$org"
  dcann org status --accreditation-key D/accreditation.pem --status suspended --reason "lost data" "$org"

4. Make backups.
  dcann backup --config D/n1/node.yaml --to xa.backup

5. Change a limit.
  dcann policy next --key D/accreditation.pem --per-hour 20 --out xa-2.jwt
  dcann policy submit --config D/n1/node.yaml xa-2.jwt

For a real first country with all its servers, see dcann country --help. To join others, see dcann zone --help.`,
}, {
	name: "providers", singular: "provider", title: "vault providers",
	commands: "org key gate strand",
	steps: `A provider runs a vault for its customers. The vault's server is the gate.

` + nameRegistry + `
1. Make two keys. The first owns your record, and the gate signs with the second.
  dcann key new --out vault.pem
  dcann key new --out sign.pem

2. Register, with your legal name, your domain, and the address at which customers reach the gate.
  vault=$(dcann org create --rotation vault.pem --sign-key sign.pem --name "Vault One" --role provider \
      --domain vault.example --endpoint https://vault.example/)

3. Get the trust file with which answers are verified, and start the gate. It serves the endpoint with your
   certificate, and the file that shows the domain to be yours. dcann gate --help has how to run it behind a proxy.
  dcann trust > trust.txt
  dcann gate --provider "$vault" --sign-key sign.pem --data ./vault --trust trust.txt --invitations \
      --http :443 --tls-cert cert.pem --tls-key key.pem &

4. Ask the registry's operator to accredit you. Go on when your status is active.
  dcann org show "$vault"

5. Invite a customer. She gives the code to dcann vault add.
  dcann gate invite --data ./vault

6. List your customers' places, and make backups.
  dcann gate customer list --data ./vault
  dcann gate backup --data ./vault --to vault.backup`,
}, {
	name: "companies", singular: "company", title: "companies",
	commands: "resolve resolver watch trust connector request fetch",
	byName:   "token vocabulary shape attest attestor coalition",
	steps: `A company asks a person for a grant, and then reads her data from her vault.

` + nameRegistry + `
For a web application, run a connector. Your application then needs only an OpenID Connect client.
The second command registers your company, and says what is still to do.
  dcann trust > trust.txt
  dcann connector init --dir connector --trust trust.txt --name "Corner Shop" --url https://shop.example/passport \
      --scope profile,purchases --redirect-uri https://shop.example/callback --webhook https://shop.example/webhook
  dcann connector --config connector/connector.yaml &

Without a connector:

1. Make two keys. The first owns your record, and the second signs your requests.
  dcann key new --out shop.pem
  dcann key new --out sign.pem

2. Register, and say which data you want for which purpose.
  dcann vocabulary purchases
  shop=$(dcann org create --rotation shop.pem --sign-key sign.pem --name "Corner Shop" --role recipient \
      --domain shop.example --use ServicePersonalisation:PurchasesAndSpendingHabit)

3. Serve the file that dcann org create has named, and ask the registry's operator to accredit you.
   Go on when your status is active.
  dcann org show "$shop"

4. Get the trust file with which answers are verified.
  dcann trust > trust.txt
  export DCANN_TRUST=$PWD/trust.txt

5. Make a request, and give the link to the person.
  link=$(dcann request --key sign.pem --purpose ServicePersonalisation --class PurchasesAndSpendingHabit \
      --life P90D --redirect-uri https://shop.example/back "$shop")

6. Fetch her grant, and read. $answer is the URL at which she came back.
  dcann fetch grant --key sign.pem "$link" "$answer" > alice.grant
  dcann fetch ls --key sign.pem alice.grant
  dcann fetch get --key sign.pem alice.grant 2026.json

To ask everybody at once, see dcann offer --help.`,
}, {
	name: "holders", singular: "holder", title: "holders",
	byName: "wallet vault grant receipts passport link offer wish owed compare sign submit",
	steps: `A holder owns a passport, keeps her data in a vault, and decides which company may read it.

` + nameRegistry + `
1. Get a passport. Print the recovery sheet, keep it safe, and delete the file.
  dcann wallet init --sheet sheet.txt

2. Choose a provider, and store a file in its vault. $provider is an identifier from the list.
   If the provider has given you an invitation, add --invitation CODE to dcann vault add.
  dcann org list --role provider --status active
  dcann vault add purchases --class PurchasesAndSpendingHabit --provider "$provider"
  dcann vault put purchases 2026.json

3. Answer a company's request. $link is the link that the company has given you.
  dcann grant approve "$link"

4. See who may read, and who has read. Revoke a grant by the company's name.
  dcann grant list
  dcann receipts
  dcann grant revoke "Corner Shop"

To change your vault, move the strand. $other is the new provider's identifier.
  dcann strand move --to "$other" purchases

If you lose your device, get the passport back with the sheet.
  dcann wallet recover sheet.txt

dcann passport, key, sign, submit and the rest of strand are for holders who manage their keys by hand.`,
}, {
	name: "verification", singular: "verifiers", title: "verification",
	byName: "prove verify audit witness evidence",
	steps: `Anybody can check a registry's answers against its log. $id is a passport's or an organisation's identifier.

` + nameRegistry + `
1. Get a trust file. Compare its key with the key that the operator has published.
  dcann trust > trust.txt
  export DCANN_TRUST=$PWD/trust.txt

2. Look up one identifier or a list, and follow the changes. Every answer is verified.
  dcann resolve "$id"
  dcann resolve customers.csv
  dcann watch customers.csv --until-now

3. Keep a proof, and check it offline.
  dcann prove "$id" > bundle.json
  dcann verify bundle.json

4. Check the whole log against the rules.
  dcann audit --data ./audit --once "$DCANN_REGISTRY"

dcann resolver serves verified answers over HTTP. dcann witness cosigns a log.`,
}}
