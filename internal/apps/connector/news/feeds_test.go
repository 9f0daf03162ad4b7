package news_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

func TestARestoredRegistryHidesNoSignOut(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t)
		gone, stays := s.customer(s.vault), s.customer(s.vault)
		s.Pass(11 * time.Second) // past the checks that follow a sign-in
		s.settle()
		gone.Deactivate()
		s.feed <- func(w http.ResponseWriter, _ *http.Request) { rogue.Refuse(w, registry.Conflict) }
		s.expect(gone, "granted", "signed-out")
		s.announce(stays.ID) // the connector follows the events again
		s.settle()
		s.expect(stays, "granted")
	})
}
