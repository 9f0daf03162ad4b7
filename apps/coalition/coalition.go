// Package coalition is the server for a peer comparison. It serves an offer and its questions, and tracks
// who has accepted. Once per period, it reads the members' answers through their gates, and publishes the counts with
// added noise.
//
// It stores grant IDs and the newest table. Answers, passports and exact counts exist only in memory during
// a count. Start reading at publish.go.
package coalition

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// Config holds a Coalition's settings. All fields are required.
type Config struct {
	Signer   grant.Signer
	Company  *company.Company // must use Signer
	Resolver *resolver.Resolver
	Rows     storage.Rows
	// Marker is the path of the file that records the last published period. A restore does not change this file.
	Marker    string
	Questions *compare.Questions

	// Listing is the offer. The coalition overwrites its ID, title, actions, terms and redirect URI.
	Listing grant.Listing

	// Providers lists the providers whose gates may have members. On error, it also returns the providers that
	// it could list.
	Providers func(context.Context) ([]registry.ID, error)

	// The help tags describe these three settings. Wait is measured from the first attempt to publish a table.
	Poll       time.Duration `default:"15m" min:"1s" max:"24h" help:"how often to poll vaults for members who joined or left: 1s to 24h"`
	Wait       time.Duration `default:"6h" max:"168h" help:"how long a table waits for an unreachable vault: 0 to 168h"`
	MaxMembers int           `default:"100000" min:"1" help:"maximum members per vault; no table is published while a vault exceeds it"`

	Log *slog.Logger
	Now func() time.Time
}

// Coalition serves one peer comparison, and publishes its tables. It is safe for concurrent use.
type Coalition struct {
	Config
	store     store
	founded   time.Time // when the coalition's store was created
	questions []byte
	offer     atomic.Pointer[offer]   // nil until prepare has verified the coalition's record
	table     atomic.Pointer[release] // the newest stored table, or nil
	marker    atomic.Pointer[markerFile]

	// work is a lock that guards the next three fields. It is held during a poll or a count.
	work     chan struct{}
	trying   string    // the period that PollAndPublish last tried to publish
	tryingAt time.Time // when PollAndPublish first tried that period
	unread   []reading // a sample of the members whose answers the last count could not read

	mu     sync.Mutex
	status Status
}

type offer struct {
	domain string
	*company.Offers
}

// Status describes the coalition's state. Only the operator may see it, because its numbers have no noise added.
type Status struct {
	Benchmark string                     `json:"benchmark"`
	Problem   string                     `json:"problem,omitzero"` // why the coalition is not ready, or ""
	Failure   string                     `json:"failure,omitzero"` // the error of the last poll or count
	Gates     map[registry.ID]GateStatus `json:"gates"`            // the gates that have members or are unreachable
	Polled    time.Time                  `json:"polled,omitzero"`  // when the gates were last polled
	Published string                     `json:"published,omitzero"`
	Next      string                     `json:"next"`
	Due       time.Time                  `json:"due"`
	Count     *TallyResult               `json:"count,omitzero"` // the last count since the process started
}

// GateStatus is the status of one provider's gate.
type GateStatus struct {
	Members int    `json:"members"`          // grants that are not known to have ended
	Problem string `json:"problem,omitzero"` // the error of the last poll
}

// New opens the coalition's store. It does not contact any registry or gate.
func New(ctx context.Context, config Config) (*Coalition, error) {
	c := &Coalition{Config: config, store: store{config.Rows}, work: make(chan struct{}, 1)}
	var err error
	if c.questions, err = c.Questions.CanonicalJSON(); err != nil {
		return nil, err
	}
	if c.Questions, err = compare.ParseQuestions(c.questions); err != nil {
		return nil, err
	}

	if c.founded, err = c.store.open(ctx, c.Signer.ID, c.Now()); err != nil {
		return nil, err
	}
	m, err := openMarker(c.Marker, c.Now())
	if err != nil {
		return nil, err
	}
	c.marker.Store(m)

	if len(c.Listing.Links) > 0 && c.Questions.Every != "month" {
		c.Log.Warn("identity links can expire before a period's comparison table is made, "+
			"so members who answer early may not be counted: publish every month",
			"every", c.Questions.Every, "link_days", int(grant.MaxAttestationLife))
	}
	c.status.Problem = "the coalition is starting"
	return c, c.load(ctx)
}

// ValidateListing validates a value for Config.Listing. It needs neither the coalition's key nor its record.
func ValidateListing(l grant.Listing, q *compare.Questions) error {
	key, err := jws.GenerateKey(jws.Ed25519)
	if err == nil {
		anybody := grant.Signer{ID: registry.NewID("xz", registry.OpIDOf([32]byte{})), KeyID: "sign-1", Key: key}
		_, err = complete(l, q, "coalition.example").Sign(anybody, time.Now(), time.Hour)
	}
	return err
}

// The function complete fills in the listing's fields that derive from the questions and the coalition's accredited domain.
func complete(l grant.Listing, q *compare.Questions, domain string) grant.Listing {
	l.ID = q.ID
	l.Title = q.Texts["en"]["title"]
	l.Actions = []grant.Action{grant.Read}
	l.Terms = &grant.Terms{URI: compare.URLOnDomain(domain, compare.PathQuestions), S256: q.Digest}
	l.RedirectURI = compare.URLOnDomain(domain, pathJoined)
	return l
}

// prepare checks that the coalition's verified record allows its offer, and signs the offer. The check stops a suspended
// coalition from publishing. Gates reject a suspended coalition's grants, so it would publish an empty table, which could never
// be replaced.
func (c *Coalition) prepare(ctx context.Context) (err error) {
	defer func() {
		c.note(func(s *Status) { s.Problem = textOf(err) })
	}()

	self := resolver.Party(c.Resolver.Find(ctx, string(c.Signer.ID), resolver.Query{RecordOnly: true, Fresh: true}))
	switch {
	case self.Unproved != nil:
		return registry.Errorf(registry.Unavailable, "cannot verify the coalition's own record: %v", self.Unproved)
	case self.Record == nil || self.Record.Domain == "":
		return fmt.Errorf("%s is not an active organisation with a domain", c.Signer.ID)
	}

	listing := complete(c.Listing, c.Questions, self.Record.Domain)
	if _, err := c.Company.Offer(ctx, listing, time.Hour); err != nil {
		return fmt.Errorf("cannot create the coalition's offer: %w", err)
	}
	if old := c.offer.Load(); old == nil || old.domain != self.Record.Domain {
		offers, err := c.Company.Publish(listing)
		if err != nil {
			return err
		}
		c.offer.Store(&offer{self.Record.Domain, offers})
	}
	return nil
}

// Status returns the results of the last poll and count, and the next period to publish.
func (c *Coalition) Status() Status {
	c.mu.Lock()
	defer c.mu.Unlock()

	s := c.status
	next := c.next()
	s.Benchmark = c.Questions.ID
	s.Published = c.marker.Load().Period
	s.Next = next.Name
	s.Due = next.End
	return s
}

// The method note updates the status. Copies of the status share its maps and its Count, so the callback must replace those
// values rather than modify them.
func (c *Coalition) note(change func(*Status)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.status)
}

// The method exclusively calls the given function while no other poll or count runs.
func (c *Coalition) exclusively(ctx context.Context, do func() error) error {
	select {
	case c.work <- struct{}{}:
		defer func() { <-c.work }()
		return do()
	case <-ctx.Done():
		return ctx.Err()
	}
}

func textOf(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
