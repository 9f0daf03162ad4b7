package orgcmd

import (
	"context"
	"errors"
	"sync"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// publishedStrands finds the strands of a list in the bundles of their passports, which a busy node gives much faster than
// histories. It is safe for concurrent use.
//
// The bundles need not be verified. A digest is computed from its disclosure, and an acceptance counts only if the holder has
// signed that digest. A registry that shows an outdated statement could as well drop a new one.
type publishedStrands struct {
	session      *cli.Session
	publications sync.Map // *publication, by registry
}

// publishedStrand is a strand with the last statement of its provider.
type publishedStrand struct {
	registry.Disclosure
	last *registry.Acceptance // may be nil
}

// find returns a public strand, or a granted one whose disclosure ref has. The error's kind is NotFound if there is none.
func (p *publishedStrands) find(ctx context.Context, c *client.Client, id registry.ID, ref strandRef) (publishedStrand, error) {
	if err := p.await(ctx, c); err != nil {
		return publishedStrand{}, err
	}

	b, _, err := c.Bundle(ctx, id, proof.Query{}, false)
	if err == nil && !showsActive(b) { // the country that a passport has left still shows its last statements
		_, err = c.History(ctx, id, nil, 1)
		if err == nil {
			err = registry.NotFound
		}
	}
	if next := c.Follow(err); next != nil {
		return p.find(ctx, next, id, ref)
	}

	// Only the passport's own registry may see a granted strand, so the first request did not have it.
	if err == nil && ref.Strand.Visibility == registry.Granted {
		b, _, err = c.Bundle(ctx, id, proof.Query{Disclosures: []registry.Disclosure{ref.Disclosure}}, false)
	}
	if err != nil {
		return publishedStrand{}, err
	}
	return strandIn(b, ref)
}

func showsActive(b *proof.Bundle) bool {
	opening, err := merkle.CheckSubject(b.Record.Map, merkle.Hash(b.Seal.Root), merkle.RecordKey(string(b.Record.ID)))
	return err == nil && opening.Standing.Record() == merkle.Active
}

func strandIn(b *proof.Bundle, ref strandRef) (publishedStrand, error) {
	for _, placed := range b.Strands {
		d, err := registry.ParseDisclosure(placed.Disclosure)
		if err != nil || !ref.matches(d) {
			continue
		}

		found := publishedStrand{Disclosure: d}
		if placed.Last != nil {
			found.last, err = registry.ParseAcceptance([]byte(placed.Last.JWS))
		}
		return found, err
	}
	return publishedStrand{}, registry.NotFound
}

// publication is one wait for a registry. err is set before done is closed.
type publication struct {
	done chan struct{}
	err  error
}

// await waits, once for each registry, until it has published all that it has stored. Otherwise a bundle could show an acceptance
// that was withdrawn a moment ago.
func (p *publishedStrands) await(ctx context.Context, c *client.Client) error {
	base := c.Base()
	stored, begun := p.publications.LoadOrStore(base, &publication{done: make(chan struct{})})
	wait := stored.(*publication)
	if begun {
		<-wait.done
		return wait.err
	}
	defer close(wait.done)

	limited, cancel := context.WithTimeout(ctx, 2*wire.MaxWait) // --retry must not wait for a log that does not exist
	defer cancel()
	const sealed = true
	_, wait.err = c.SubjectBundle(limited, merkle.ZoneKey(), sealed)

	switch {
	case errors.Is(wait.err, registry.Quota): // the rows try again
		p.publications.Delete(base)
	case wait.err != nil && ctx.Err() == nil:
		p.session.Say("the registry gives no current proofs, so unchanged rows are not skipped: %v", wait.err)
	}
	return wait.err
}
