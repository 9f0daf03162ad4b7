package coalition

import (
	"bytes"
	"context"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

const questions = `{"v":1,"id":"savings","every":"month","by":{"age":[18,40]},"edges":[0,10,20],
"texts":{"en":{"title":"Savings","age":"Age","value":"Savings"}}}`

// fixture is a coalition with a real gate. The coalition has its own clock, so that periods can pass without grants expiring.
type fixture struct {
	*testing.T
	*Coalition
	world  *gatetest.World
	vault  *gatetest.Vault
	self   gatetest.Organisation
	config Config
	file   string
	now    time.Time
}

// newFixture starts a coalition on 1 January 2027, and advances to the 20th. Call it within gatetest.RunInSynctest.
func newFixture(t *testing.T, links ...grant.LinkAsk) *fixture {
	w := gatetest.NewWithHTTPS(t)
	s := &fixture{
		T:     t,
		world: w,
		vault: w.NewVault(nil),
		self:  w.NewCompany(nil),
		file:  filepath.Join(t.TempDir(), "rows"),
		now:   time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC),
	}

	r := w.NewResolver()
	s.config = Config{
		Signer:    s.self.Signer,
		Company:   company.New(s.self.Signer, r, company.Options{Transport: w.Transport}),
		Resolver:  r,
		Marker:    s.file + ".published",
		Questions: rogue.Must(compare.ParseQuestions([]byte(questions))),
		Listing: grant.Listing{
			Tags: []string{"compare"},
			Ask: grant.Ask{
				Life:       90,
				Links:      links,
				Permission: grant.Permission{Class: []string{gatetest.Purchases}, Purpose: gatetest.Purpose},
			},
		},
		Providers:  func(context.Context) ([]registry.ID, error) { return []registry.ID{s.vault.ID}, nil },
		Poll:       time.Hour,
		Wait:       6 * time.Hour,
		MaxMembers: 100,
		Log:        slog.New(slog.DiscardHandler),
		Now:        func() time.Time { return s.now },
	}
	t.Cleanup(s.config.Company.Close)

	s.must(s.restart(nil))
	s.now = s.now.AddDate(0, 0, 19)
	s.must(s.PollAndPublish(t.Context()))
	return s
}

// restart reopens the store, and creates a new Coalition on it. The wrap function, if not nil, wraps the store first.
func (s *fixture) restart(wrap func(storage.Rows) storage.Rows) (err error) {
	if s.config.Rows != nil {
		s.must(s.config.Rows.Close())
	}
	rows := rogue.Must(boltdb.Open(s.file))
	s.Cleanup(func() { rows.Close() })
	s.config.Rows = rows
	if wrap != nil {
		s.config.Rows = wrap(rows)
	}
	s.Coalition, err = New(s.Context(), s.config)
	return err
}

func (s *fixture) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *fixture) get(target string) *httptest.ResponseRecorder {
	answer := httptest.NewRecorder()
	s.Handler().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, target, nil))
	return answer
}

// servedTable returns the signed table that the coalition serves, or "".
func (s *fixture) servedTable() string { return s.get(compare.PathTables).Body.String() }

// request returns the grant request from the coalition's published offer.
func (s *fixture) request() *grant.Request {
	return rogue.Must(grant.ParseOffer(string(bytes.TrimSpace(s.get(grant.PathOffers).Body.Bytes())))).Request()
}

// The function answer returns an answer file. Its parameters are indexes of the age and value ranges in the questions.
func answer(age, value int) string {
	served := rogue.Must(rogue.Must(compare.ParseQuestions([]byte(questions))).CanonicalJSON())
	return string(rogue.Must(compare.ParseQuestions(served)).EncodeAnswer(compare.Answer{"age": age, "value": value}))
}

// storeAnswer stores an answer in a new strand. It returns an unsigned grant that covers the strand and accepts the coalition's
// offer.
func (s *fixture) storeAnswer(p gatetest.Passport, v *gatetest.Vault, strand, text string) grant.Content {
	path := p.AddStrand(v, strand, registry.Granted, gatetest.Purchases).Strand.Path
	if text != "" {
		s.must(p.SessionAt(v).Put(s.Context(), path, compare.AnswerFile, vault.Upload{Body: bytes.NewBufferString(text), Size: -1}))
	}
	return s.request().Approve(v.ID, []string{path}, 1, 0, s.world.Now())
}

// addMember creates a holder who has stored this answer at v, and granted it to the coalition.
func (s *fixture) addMember(v *gatetest.Vault, text string) (gatetest.Passport, *grant.Grant) {
	p := s.world.NewPassport()
	return p, p.GiveGrant(v, s.storeAnswer(p, v, "answer", text))
}

// nextPeriod ends the current period, and checks that its table is published with the given outcomes.
func (s *fixture) nextPeriod(want map[GrantOutcome]int) {
	s.Helper()
	s.now = s.Status().Due
	s.must(s.PollAndPublish(s.Context()))
	s.expectPublished(want)
}

func (s *fixture) expectPublished(want map[GrantOutcome]int) {
	s.Helper()
	status := s.Status()
	if c := status.Count; c == nil || !c.Published || c.Period != status.Published || !maps.Equal(c.Outcomes, want) {
		s.Fatalf("got the count %+v, and %s is published, want %v", c, status.Published, want)
	}
}

// exactCounts returns the counts before noise.
func (s *fixture) exactCounts() []int64 {
	cells, _ := s.tally(rogue.Must(s.readAll(s.Context())), nil)
	return cells
}
