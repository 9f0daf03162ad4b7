package watchers

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/wire"
)

func TestAnAuditorIsUnreadyOnlyForItsOwnFaults(t *testing.T) {
	for _, c := range []struct {
		failure error
		status  int
		says    string
	}{
		{registry.Unavailable, http.StatusOK, "does not serve its log now"},
		{registry.Unverifiable, http.StatusOK, "fails the audit"},
		{audit.ErrUnknownType, http.StatusOK, "upgrade the auditor"},
		{os.ErrPermission, http.StatusServiceUnavailable, "cannot use its files"},
	} {
		p := &post{service: service.Config{Data: t.TempDir()}}
		p.readiness.setAudit("xa", lastAudit{cause: causeOf(fmt.Errorf("leaf 7: %w", c.failure))})
		answer := httptest.NewRecorder()
		mux := http.NewServeMux()
		process.Probes(mux, func() (string, error) {
			warnings, err := p.ready()
			return strings.Join(warnings, "; "), err
		})
		mux.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, wire.PathReady, nil))
		if answer.Code != c.status || !strings.Contains(answer.Body.String(), c.says) {
			t.Errorf("%v: %d %s: expected %d and %q", c.failure, answer.Code, answer.Body, c.status, c.says)
		}
	}
}
