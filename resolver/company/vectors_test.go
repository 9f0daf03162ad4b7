package company_test

import (
	"context"
	"encoding/hex"
	"encoding/json/v2"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// vectorFile is the content of testdata/vectors.json. The README beside that file describes the fields.
type vectorFile struct {
	Company          registry.ID
	Seed             string
	Requests, Grants map[string]string
	Records          map[string]*resolver.Result
	Metadata         map[string]map[string]string
	Vectors          []vector
	StatusVectors    []vector
}

// vector is one test case. It also acts as the fake resolver (Find) and the fake gates (RoundTrip).
type vector struct {
	Name, Request, Callback, Stored string
	Records, Cached                 map[string]*resolver.Result
	Metadata                        map[string]string
	Discovery                       map[string]any
	Unmarked                        bool
	Tokens                          map[string]map[string]any
	Grant                           grant.Name
	Reason                          grant.Reason
	State                           company.State
	Successor                       *struct {
		Provider registry.ID
		Name     grant.Name
	}

	shared *vectorFile
}

func (v vector) Find(_ context.Context, id string, q resolver.Query) (*resolver.Result, error) {
	if q.Fresh {
		delete(v.Cached, id)
	}
	records := maps.Clone(v.shared.Records)
	maps.Copy(records, v.Records)
	maps.Copy(records, v.Cached)

	found := records[id]
	switch {
	case found == nil:
		return nil, &resolver.Error{Kind: resolver.Absent}
	case found.Proof.Stale && v.State == "": // the real resolver enforces this limit through Options.MaxStale
		return nil, &resolver.Error{Kind: resolver.Unreachable}
	case found.Status != registry.Active:
		return nil, &resolver.Error{Kind: resolver.Gone, Result: found}
	}
	return found, nil
}

func (v vector) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if !v.Unmarked {
		w.Header().Set(vault.HeaderGate, "1")
	}
	w.Header().Set("Content-Type", "application/json")

	var body any
	if gate, ok := strings.CutPrefix(r.URL.Path, "/.well-known/oauth-authorization-server"); ok {
		metadata := maps.Clone(v.shared.Metadata[gate])
		maps.Copy(metadata, v.Metadata)
		body = metadata
		if v.Discovery != nil {
			w.WriteHeader(http.StatusBadRequest)
			body = v.Discovery
		}
	} else {
		// The stored grant's text may be sent only to that grant's own provider.
		var wantText string
		if strings.HasPrefix(r.URL.Path, "/one/") {
			wantText = v.shared.Grants[v.Stored]
		}
		if got := r.FormValue("dcann_grant"); got != "" && got != wantText {
			return nil, errors.New("unexpected dcann_grant")
		}

		token := v.Tokens[strings.TrimSuffix(r.URL.Path, "/dcann/token")+" "+r.FormValue("scope")]
		if token["error"] != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
		body = token
	}

	err := json.MarshalWrite(w, body)
	response := w.Result()
	response.Request = r
	return response, err
}

func TestCompanyMatchesSharedTestVectors(t *testing.T) {
	t.Parallel()
	var file vectorFile
	text := rogue.Must(os.ReadFile("testdata/vectors.json"))
	if err := json.Unmarshal(text, &file, json.MatchCaseInsensitiveNames(true)); err != nil || len(file.StatusVectors) == 0 {
		t.Fatalf("read %d vectors: %v", len(file.Vectors)+len(file.StatusVectors), err)
	}

	for _, v := range file.Vectors {
		v.shared = &file
		t.Run(v.Name, v.run)
	}
	for _, v := range file.StatusVectors {
		v.shared = &file
		t.Run(v.Name, v.runStatus)
	}
}

func (v vector) newCompany(options company.Options) *company.Company {
	options.Transport = v
	key := testkit.SeededKey(rogue.Must(hex.DecodeString(v.shared.Seed)))
	c := company.New(grant.Signer{ID: v.shared.Company, KeyID: "sign-1", Key: key}, nil, options)
	c.SetFinder(v)
	return c
}

func (v vector) runStatus(t *testing.T) {
	got, err := v.newCompany(company.Options{}).Status(t.Context(), rogue.Must(grant.Parse(v.shared.Grants[v.Stored])))
	if v.State == "" {
		if grant.ReasonOf(err) != v.Reason {
			t.Errorf("got %s and the error %q (%v), want the error %q", got.State, grant.ReasonOf(err), err, v.Reason)
		}
		return
	}

	if err != nil {
		t.Fatal(err)
	}
	if got.State != v.State || got.Reason != v.Reason || got.Grant.Name != v.Grant {
		t.Errorf("got %s (%s) for %s, want %s (%s) for %s", got.State, got.Reason, got.Grant.Name, v.State, v.Reason, v.Grant)
	}
}

func (v vector) run(t *testing.T) {
	var reported grant.Name
	c := v.newCompany(company.Options{OnReplaced: func(_, g *grant.Grant) { reported = g.Name }})

	var access *company.Access
	var err error
	var successor grant.Name
	if v.Stored == "" {
		access, err = c.Accept(t.Context(), rogue.Must(grant.ParseRequest(v.shared.Requests[v.Request])), query(v.Callback))
	} else {
		stored := rogue.Must(grant.Parse(v.shared.Grants[v.Stored]))
		if v.Successor != nil {
			access, err = c.ResumeAt(t.Context(), stored, v.Successor.Provider, v.Successor.Name)
		} else {
			access, err = c.Resume(t.Context(), stored)
		}
		if v.Grant != stored.Name {
			successor = v.Grant
		}
	}

	var got grant.Name
	if err == nil {
		got = access.Grant().Name
	}
	if got != v.Grant || grant.ReasonOf(err) != v.Reason {
		t.Errorf("got the grant %q and the reason %q (%v), want %q and %q", got, grant.ReasonOf(err), err, v.Grant, v.Reason)
	}
	if reported != successor {
		t.Errorf("OnReplaced got %q, want %q", reported, successor)
	}
}
