package server

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The registry lists both a provider and a passport as withheld. The explorer honours the list only for an organisation that is
// provably suspended or revoked.
func TestExplorerWithholdsOnlyInactiveOrganisations(t *testing.T) {
	const reference = "case &lt;12&gt;"
	labels := map[registry.OrgStatus]string{
		registry.OrgActive: "Accredited", registry.OrgSuspended: "Suspended", registry.OrgRevoked: "Revoked",
	}
	for name, test := range map[string]struct {
		status          registry.OrgStatus
		listed, answers bool
		want            string
		hidden          bool
	}{
		"active":       {status: registry.OrgActive, listed: true, answers: true, want: "History"},
		"suspended":    {status: registry.OrgSuspended, listed: true, answers: true, want: reference, hidden: true},
		"revoked":      {status: registry.OrgRevoked, listed: true, answers: true, want: reference, hidden: true},
		"not withheld": {status: registry.OrgSuspended, answers: true, want: "History"},
		"unknown":      {status: registry.OrgSuspended, want: "Try again later", hidden: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := rogue.New()
			r.SetOrgStatus(r.Vault, test.status, 2)
			view := r.SealAndSnapshot()
			described := wire.Registry{Country: rogue.DefaultCountry, Policy: registry.DefaultPolicy(rogue.DefaultCountry)}
			if test.listed {
				described.Withheld = []wire.Withholding{{ID: r.Vault, Reference: "case <12>"}, {ID: r.Alice, Reference: "case <12>"}}
			}

			node := rogue.NewNode()
			defer node.Close()
			node.SetHandlerFunc(func(w http.ResponseWriter, request *http.Request) {
				if request.URL.Path == wire.PathRegistry && test.answers {
					writeJSON(w, described)
					return
				}
				view.ServeHTTP(w, request)
			})
			s := resolverOf(t, r, node.URL)

			page := explore(s, "record?id="+string(r.Vault))
			hidden := !strings.Contains(page, r.HeadOperation(r.Vault).Record.Name)
			if hidden != test.hidden || !strings.Contains(page, test.want) || !strings.Contains(page, ">"+labels[test.status]+"<") {
				t.Errorf("want %+v, got\n%s", test, page)
			}
			if showsDecisions := strings.Contains(page, "Registry decision"); showsDecisions == test.hidden {
				t.Errorf("decisions shown: got %v, want them unless the organisation is withheld:\n%s", showsDecisions, page)
			}
			if page := explore(s, "record?id="+string(r.Alice)); !strings.Contains(page, "Public strands") {
				t.Errorf("the passport is not shown:\n%s", page)
			}
		})
	}
}
