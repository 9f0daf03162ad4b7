//go:build e2e && linux

package containers

import "fmt"

// This file has the jobs of the servers beside the registry.

// registerOrganisations does the numbered steps under "The other servers". It needs the variable inner_registry.
const registerOrganisations = `
dcann key new --out ~/rotation.pem
provider=$(dcann org create --rotation ~/rotation.pem --sign-key gate/sign.pem --name Vault --role provider \
  --jurisdiction fr --domain vault.example --endpoint https://vault.example/)
dcann org status --accreditation-key country/D/accreditation.pem --status active $provider
company=$(dcann org create --rotation ~/rotation.pem --sign-key connector/sign.pem --name Shop --role recipient \
  --jurisdiction fr --domain shop.example --use ServiceProvision:Name+EmailAddress)

sed -i s/YOUR-IDENTIFIER/$provider/ gate/gate.yaml
sed -i s/YOUR-IDENTIFIER/$company/ connector/connector.yaml
for part in resolver gate wallet connector; do
  sed -i s,https://registry.example,$inner_registry, $part/$part.yaml
done
`

func startOtherServers(o *operator) {
	o.follow("The other servers")
	o.shell(fmt.Sprintf("export DCANN_RETRY=2m DCANN_REGISTRY=$(%s); inner_registry=%s", o.engine.registryURLs, o.engine.innerRegistry) +
		registerOrganisations)

	o.follow("Start them")

	passport := string(o.passports[0])
	answer := o.shell(fmt.Sprintf("dcann resolve --retry 2m --registry $(%s) %s", o.engine.resolverURL, passport))
	o.wantOutput("the resolver", answer, passport)

	// Each volume for backups gets its first one by the schedule.
	o.shell("for dir in /srv/backups/*; do until ls $dir/*.backup.age; do sleep 1; done; done")
}

// restoreGate blocks a customer after the last backup, and then loses both data and journal. Only the journal's copy has the block.
func restoreGate(o *operator) {
	onGate := "on gate"
	if o.engine.name == "Kubernetes" {
		onGate = "kubectl -n dcann-gate exec gate-0 -c backup -- dcann"
	}
	customer := string(o.passports[0])

	o.shell(onGate + " gate place add " + customer + " notes accounts/1")
	o.shell(onGate + " gate backup --dir /var/backups/dcann --recipients-file /etc/dcann/recipients.txt")
	o.shell(onGate + " gate block " + customer)
	o.shell("until grep block /srv/backups/gate/journal-*; do sleep 1; done")
	o.shell(o.engine.deleteJournal)

	o.follow("Restore a gate")

	customers := o.shell(onGate + " gate customer list -o json | jq -c .")
	o.wantOutput("the restored gate", customers, customer)
	o.wantOutput("the restored gate", customers, `"status":"blocked"`)
}
