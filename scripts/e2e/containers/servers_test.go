//go:build e2e && linux

package containers

import "fmt"

// This file has the jobs for the other servers: resolver, gate, wallet and connector.

// registerOrganisations is a script for the numbered steps under "The other servers". It needs the shell variable inner_registry.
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

func (o *operator) deployOtherServers() {
	o.t.Helper()
	o.follow("The other servers")
	o.shell(fmt.Sprintf("export DCANN_RETRY=2m DCANN_REGISTRY=$(%s); inner_registry=%s", o.engine.registryURLs, o.engine.innerRegistry) +
		registerOrganisations)

	o.follow("Start them")
}

func startOtherServers(o *operator) {
	o.deployOtherServers()

	passport := string(o.passports[0])
	answer := o.shell(fmt.Sprintf("dcann resolve --retry 2m --registry $(%s) %s", o.engine.resolverURL, passport))
	o.wantOutput("the resolver", answer, passport)

	// Wait for each server's first scheduled backup.
	o.shell("until " + o.engine.gateCommand + "backup list | grep ^backup; do sleep 2; done")
	if o.engine == compose {
		o.shell("until docker compose exec -T connector-backup dcann backup list | grep ^backup; do sleep 2; done")
	}
}

// restoreGate blocks a customer after the last backup, and then destroys the gate's data and revocation journal. Only the
// journal's copy in the bucket records the block.
func restoreGate(o *operator) {
	onGate := o.engine.gateCommand
	customer := string(o.passports[0])

	o.shell(onGate + "gate place add " + customer + " notes accounts/1")
	o.shell(onGate + "gate backup")
	o.shell(onGate + "gate block " + customer)
	o.awaitInBucket("gate/changes-journal", "block")
	o.wantBucketEncrypted()

	o.follow("Verify a gate's backup")
	o.shell(o.engine.deleteGate)
	o.wantOutput("the plan", o.follow("Restore a gate"), "--accept-journal-copy")

	customers := o.shell(onGate + "gate customer list -o json | jq -c .")
	o.wantOutput("the restored gate", customers, customer)
	o.wantOutput("the restored gate", customers, `"status":"blocked"`)
}
