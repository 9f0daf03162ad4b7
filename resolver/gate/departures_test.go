package gate_test

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// She joins in January and acts in February. The provider bills January to April in April.
func TestCustomerWhoHasLeftIsNotBilledAsActive(t *testing.T) {
	t.Parallel()
	const stays, leaves = "active active active active", "active active left left"
	deletePlace := func(s *journalScene) { s.wantReason("", s.holder().DeletePlace(s.Context(), "purchases", s.path)) }
	addPlace := func(s *journalScene) { s.alice.AddStrand(s.vault, "other", registry.Granted) }
	var rollBack func(bool)
	for name, c := range map[string]struct {
		february, april func(*journalScene)
		bills           string
	}{
		"deletes her last place":  {deletePlace, nil, leaves},
		"moves without a word":    {func(s *journalScene) { s.alice.Swap(s.strand.Digest, "") }, nil, leaves},
		"closes without a word":   {func(s *journalScene) { s.alice.Deactivate() }, nil, leaves},
		"comes back":              {deletePlace, addPlace, "active active left active"},
		"keeps another place":     {func(s *journalScene) { addPlace(s); deletePlace(s) }, nil, stays},
		"brings her place back":   {func(s *journalScene) { deletePlace(s); s.undelete("") }, nil, stays},
		"has an unreachable home": {func(s *journalScene) { s.World.Fail(s.alice.ID, gatetest.Down) }, nil, stays},
		"leaves before a rollback": {func(s *journalScene) { rollBack = s.snapshot(); deletePlace(s) },
			func(s *journalScene) { rollBack(true); s.checkForRollback() }, leaves},
		"leaves an earlier release": {func(s *journalScene) {
			deletePlace(s)
			s.wantReason("", s.rows.Update(s.Context(), func(tx storage.Tx) error { return tx.Delete("m/" + string(s.alice.ID)) }))
		}, nil, leaves},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.Bubble(t, func(t *testing.T) {
				s := newJournalScene(t, nil)
				s.Pass(40 * day)
				c.february(s)
				s.Pass(5 * day)
				s.wantReason("", s.vault.Gate.Sweep(t.Context()))
				s.Pass(55 * day)
				if c.april != nil {
					c.april(s)
				}
				var bills []string
				s.wantReason("", s.vault.Gate.Customers().Each(t.Context(), func(c gate.Customer) error {
					bills = append(bills, c.StatusIn("2000-01"), c.StatusIn("2000-02"), c.StatusIn("2000-03"), c.StatusIn("2000-04"))
					s.equal(c.Unchecked, name == "has an unreachable home")
					return nil
				}))
				s.equal(strings.Join(bills, " "), c.bills)
				s.equal(s.customer().Status, bills[3])
			})
		})
	}
}
