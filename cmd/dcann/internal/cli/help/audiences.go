package help

import "github.com/spf13/cobra"

// An audience is one kind of user.
type audience struct {
	name, singular string // the names that "dcann help NAME" accepts
	title          string // used in the heading of the command group
	commands       string // commands that "dcann --help" describes, in the order of use
	byName         string // further commands, which "dcann --help" lists only by name
	steps          string // the help page; indented lines are shell commands
}

// The method page returns the audience's help topic. A help topic is a cobra command with help text and nothing to run.
func (a audience) page() *cobra.Command {
	return &cobra.Command{Use: a.name, Aliases: []string{a.singular}, Short: "first steps for " + a.title, Long: a.steps}
}

const nameRegistry = `These steps need a real registry and real domains. To try them on this machine, follow "dcann help trial".

Set the URL of your country's registry.
  export DCANN_REGISTRY=https://registry.example
`

// audiences lists the audiences in the order that "dcann --help" shows them. Each command belongs to one audience.
var audiences = []audience{{
	name: "operators", singular: "operator", title: "registry operators",
	commands: "cluster serve country policy backup restore zone health",
	byName:   "config systemd-unit bench",
	steps: `An operator runs a country's registry and accredits its organisations.

These steps run three nodes on this machine. To deploy them on servers, see running.md in the manual.

1. Generate keys and configuration. xa is a test country. For a real one, use its code, and your own domain.
  dcann cluster init --dir D --country xa --log-host registry.example --set manual-founding=true \
      --node n1=127.0.0.1:7501,127.0.0.1:7401 --node n2=127.0.0.1:7502,127.0.0.1:7402 \
      --node n3=127.0.0.1:7503,127.0.0.1:7403

2. Start the nodes, bootstrap the registry (only once), and check the cluster.
  for n in n1 n2 n3; do dcann serve --config D/$n/node.yaml & done
  dcann cluster found --config D/n1/node.yaml --retry 60s
  export DCANN_REGISTRY=http://127.0.0.1:7401,http://127.0.0.1:7402,http://127.0.0.1:7403
  dcann health --retry 60s
  dcann cluster status --config D/n1/node.yaml

3. Accredit an organisation, or suspend one. $org is an identifier from the queue. dcann org desk provides a web interface.
  dcann org queue
  dcann org accredit --accreditation-key D/accreditation.pem "$org"
  dcann org status --accreditation-key D/accreditation.pem --status suspended --reason "lost data" "$org"

4. Take a backup. In a real country it is encrypted, and only D/backup-key.txt opens it.
  dcann backup --config D/n1/node.yaml --to registry.backup

5. Change a limit.
  dcann policy next --key D/accreditation.pem --per-hour 20 --out policy-2.jwt
  dcann policy submit --config D/n1/node.yaml policy-2.jwt

If most nodes or their data are lost, delete nothing, and follow disaster.md in the manual.
To start a production federation, see dcann country --help. To join one, see dcann zone --help.`,
}, {
	name: "providers", singular: "provider", title: "vault providers",
	commands: "gate org key strand",
	steps: `A provider runs a vault for its customers. The vault's server is the gate.

` + nameRegistry + `
1. Get the trust file for verifying the registry's responses. Compare its key with the key that the operator has published.
  dcann trust > trust.txt

2. Write your keys and the gate's settings, and register your legal name and the gate's public URL.
   Leave out --upstream unless a WebDAV server or another service already stores your customers' files.
  dcann gate init --dir vault --trust trust.txt --name "Vault One" --url https://vault.example/ \
      --upstream https://storage.example/

3. Start the gate, and route the URL to it. It also serves the file that proves you control the domain.
  dcann gate --config vault/gate.yaml &

4. Ask the registry operator to accredit you, and wait until your status is active.
  dcann gate init --dir vault

5. Invite your customers. accounts.csv has the columns account and folder. Each customer passes their code
   to dcann vault join, or to the browser wallet. Without an upstream, leave out that column and --class.
  dcann gate invite --config vault/gate.yaml accounts.csv --class PersonalDocuments --out invitations.csv

6. List your customers and take a backup.
  dcann gate customer list --config vault/gate.yaml
  dcann gate backup --config vault/gate.yaml --to vault.backup`,
}, {
	name: "companies", singular: "company", title: "companies",
	commands: "resolve resolver watch trust connector request fetch",
	byName:   "token vocabulary shape attest attestor coalition",
	steps: `A company looks up its customers' passports. With a customer's grant, it reads the data in their vault.

` + nameRegistry + `
Get the trust file for verifying the registry's responses. Compare its key with the key that the operator has published.
  dcann trust > trust.txt
  export DCANN_TRUST=$PWD/trust.txt

To keep your customers' keys and endpoints fresh, watch their list. This needs no registration.
dcann watch --help says how to apply each line to your database.
  dcann watch customers.csv --table > events.jsonl &

For a web application, run a connector. Your application then needs only an OpenID Connect client.
The first command registers your company and prints the remaining steps.
  dcann connector init --dir connector --name "Corner Shop" --url https://shop.example/passport \
      --scope profile,purchases --redirect-uri https://shop.example/callback --webhook https://shop.example/webhook
  dcann connector --config connector/connector.yaml &

Without a connector:

1. Generate two keys. The first controls your record, and the second signs your requests.
  dcann key new --out shop.pem
  dcann key new --out sign.pem

2. Register, and declare which data you need and why.
  dcann vocabulary purchases
  shop=$(dcann org create --rotation shop.pem --sign-key sign.pem --name "Corner Shop" --role company \
      --domain shop.example --use ServicePersonalisation:PurchasesAndSpendingHabit)

3. Serve the file described by dcann org create, and ask the registry operator to accredit you.
   Wait until your status is active.
  dcann org show "$shop"

4. Create a request and send the link to the customer.
  link=$(dcann request --key sign.pem --purpose ServicePersonalisation --class PurchasesAndSpendingHabit \
      --life P90D --redirect-uri https://shop.example/back "$shop")

5. Fetch the grant and read the data. $answer is the URL that the customer was redirected to.
  dcann fetch grant --key sign.pem "$link" "$answer" > alice.grant
  dcann fetch ls --key sign.pem alice.grant
  dcann fetch get --key sign.pem alice.grant 2026.json

To publish a request to all holders, see dcann offer --help.`,
}, {
	name: "holders", singular: "holder", title: "holders",
	commands: "wallet vault grant receipts passport",
	byName:   "link offer wish owed compare sign submit",
	steps: `A holder owns a passport, stores data in a vault, and decides which companies can read it.

` + nameRegistry + `
1. Create a passport. Print the recovery sheet, keep it safe, and delete the file.
  dcann wallet init --sheet sheet.txt

2. Choose a provider, and store a file in its vault. $provider is an identifier from the list.
   If the provider has given you an invitation, add --invitation CODE to dcann vault add.
   If it already stores your files, run dcann vault join CODE instead.
  dcann org list --role provider --status active
  dcann vault add purchases --class PurchasesAndSpendingHabit --provider "$provider"
  dcann vault put purchases 2026.json

3. Approve a company's request. $link is the link that the company has given you.
  dcann grant approve "$link"

4. See who has access and who has used it. Revoke a grant by company name.
  dcann grant list
  dcann receipts
  dcann grant revoke "Corner Shop"

To change your vault, move the strand. $other is the new provider's identifier.
  dcann strand move --to "$other" purchases

If you lose your device, recover the passport with your recovery sheet.
  dcann wallet recover sheet.txt

dcann passport, key, sign, submit and the rest of strand are for holders who manage their keys manually.`,
}, {
	name: "verification", singular: "verifiers", title: "verification",
	commands: "prove verify audit witness evidence",
	steps: `Anyone can verify a registry's responses against its log. $id is a passport's or an organisation's identifier.

` + nameRegistry + `
1. Get a trust file. Compare its key with the key that the operator has published.
  dcann trust > trust.txt
  export DCANN_TRUST=$PWD/trust.txt

2. Look up one identifier or a list, and watch for changes. Every response is verified.
  dcann resolve "$id"
  dcann resolve customers.csv
  dcann watch customers.csv --until-now

3. Save a proof and verify it offline.
  dcann prove "$id" > bundle.json
  dcann verify bundle.json

4. Check the whole log against the rules.
  dcann audit --data ./audit --once "$DCANN_REGISTRY"

dcann resolver serves verified lookups over HTTP. dcann witness cosigns a log.`,
}}
