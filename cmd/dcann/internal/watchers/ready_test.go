package watchers

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/server"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
)

func TestAnAuditorIsUnreadyOnlyForItsOwnFaults(t *testing.T) {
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
