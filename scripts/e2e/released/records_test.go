//go:build e2e

package released_test

import (
	"syscall"

	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// The method restart stops the node that StartSingleNode started, and starts it again with s.Program.
func (s *site) restart(url string, signal syscall.Signal) {
	s.T.Helper()
	s.StopServer("xa/n1", signal)
	s.StartNode("xa/n1")
	s.AwaitResponseContaining(url+"/readyz", "")
}

// The type records holds the identifiers of the test's records, one in each state.
type records struct{ vault, shop, alice, deactivated, erased string }

// The method fill writes every kind of entry to registry xa. It calls halfway() after about half of the entries.
func (s *site) fill(halfway func()) (r records) {
	s.T.Helper()
	s.CreateKeyFiles("safe", "grants", "thief", "bob", "carol")
	s.Run("key new --alg ES256 --out phone.pem")

	// Erase a passport while the recovery window is still a second. Then lengthen the window, for the recovery below.
	r.erased = s.Run("passport create --rotation carol.pem")
	s.Run("passport deactivate --yes --key carol.pem %s", r.erased)
	r.vault = s.RegisterProvider()
	r.shop = s.RegisterCompany()
	s.RetryUntilOK(func() error {
		_, err := s.TryRun("passport erase --yes --key carol.pem %s", r.erased)
		return err
	})

	s.Run("policy next --key xa/accreditation.pem --recovery-window 72h --out policy-2.jwt")
	s.Run("policy submit --admin unix:xa/n1/data/admin.sock policy-2.jwt")

	// Alice gets a public and a private strand, and undoes the theft of her phone's key.
	r.alice = s.Run("passport create --rotation safe.pem,phone.pem --key phone.pem")
	s.Run("strand add --key phone.pem --provider %s %s %s", r.vault, sitetest.PublicStrandFlags, r.alice)
	s.Run("strand accept --key vault-sign.pem --id purchases --path s/1 %s", r.alice)

	halfway()

	granted := s.Run("strand add --key phone.pem --provider %s --id health --path s/2 %s", r.vault, r.alice)
	s.Run("strand accept --key vault-sign.pem --provider %s --strand %s --path s/2 %s", r.vault, granted, r.alice)
	theft := s.Run("passport rotate --yes --key phone.pem --rotation thief.pem %s", r.alice)
	s.Run("passport recover --yes --key safe.pem --undo %s --rotation safe.pem,phone.pem --grant-key grants.pem %s", theft, r.alice)
	s.Run("org update --yes --key vault.pem --endpoint https://new.vault.example/ %s", r.vault)
	s.Run("org update --yes --key shop.pem --use ServicePersonalisation:PurchasesAndSpendingHabit --use Marketing:Age %s", r.shop)
	r.deactivated = s.Run("passport create --rotation bob.pem")
	s.Run("passport deactivate --yes --key bob.pem %s", r.deactivated)
	s.ExpectOutput("https://new.vault.example/s/1/", "resolve %s", r.alice)
	return r
}

// lookupResponses returns a node's HTTP status and JSON body for each lookup path of the records.
func (s *site) lookupResponses(url string, r records) map[string]any {
	s.T.Helper()
	s.AwaitResponseContaining(url+"/v1/records/"+r.vault+"?consistency=linearizable", "")
	paths := []string{"/v1/organisations"}
	for _, id := range []string{r.vault, r.shop, r.alice, r.deactivated, r.erased} {
		paths = append(paths, "/v1/records/"+id, "/v1/records/"+id+"/operations", "/1.0/identifiers/"+id)
	}

	all := map[string]any{}
	for _, path := range paths {
		status, body, err := sitetest.Get(url + path)
		s.Must(err)
		all[path] = map[string]any{"status": float64(status), "body": s.DecodeJSONValues(body)}
	}
	return all
}

// expectRegistryWorks checks that xa is consistent, and that the existing keys can still change the records.
func (s *site) expectRegistryWorks(r records) {
	s.T.Helper()
	s.Run("cluster check --full --admin unix:xa/n1/data/admin.sock")
	s.ExpectOutput(`"accreditedUses"`, "resolve -o json %s", r.shop)
	s.ExpectOutput("(undone)", "passport history %s", r.alice)
	s.Run("strand remove --yes --key phone.pem --id purchases %s", r.alice)
	s.Run("org status --yes --accreditation-key xa/accreditation.pem --status suspended %s", r.vault)
}
