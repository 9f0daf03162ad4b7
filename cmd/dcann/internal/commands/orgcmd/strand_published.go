package orgcmd

import (
	"context"
	"errors"
	"sync"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// publishedStrands looks up strands in their passports' bundles, because a busy node serves bundles much faster than histories.
// It is safe for concurrent use.
//
// The bundles need not be verified. A forged disclosure is harmless: it yields a different digest, and an acceptance takes effect
// only for a digest that the holder has signed. A registry also gains nothing by serving an outdated statement, since it could
// just as well drop a new one.
type publishedStrands struct {
	session      *program.Session
	publications sync.Map // *publication, by registry
}

// publishedStrand is a strand with its provider's latest acceptance or withdrawal.
type publishedStrand struct {
	registry.Disclosure
	last *registry.Acceptance // may be nil
}

// errNotPublished means that, as of the last seal, the passport is not active or lacks the strand.
var errNotPublished = errors.New("the strand is not published")

// The method find returns the strand that ref identifies. A private strand is found only if ref holds its disclosure. If the
// passport has moved, the method follows it to its new registry.
func (p *publishedStrands) find(ctx context.Context, c *client.Client, id registry.ID, ref strandRef) (publishedStrand, error) {
	if err := p.await(ctx, c); err != nil {
		return publishedStrand{}, err
	}

	bundle, err := activeBundle(ctx, c, id)
	if abroad := c.Follow(err); abroad != nil {
		return p.find(ctx, abroad, id, ref)
	}
	if err != nil {
		return publishedStrand{}, err
	}

	// The first request left out the disclosure, because only the passport's own registry may see a private strand. That registry
	// is now known to be c, so repeat the request with the disclosure.
	if ref.Strand.Visibility == registry.Granted {
		query := proof.Query{Disclosures: []registry.Disclosure{ref.Disclosure}}
		bundle, _, err = c.Bundle(ctx, id, query, false)
		if err != nil {
			return publishedStrand{}, err
		}
	}

	return strandIn(bundle, ref)
}

// activeBundle returns the bundle of a passport that is active at c. If the passport has moved, the error's kind is Misdirected.
func activeBundle(ctx context.Context, c *client.Client, id registry.ID) (*proof.Bundle, error) {
	bundle, _, err := c.Bundle(ctx, id, proof.Query{}, false)
	if err != nil {
		return nil, err
	}
	if showsActive(bundle) {
		return bundle, nil
	}

	// After a passport moves, its old country still serves a bundle, with outdated statements. Request the history too: for a
	// moved passport, that request fails with an error that names the new country.
	if _, err := c.History(ctx, id, nil, 1); err != nil {
		return nil, err
	}
	return nil, errNotPublished
}

func showsActive(b *proof.Bundle) bool {
	opening, err := merkle.VerifyMapProof(b.Record.Map, merkle.Hash(b.Seal.Root), merkle.RecordKey(string(b.Record.ID)))
	return err == nil && opening.Status.RecordPart() == merkle.Active
}

func strandIn(b *proof.Bundle, ref strandRef) (publishedStrand, error) {
	for _, placed := range b.Strands {
		disclosure, err := registry.ParseDisclosure(placed.Disclosure)
		if err != nil || !ref.matches(disclosure) {
			continue
		}
		if placed.Last == nil {
			return publishedStrand{Disclosure: disclosure}, nil
		}

		last, err := registry.ParseAcceptance([]byte(placed.Last.JWS))
		return publishedStrand{Disclosure: disclosure, last: last}, err
	}
	return publishedStrand{}, errNotPublished
}

// A publication is the shared result of waiting for one registry to publish its log. The "err" field is set before the "done"
// channel is closed.
type publication struct {
	done chan struct{}
	err  error
}

// await waits until the registry has published all its stored changes. It waits only once per registry. Without this wait, a
// bundle could show an acceptance that was withdrawn a moment ago.
func (p *publishedStrands) await(ctx context.Context, c *client.Client) error {
	// Read the URL once, because it changes if the client fails over to another node.
	base := c.Base()
	wait := &publication{done: make(chan struct{})}
	if stored, begun := p.publications.LoadOrStore(base, wait); begun {
		earlier := stored.(*publication)
		<-earlier.done
		return earlier.err
	}
	defer close(wait.done)

	// Without this timeout, --retry would keep waiting for a registry that publishes no log.
	limited, cancel := context.WithTimeout(ctx, 2*wire.MaxWait)
	defer cancel()
	const sealed = true
	_, wait.err = c.SubjectBundle(limited, merkle.ZoneKey(), sealed)

	switch {
	case errors.Is(wait.err, registry.Quota): // do not cache this error, so that the rows can retry
		p.publications.Delete(base)
	case wait.err != nil && ctx.Err() == nil:
		p.session.Say("the registry gives no current proofs, so unchanged rows are not skipped: %v", wait.err)
	}
	return wait.err
}
