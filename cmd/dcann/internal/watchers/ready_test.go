package watchers

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/server"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
)

func TestAuditorIsUnreadyOnlyForItsOwnFaults(t *testing.T) {
	for _, c := range []struct {
		failure error
		ready   bool
		says    string
	}{
		{registry.Unavailable, true, "does not serve its log now"},
		{registry.Unverifiable, true, "fails the audit"},
		{audit.ErrUnknownType, true, "upgrade the auditor"},
		{os.ErrPermission, false, "cannot use its files"},
	} {
		p := &cosigning{Env: &server.Env{Settings: &server.Settings{Service: service.Config{Data: t.TempDir()}}}}
		p.readiness.setAudit("xa", lastAudit{cause: causeOf(fmt.Errorf("leaf 7: %w", c.failure))})
		warnings, err := p.ready()
		if said := fmt.Sprint(warnings, err); (err == nil) != c.ready || !strings.Contains(said, c.says) {
			t.Errorf("%v: %s: expected ready to be %t, and %q", c.failure, said, c.ready, c.says)
		}
	}
}

func TestOnlyTheWitnessOfALoneCountryMayIdle(t *testing.T) {
	country := func(key string) federation.Country {
		return federation.Country{Status: federation.Period{Status: federation.Active}, Cosigner: federation.Cosigner{Key: key}}
	}
	lone := federation.Countries{Countries: []federation.Country{country("ours"), {Status: federation.Period{Status: federation.Left}}}}
	two := federation.Countries{Countries: []federation.Country{country("ours"), country("theirs")}}
	if !awaitsCountries(lone, "ours") || awaitsCountries(lone, "mistyped") || awaitsCountries(two, "ours") {
		t.Error("expected no warning for the listed key of a lone country, and one for any other key without work")
	}
}
