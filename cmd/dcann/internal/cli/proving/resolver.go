package proving

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/internal/listretry"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
	resolverserver "github.com/dcann/dcann/resolver/server"
	"github.com/dcann/dcann/resolver/trustfile"
)

// SignKeyOf finds the id under which a company lists a key.
func SignKeyOf(own *resolver.Result, key keyring.Signer) (grant.Signer, error) {
	if own.Status != registry.Active {
		return grant.Signer{}, registry.Errorf(registry.Gone, "%s is %s", own.ID, own.Status)
	}
	for _, k := range own.Keys() {
		if k.Key == key.Public().Multikey() && k.Has(registry.UseSign) && k.Retired == nil {
			return grant.Signer{ID: own.ID, KeyID: k.ID, Key: key}, nil
		}
	}
	return grant.Signer{}, registry.Errorf(registry.Forbidden,
		"%s is not a current sign key of %s: use a current key, or add this one with dcann org update --sign-key",
		key.File, own.ID)
}

// Prover resolves records with proof, against the trust file or root zone of a command. It is safe for concurrent use.
type Prover struct {
	session  *program.Session
	Resolver *resolver.Resolver
	trust    resolver.Trust
	dir      resolver.Dir       // empty without a wallet directory
	Waited   sync.Map           // country -> *sealWait; for lists
	forList  bool               // the command resolves a list
	outages  *listretry.Windows // for lists

	reloads  bool            // the command runs until it is stopped
	reloaded *trustfile.File // nil unless the trust file is reloaded
	warned   bool            // that it cannot be reloaded

	Hint     registry.Country     // --hint
	Follower *federation.Follower // nil without a root zone
}

// resolverTrust returns cli.ErrNoTrust if there is neither a root zone nor a trust file.
func (p *Prover) resolverTrust(ctx context.Context, first []registry.ID) (resolver.Trust, error) {
	s := p.session
	file, err := Trust(s, "")
	if err != nil && !errors.Is(err, cli.ErrNoTrust) {
		return nil, err
	}

	if zone, err := p.followZone(ctx, first); !errors.Is(err, program.ErrNoZone) {
		p.Follower = zone
		if err == nil && p.watchTrust(file.From, nil) {
			return trustfile.Demanding(zone, p.reloaded.Signers), nil
		}
		return resolver.Demanding(zone, cmp.Or(file.Trust, new(proof.Trust))), err
	}
	if err != nil {
		return nil, err
	}

	if p.watchTrust(file.From, p.nodesFor) {
		return p.reloaded, nil
	}
	trust, err := resolver.Pinned(file.Text, p.nodesFor(file.Trust)...)
	if err != nil {
		return nil, errtag.Usage(err)
	}
	return trust, nil
}

// nodesFor implements trustfile.Nodes. The URLs in the trust file outrank all but a typed --registry.
func (p *Prover) nodesFor(file *proof.Trust) []string {
	namesNodes := slices.ContainsFunc(file.Logs(), func(l proof.Log) bool { return len(l.URLs) > 0 })
	if namesNodes && !p.session.Command.Flags().Changed("registry") {
		return nil
	}
	return strings.Split(p.session.Registry, ",")
}

// followZone refreshes the root zone. Meanwhile it connects to the countries of the first records, by the stored copy of the
// zone. For a list, it also waits there for the next checkpoint. That request names no record, and its answer is not used.
func (p *Prover) followZone(ctx context.Context, first []registry.ID) (*federation.Follower, error) {
	s := p.session
	stored := s.StoredZone()
	if stored == nil {
		return s.FollowZone(ctx)
	}

	version := stored.Zone().Version
	for _, id := range first {
		_, _ = p.beginSealWait(ctx, stored, id.Country()) // after an error, awaitSeal tries again with the refreshed zone
	}

	zone, err := s.FollowZone(ctx)
	if err == nil && zone.Zone().Version != version { // the countries may have other nodes now
		p.Waited.Clear()
	}
	return zone, err
}

// New returns a Prover. first are the records that the command is about to resolve, if it knows them. The error is cli.ErrNoTrust if
// there is neither a root zone nor a trust file. The caller closes its Resolver.
func New(ctx context.Context, s *program.Session, first ...registry.ID) (*Prover, error) {
	return newProver(ctx, &Prover{session: s}, false, first)
}

// NewForList is New for a command that calls Each. With backoff, a country that does not answer is asked less and less often.
func NewForList(ctx context.Context, s *program.Session, backoff bool, first ...registry.ID) (*Prover, error) {
	return newProver(ctx, &Prover{session: s, forList: true}, backoff, first)
}

func newProver(ctx context.Context, p *Prover, backoff bool, first []registry.ID) (_ *Prover, err error) {
	s := p.session
	p.dir = s.ResolverDir()
	p.outages = listretry.New(s.Retry)
	if p.trust, err = p.resolverTrust(ctx, first); err != nil {
		return nil, err
	}

	o := resolver.Options{Refresh: -1, Backoff: backoff, Timeout: s.Timeout, Now: s.Now, OnFetch: p.noteFetch}
	if o.Transport, err = s.Network().Transport(); err != nil {
		return nil, err
	}
	if p.dir != "" {
		o.Cache = p.dir
	}
	p.Resolver = resolver.New(p.trust, o)
	return p, nil
}

// Resolve returns a proved record, also one that is gone. It waits until the record's last changes are published, but for no
// others. It tries again for so long if no node answers.
func (p *Prover) Resolve(ctx context.Context, id registry.ID, limit time.Duration) (*resolver.Result, error) {
	var late atomic.Bool
	q := resolver.Query{Hint: p.Hint, Linearizable: true, Late: func(registry.Country) { late.Store(true) }}
	policy := retry.Policy{For: limit, First: retryPause, If: retry.On(resolver.Unreachable)}
	r, err := retry.Do(ctx, policy, func() (*resolver.Result, error) {
		late.Store(false)
		return p.Resolver.Find(ctx, string(id), q)
	})
	if err == nil && late.Load() {
		p.session.Say("WARNING: the registry is late in publishing, so the proof of %s may lack its last changes", id)
	}
	return p.outcome(r, err, !late.Load())
}

var cacheUnusable = errtag.New("Check that directory's owner and free space, or name another directory with --wallet.")

// outcome words the error of a lookup for the user. current says that the result includes every acknowledged write.
func (p *Prover) outcome(r *resolver.Result, err error, current bool) (*resolver.Result, error) {
	e, failed := errors.AsType[*resolver.Error](err)
	if failed {
		r = e.Result
	}

	if r != nil {
		for _, refusal := range r.Refused {
			p.session.Say("WARNING: a node gave an invalid answer, so another node was asked: %v", refusal)
		}
	}

	switch {
	case !failed:
		return r, err
	case e.Kind == resolver.Gone:
		return r, nil
	case e.Lie != nil && p.dir != "":
		path := p.dir.Path(resolver.Evidence, resolver.EvidenceKey(e.Lie.Origin, e.Lie.Evidence.Claim))
		e.Detail += ". Anybody with the trust file can check that: dcann evidence " + path
	case e.Lie != nil:
		e.Detail += ". There is no wallet directory for the evidence, which is: " + strings.TrimSpace(string(e.Lie.Evidence.Line()))
	case e.Kind == resolver.Absent && !current:
		e.Kind = resolver.Stale
		e.Detail += "; but the registry is late in publishing, so try again"
	case e.Kind == resolver.CacheFailed:
		return nil, cacheUnusable.Of(registry.Errorf(registry.Unavailable, "%s (the cache is in %s)", e.Detail, p.dir))
	}
	return nil, e.Refusal()
}

// Show prints one record, or its DID document.
func (p *Prover) Show(ctx context.Context, arg string, document bool) error {
	id, err := program.ParseID(arg)
	if err != nil {
		return err
	}
	r, err := p.Resolve(ctx, id, p.session.Retry)
	if err != nil {
		return err
	}

	if document {
		p.session.Say("proved: %s", strings.Join(proofLines(r), "; "))
		return program.WriteJSON(p.session.Stdout, jsontext.Value(resolverserver.Resolution(r)))
	}
	return p.session.Show(r, func(w io.Writer) {
		record := recordOf(r)
		record.Proof = nil // proofLines says more
		render.WriteLookup(w, record)
		for i, text := range proofLines(r) {
			_ = program.PrintLine(w, "  %-10s %s", program.First(i, "proved"), text)
		}
	})
}

// recordOf returns a result in the form that is printed for people.
func recordOf(r *resolver.Result) wire.Record {
	return wire.Record{
		ID: r.ID, Kind: cmp.Or(r.Kind, registry.Passport), Status: r.Status, To: r.To,
		Head: r.Head, Seq: r.Seq, Created: r.Created, Updated: r.Updated,
		FinalAt: r.FinalAt, Record: r.Record, Strands: r.Strands, Organisation: r.Organisation, AccreditedUses: r.AccreditedUses,
	}
}
