package server

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// resolverOf returns a resolver for a registry with these nodes.
func resolverOf(t *testing.T, r *rogue.Registry, nodes ...string) *Server {
	t.Helper()
	trust := []byte("log " + r.VerifierKey() + "\nquorum none\n")
	config := Config{
		Data:    t.TempDir(),
		MinFree: 1,
		Trust:   rogue.Must(proof.ParseTrust(trust)),
		Pinned:  rogue.Must(resolver.Pinned(trust, nodes...)),
	}
	s := rogue.Must(Open(config, slog.New(slog.DiscardHandler)))
	t.Cleanup(func() { s.Close() })
	return s
}

func explore(s *Server, route string) string {
	answer := httptest.NewRecorder()
	s.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/explorer/"+route, nil))
	return answer.Body.String()
}

func writeJSON(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", wire.TypeJSON)
	w.Write(rogue.Must(wire.Encode(body)))
}

// sparseList is a fake node whose organisation list has pages 0 to 4. All pages are empty, except that page 2 lists the vault.
// Requests fail for page number failsAt and all later pages.
func sparseList(r *rogue.Registry, failsAt int) http.HandlerFunc {
	view := r.SealAndSnapshot()
	return func(w http.ResponseWriter, request *http.Request) {
		if request.URL.Path != wire.PathOrganisations {
			view.ServeHTTP(w, request)
			return
		}
		number, _ := strconv.Atoi(request.FormValue(wire.ParamAfter))
		if number >= failsAt {
			rogue.WriteProblem(w, registry.Unavailable)
			return
		}

		var page wire.OrganisationPage
		if number == 2 {
			page.Organisations = []wire.Record{{ID: r.Vault, Head: r.HeadOperation(r.Vault).Name}}
		}
		if number < 4 {
			page.Next = strconv.Itoa(number + 1)
		}
		writeJSON(w, page)
	}
}

func TestIncompleteProviderListIsReported(t *testing.T) {
	r := rogue.New()
	down, node := rogue.NewNode(), rogue.NewNode()
	defer down.Close()
	defer node.Close()
	s := resolverOf(t, r, down.URL, node.URL)
	country := s.Countries(t.Context())[0]

	for _, test := range []struct {
		failsAt, vaults int
		complete        bool
	}{{1, 0, false}, {3, 1, false}, {5, 1, true}} {
		node.SetHandler(sparseList(r, test.failsAt))

		found, err := s.ActiveOrganisations(t.Context(), country, registry.RoleProvider)
		if len(found) != test.vaults || (err == nil) != test.complete {
			t.Errorf("%+v: got %d providers, %v", test, len(found), err)
		}

		page := explore(s, "organisations?country="+string(country.Code))
		warns := strings.Contains(page, "This list is incomplete")
		if strings.Count(page, "record?id=") != test.vaults || warns == test.complete || strings.Contains(page, "lists no accredited") {
			t.Errorf("%+v: the explorer shows\n%s", test, page)
		}
	}

	for limit, want := range []error{client.ErrTooManyOrganisations, nil} {
		if listed, err := s.listActive(t.Context(), country, registry.RoleProvider, limit); len(listed) != limit || !errors.Is(err, want) {
			t.Errorf("limit %d: got %v, %v, want the error %v", limit, listed, err, want)
		}
	}
}

func TestProviderListOmitsSuspendedProvider(t *testing.T) {
	r := rogue.New()
	node := rogue.NewNode()
	defer node.Close()
	s := resolverOf(t, r, node.URL)
	r.SetVaultStatus(merkle.TypeSuspended, registry.OrgSuspended)
	node.SetHandler(sparseList(r, 5))

	found, err := s.ActiveOrganisations(t.Context(), s.Countries(t.Context())[0], registry.RoleProvider)
	if len(found) != 0 || err != nil {
		t.Errorf("got %d providers and the error %#v, want none and nil", len(found), err)
	}
}
