package gate_test

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
)

// A customer is billed as "active" up to and including the month in which they stop using their last folder, and as "left"
// afterwards. Alice joins in January 2000, when synctest's clock starts. The cases differ in what she does in February. In April,
// the provider bills all four months.
func TestCustomerWhoHasLeftIsNotBilledAsActive(t *testing.T) {
	t.Parallel()
	const stays, leaves = "active active active active", "active active left left"
	deleteFolder := func(s *journalScene) { s.noError(s.holder().DeletePlace(s.Context(), "purchases", s.path)) }
	addFolder := func(s *journalScene) { s.alice.AddStrand(s.vault, "other", registry.Granted) }
	var rollBack func(bool)
	for name, c := range map[string]struct {
		february, april func(*journalScene) // what happens in that month
		bills           string              // the expected status in each month
	}{
		"deletes her last place": {february: deleteFolder, april: nil, bills: leaves},
		"moves without telling the gate": {
			// An empty replacement removes the strand from the passport.
			february: func(s *journalScene) { s.alice.ReplaceStrand(s.strand.Digest, "") },
			april:    nil,
			bills:    leaves,
		},
		"deactivates the passport": {february: func(s *journalScene) { s.alice.Deactivate() }, april: nil, bills: leaves},
		"comes back":               {february: deleteFolder, april: addFolder, bills: "active active left active"},
		"keeps another place": {
			february: func(s *journalScene) {
				addFolder(s)
				deleteFolder(s)
			},
			april: nil,
			bills: stays,
		},
		"brings her place back": {
			february: func(s *journalScene) {
				deleteFolder(s)

				// The empty name selects the deleted folder itself.
				s.undelete("")
			},
			april: nil,
			bills: stays,
		},
		"has an unreachable home": {
			february: func(s *journalScene) { s.World.SetLookupFault(s.alice.ID, gatetest.RespondUnavailable) },
			april:    nil,
			bills:    stays,
		},
		"leaves before a rollback": {
			february: func(s *journalScene) {
				rollBack = s.snapshot()
				deleteFolder(s)
			},
			april: func(s *journalScene) {
				rollBack(withReconnect)
				s.checkForRollback()
			},
			bills: leaves,
		},
		"leaves under an earlier release": {
			february: func(s *journalScene) {
				deleteFolder(s)

				// Delete the customer row, to simulate a store from an earlier release.
				s.noError(s.rows.Update(s.Context(), func(tx storage.Tx) error { return tx.Delete("m/" + string(s.alice.ID)) }))
			},
			april: nil,
			bills: leaves,
		},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newJournalScene(t, nil)

				// Day 40 is in February, and day 100 is in April.
				s.AdvanceClock(40 * day)
				c.february(s)
				s.AdvanceClock(5 * day)
				s.noError(s.vault.Gate.RunMaintenance(t.Context()))
				s.AdvanceClock(55 * day)
				if c.april != nil {
					c.april(s)
				}

				// Alice is the only customer.
				var bills []string
				s.noError(s.vault.Gate.CustomerManager().ForEachCustomer(t.Context(), "", func(c gate.Customer) error {
					bills = append(bills, c.BillingStatusInMonth("2000-01"), c.BillingStatusInMonth("2000-02"), c.BillingStatusInMonth("2000-03"), c.BillingStatusInMonth("2000-04"))
					s.equal("unchecked", c.Unchecked, name == "has an unreachable home")
					return nil
				}))

				s.equal("status by month", strings.Join(bills, " "), c.bills)
				s.equal("status", s.customer().Status, bills[3])
			})
		})
	}
}
