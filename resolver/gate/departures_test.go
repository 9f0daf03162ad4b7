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
func TestACustomerWhoHasLeftIsNotBilledAsActive(t *testing.T) {
	t.Parallel()
	const stays, leaves = "active active active active", "active active left left"
	deletePlace := func(s *journalled) { s.is("", s.holder().DeletePlace(s.Context(), "purchases", s.path)) }
	addPlace := func(s *journalled) { s.alice.AddStrand(s.vault, "other", registry.Granted) }
	var goBack func(bool)
	for name, c := range map[string]struct {
		february, april func(*journalled)
		bills           string
	}{
		"deletes her last place":  {deletePlace, nil, leaves},
		"moves without a word":    {func(s *journalled) { s.alice.Swap(s.strand.Digest, "") }, nil, leaves},
		"closes without a word":   {func(s *journalled) { s.alice.Deactivate() }, nil, leaves},
		"comes back":              {deletePlace, addPlace, "active active left active"},
		"keeps another place":     {func(s *journalled) { addPlace(s); deletePlace(s) }, nil, stays},
		"brings her place back":   {func(s *journalled) { deletePlace(s); s.bringBack("") }, nil, stays},
		"has an unreachable home": {func(s *journalled) { s.World.Fail(s.alice.ID, gatetest.Down) }, nil, stays},
		"leaves before a rollback": {func(s *journalled) { goBack = s.snapshot(); deletePlace(s) },
			func(s *journalled) { goBack(true); s.compared() }, leaves},
		"leaves an earlier release": {func(s *journalled) {
			deletePlace(s)
			s.is("", s.rows.Update(s.Context(), func(tx storage.Tx) error { return tx.Delete("m/" + string(s.alice.ID)) }))
		}, nil, leaves},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.Bubble(t, func(t *testing.T) {
				s := newJournalled(t, nil)
				s.Pass(40 * day)
				c.february(s)
				s.Pass(5 * day)
				s.is("", s.vault.Gate.Sweep(t.Context()))
				s.Pass(55 * day)
				if c.april != nil {
					c.april(s)
				}
				var bills []string
				s.is("", s.vault.Gate.Customers().Each(t.Context(), func(c gate.Customer) error {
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
