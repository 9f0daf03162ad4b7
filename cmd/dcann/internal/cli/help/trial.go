package help

import "github.com/spf13/cobra"

// trialPage returns the help topic that walks one person through all roles. TestCommandsInDcannHelpTrialWork runs its indented
// lines as commands.
func trialPage() *cobra.Command {
	return &cobra.Command{Use: "trial", Short: "try every role on this machine", Long: trialSteps}
}

const trialSteps = `Act as operator, provider, company and holder on this machine. Run these commands in an empty directory.
In a test country such as xz, a domain can be localhost:PORT. Its URLs then begin with http://.

1. The operator starts a registry and saves its public key in a trust file.
  dcann serve --dev --country xz --data ./d &
  export DCANN_REGISTRY=http://127.0.0.1:7400 DCANN_WALLET=$PWD/wallet
  dcann trust --retry 30s > trust.txt

2. A provider and a company register.
  dcann gate init --dir vault --trust trust.txt --name "Vault One" --url http://localhost:7430/
  vault=$(sed -n 's/^provider: //p' vault/gate.yaml)
  for key in shop shop-sign; do dcann key new --out $key.pem; done
  shop=$(dcann org create --rotation shop.pem --sign-key shop-sign.pem --name "Corner Shop" --role company \
      --domain localhost:7450 --use ServicePersonalisation:PurchasesAndSpendingHabit)

3. The operator accredits both. Nothing serves their domains yet, so this skips the domain check of dcann org accredit.
  dcann org status --accreditation-key d/accreditation.pem --status active "$vault"
  dcann org status --accreditation-key d/accreditation.pem --status active "$shop"

4. A holder creates a passport. The command waits until the registry has published it, along with both accreditations.
  dcann wallet init --sheet sheet.txt

5. The provider starts its gate and invites the holder, who stores a file there.
  export DCANN_TRUST=$PWD/trust.txt
  dcann gate --config vault/gate.yaml &
  dcann health --retry 60s http://localhost:7430
  code=$(dcann gate invite --config vault/gate.yaml)
  dcann vault add purchases --class PurchasesAndSpendingHabit --provider "$vault" --invitation "$code"
  echo '{"shoes":38}' > 2026.json
  dcann vault put purchases 2026.json

6. The company requests access, the holder approves, and the company reads the file.
  link=$(dcann request --key shop-sign.pem --purpose ServicePersonalisation --class PurchasesAndSpendingHabit \
      --life P90D --redirect-uri http://localhost:7450/back "$shop")
  answer=$(dcann grant approve --yes "$link")
  dcann fetch grant --key shop-sign.pem "$link" "$answer" > alice.grant
  dcann fetch get --key shop-sign.pem alice.grant 2026.json

7. The holder reviews the receipts and revokes the grant.
  dcann receipts
  dcann grant revoke "Corner Shop"

Stop the two servers with: kill %1 %2`
