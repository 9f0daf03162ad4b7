package holder

import (
	"context"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/walletdir"
)

// This file prefetches the data that a command will need. A request for an organisation's proof waits for the registry's next
// checkpoint, which takes seconds in a busy country. Meanwhile the command reads the passport, and connects to the holder's
// vault.

// pending is a read that runs in the background.
type pending[T any] struct {
	done  chan struct{} // closed once the other fields are set
	value T
	err   error
}

func begin[T any](running *sync.WaitGroup, read func() (T, error)) *pending[T] {
	p := &pending[T]{done: make(chan struct{})}
	running.Go(func() {
		defer close(p.done)
		p.value, p.err = read()
	})
	return p
}

func (p *pending[T]) wait(ctx context.Context) (none T, _ error) {
	select {
	case <-p.done:
		return p.value, p.err
	case <-ctx.Done():
		return none, registry.Errorf(registry.Unavailable, "no answer has come in time: %v", context.Cause(ctx))
	}
}

// OpenPassportForRequest is like Open, but also prefetches the proofs and gate metadata that are needed to respond to the
// company's request r. Call stop() when the request has been handled, even after an error.
func (dev *Device) OpenPassportForRequest(ctx context.Context, r *grant.Request) (_ *Passport, stop func(), _ error) {
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	stop = func() {
		cancel()
		running.Wait()
	}

	rec, err := dev.newRecord()
	if err != nil {
		return nil, stop, err
	}
	p := newPassport(rec)

	p.Consent.parties.beginProof(ctx, &running, r.Company)
	for _, provider := range providersFor(r, dev.cachedStrands()) {
		p.Consent.parties.beginProof(ctx, &running, provider)
	}

	if err := rec.open(ctx); err != nil {
		return nil, stop, err
	}

	// Contact gates only now that the current strands are known. A vault that the holder has left must not see the holder's
	// activity.
	for _, provider := range providersFor(r, rec.strands()) {
		p.Consent.parties.beginProof(ctx, &running, provider)
		p.Consent.gates.beginDiscovery(ctx, &running, provider)
	}
	return p, stop, nil
}

// cachedStrands returns the wallet's saved strands, keeping only those that the passport's cached record lists.
func (dev *Device) cachedStrands() []registry.Disclosure {
	kept := dev.cachedRecord(dev.Owner.Passport)
	all, _ := dev.Wallet.Dir.Strands(dev.Owner.Passport) // ignore a damaged file here, because record.open will report it
	return slices.DeleteFunc(all, func(d registry.Disclosure) bool { return !slices.Contains(kept.Strands, d.Digest) })
}

// cachedRecord returns the latest record in the cached proof of id, or an empty record.
func (dev *Device) cachedRecord(id registry.ID) *registry.Record {
	records := walletdir.RecordsFromOperations(dev.operationsInCachedProof(id))
	if len(records) == 0 {
		return new(registry.Record)
	}
	return records[len(records)-1]
}

// providersFor returns the providers that will probably be contacted to answer the request. A sign-in searches every
// vault for an existing grant.
func providersFor(r *grant.Request, strands []registry.Disclosure) (ids []registry.ID) {
	if r.SignInAlone() {
		return nil
	}
	for _, d := range strands {
		if r.SignIn || r.Covers(d.Strand.Class) {
			ids = append(ids, d.Strand.Provider)
		}
	}
	return unique(ids)
}

// beginProof starts fetching an organisation's proof in the background, unless that has already started.
func (ps *parties) beginProof(ctx context.Context, running *sync.WaitGroup, id registry.ID) {
	if ps.proving[id] != nil {
		return
	}
	at := ps.device.Client // copy the pointer, because record.open may replace Client concurrently
	ps.proving[id] = begin(running, func() (grant.Party, error) { return ps.prove(ctx, at, id) })
}

// awaitProof waits for the fetch that beginProof started, and consumes its result. If no fetch was started, awaitProof calls
// prove().
func (ps *parties) awaitProof(ctx context.Context, id registry.ID) (grant.Party, error) {
	proof := ps.proving[id]
	if proof == nil {
		return ps.prove(ctx, ps.device.Client, id)
	}
	delete(ps.proving, id)
	return proof.wait(ctx)
}

// gateAt identifies a gate by its provider and the provider's first endpoint.
type gateAt struct {
	provider registry.ID
	endpoint string
}

// beginDiscovery starts fetching a gate's public metadata in the background, from the endpoint in the provider's cached
// proof.
func (gs *gates) beginDiscovery(ctx context.Context, running *sync.WaitGroup, provider registry.ID) {
	kept := gs.device.cachedRecord(provider)
	transport, err := gs.transport(provider)
	if err != nil || len(kept.Endpoints) == 0 {
		return
	}

	at := gateAt{provider, kept.Endpoints[0].URL}
	gs.discovering[at] = begin(running, func() (*vault.Gate, error) { return vault.Discover(ctx, provider, kept, transport) })
}

// discover returns a provider's gate. It uses the metadata that beginDiscovery prefetched, if the proved record still has the
// same endpoint. Otherwise it fetches the metadata itself.
func (gs *gates) discover(ctx context.Context, provider registry.ID, proved grant.Party) (*vault.Gate, error) {
	if proved.Record != nil && len(proved.Record.Endpoints) > 0 {
		at := gateAt{provider, proved.Record.Endpoints[0].URL}
		if discovery := gs.discovering[at]; discovery != nil {
			delete(gs.discovering, at)
			return discovery.wait(ctx)
		}
	}

	transport, err := gs.transport(provider)
	if err != nil {
		return nil, err
	}
	return vault.DiscoverLast(ctx, provider, proved, transport)
}
