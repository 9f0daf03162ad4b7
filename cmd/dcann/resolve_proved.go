package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/node/api"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// proving is dcann resolve with a trust file.
type proving struct {
	*app
	resolver *resolver.Resolver
	trust    resolver.Trust
	dir      resolver.Dir // empty without a wallet directory
	waited   sync.Map     // by country: a function that waits once for the next checkpoint
	saying   sync.Mutex

	hint     registry.Country     // --hint
	follower *federation.Follower // nil without a root zone
}

// resolverTrust returns errNoTrust if there is neither a root zone nor a trust file.
func (p *proving) resolverTrust(ctx context.Context) (resolver.Trust, error) {
	a := p.app
	file, err := a.trust("")
	if err != nil && !errors.Is(err, errNoTrust) {
		return nil, err
	}
	if zone, err := a.zone.Follow(ctx, a.Session); !errors.Is(err, cli.ErrNoZone) {
		p.follower = zone
		return resolver.Demanding(zone, cmp.Or(file.Trust, new(proof.Trust))), err
	}
	if err != nil {
		return nil, err
	}
	nodes := strings.Split(a.Registry, ",")
	if !a.command.Flags().Changed("registry") && slices.ContainsFunc(file.Logs(),
		func(l proof.Log) bool { return len(l.URLs) > 0 }) {
		nodes = nil
	}
	trust, err := resolver.Pinned(file.Text, nodes...)
	if err != nil {
		return nil, cli.Usage(err)
	}
	return trust, nil
}

func (a *app) newProving(ctx context.Context) (*proving, error) { return a.provingWith(ctx, false) }

// provingWith is newProving. With backoff, a country that does not answer is asked less and less often.
func (a *app) provingWith(ctx context.Context, backoff bool) (p *proving, err error) {
	p = &proving{app: a, dir: a.ResolverDir()}
	if p.trust, err = p.resolverTrust(ctx); err != nil {
		return nil, err
	}
	o := resolver.Options{Refresh: -1, Backoff: backoff, Timeout: a.Timeout, Now: a.Now}
	if o.Transport, err = a.Network().Transport(); err != nil {
		return nil, err
	}
	if p.dir != "" {
		o.Cache = p.dir
	}
	p.resolver = resolver.New(p.trust, o)
	return p, nil
}

// sealWait is how long dcann resolve waits for the newest changes to be published.
const sealWait = 3 * time.Second

// awaitSeal lets a person see a change that was made a moment ago. It returns false if its time has run out.
func (p *proving) awaitSeal(ctx context.Context, country registry.Country) bool {
	wait, _ := p.waited.LoadOrStore(country, sync.OnceValue(func() bool {
		ctx, cancel := context.WithTimeout(ctx, sealWait)
		defer cancel()
		home, _ := p.trust.Registry(ctx, country)
		transport, _ := p.Network().Transport()
		if c, err := client.New(strings.Join(home.Nodes, ","),
			client.Options{Transport: cmp.Or(home.Transport, transport), Consistency: wire.Linearizable}); err == nil {
			defer c.Close()
			_, _ = c.SubjectBundle(ctx, merkle.Key{}, true) // the resolver reports what is wrong with a node
		}
		return ctx.Err() == nil
	}))
	return wait.(func() bool)()
}

// resolve returns a proved record, also one that is gone. It tries again for so long if no node answers.
func (p *proving) resolve(ctx context.Context, id registry.ID, retry time.Duration) (*resolver.Result, error) {
	return p.resolveIn(ctx, nil, id, retry)
}

// resolveIn is resolve for an identifier of a batch, which can be nil.
func (p *proving) resolveIn(ctx context.Context, batch *resolver.Batch, id registry.ID,
	retry time.Duration) (*resolver.Result, error) {
	var current bool
	q := resolver.Query{Hint: p.hint, Batch: batch, Miss: func(country registry.Country) error {
		current = p.awaitSeal(ctx, country)
		return nil
	}}
	r, err := p.resolver.Find(ctx, string(id), q)
	for end := time.Now().Add(retry); errors.Is(err, resolver.Unreachable) && ctx.Err() == nil && time.Now().Before(end); {
		time.Sleep(200 * time.Millisecond)
		r, err = p.resolver.Find(ctx, string(id), q)
	}
	e, failed := errors.AsType[*resolver.Error](err)
	if failed {
		r = e.Result
	}
	if r != nil {
		p.saying.Lock()
		defer p.saying.Unlock()
		for _, refusal := range r.Refused {
			p.Say("WARNING: another node was asked, because an answer was wrong: %v", refusal)
		}
	}
	switch {
	case !failed || e.Kind == resolver.Gone:
		return r, nil
	case e.Lie != nil && p.dir != "":
		path := p.dir.Path(resolver.Evidence, resolver.EvidenceKey(e.Lie.Origin, e.Lie.Evidence.Claim))
		e.Detail += ". Anybody with the trust file can check that: dcann evidence " + path
	case e.Lie != nil:
		e.Detail += ". There is no wallet directory for the evidence, which is: " + strings.TrimSpace(string(e.Lie.Evidence.Line()))
	case e.Kind == resolver.Absent && !current:
		e.Kind, e.Detail = resolver.Stale, e.Detail+"; but the registry is late in publishing, so try again"
	case e.Kind == resolver.CacheFailed:
		return nil, registry.Errorf(registry.Unavailable, "%s (the cache is in %s)", e.Detail, p.dir)
	}
	return nil, e.Refusal()
}

// show prints one record, or its DID document.
func (p *proving) show(ctx context.Context, arg string, document bool) error {
	id, err := cli.ParseID(arg)
	if err != nil {
		return err
	}
	r, err := p.resolve(ctx, id, p.Retry)
	if err != nil {
		return err
	}
	if document {
		p.Say("proved %s", strings.Join(provedWords(r.Proof), "; "))
		return cli.WriteJSON(p.Stdout, jsontext.Value(api.Resolution(r)))
	}
	return p.Show(r, func(w io.Writer) {
		writeRecord(w, recordOf(r))
		for i, text := range provedWords(r.Proof) {
			_ = cli.PrintLine(w, "  %-10s %s", cli.First(i, "proved"), text)
		}
	})
}

func provedWords(p resolver.Proof) []string {
	words := []string{
		fmt.Sprintf("all of this, and that no change is missing, as of %s", p.AsOf),
		fmt.Sprintf("by the log %s at size %d, cosigned by the quorum %q", p.Origin, p.Size, p.Quorum),
	}
	if p.Quorum == "none" {
		words[1] = fmt.Sprintf("by the log %s at size %d alone: the trust file demands no witness", p.Origin, p.Size)
	}
	if p.Restarted != "" {
		words = append(words, fmt.Sprintf("restarted: the registry was restored after its log %s, and may have lost changes",
			p.Restarted))
	}
	if p.ZoneStale {
		words = append(words, "zoneStale: the root zone was not confirmed for over a day")
	}
	return words
}

// provingAtOnce is how many identifiers of a list are under way.
const provingAtOnce = 16

// each is a listResolver. With keepGoing, it tries each identifier once, and an outage is its answer. Otherwise an outage
// ends the list.
func (p *proving) each(keepGoing bool) listResolver {
	retry := max(p.Retry, time.Second) // nodes limit the rate
	if keepGoing {
		retry = p.Retry
	}
	one := func(ctx context.Context, batch *resolver.Batch, it item) (answer, error) {
		r, err := p.resolveIn(ctx, batch, it.id, retry)
		switch {
		case ctx.Err() != nil, !keepGoing && cli.ExitCode(err) == cli.ExitUnavailable:
			return answer{}, cmp.Or(ctx.Err(), err)
		case err != nil:
			return refusedLine(it.text, err), nil
		}
		shown := recordOf(r)
		shown.Proof = &r.Proof
		return answer{ID: it.text, Status: http.StatusOK, Record: r, shown: &shown}, nil
	}
	return func(ctx context.Context, items []item, report func(answer) error) error {
		dids := make([]string, len(items))
		for i, it := range items {
			dids[i] = string(it.id)
		}
		batch := p.resolver.NewBatch(dids)
		defer batch.Close()
		return inOrder(ctx, items, provingAtOnce,
			func(ctx context.Context, it item) (answer, error) { return one(ctx, batch, it) }, report)
	}
}

// recordOf returns a result in the form that is printed for people.
func recordOf(r *resolver.Result) wire.Record {
	return wire.Record{
		ID: r.ID, Kind: cmp.Or(r.Kind, registry.Passport), Status: r.Status, To: r.To,
		Head: r.Head, Seq: r.Seq, Created: r.Created, Updated: r.Updated,
		FinalAt: r.FinalAt, Record: r.Record, Strands: r.Strands, Organisation: r.Organisation, AccreditedUses: r.AccreditedUses,
	}
}
