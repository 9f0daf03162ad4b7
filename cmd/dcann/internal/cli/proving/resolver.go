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

// NewGrantSigner returns a grant.Signer for the given key. It takes the key's ID from the organisation's record. It fails unless
// the key is a current signing key of an active organisation.
func NewGrantSigner(org *resolver.Result, key keyring.Signer) (grant.Signer, error) {
	if org.Status != registry.Active {
		return grant.Signer{}, registry.Errorf(registry.Gone, "%s is %s", org.ID, org.Status)
	}
	for _, k := range org.Keys() {
		if k.Key == key.Public().Multikey() && k.Has(registry.UseSign) && k.Retired == nil {
			return grant.Signer{ID: org.ID, KeyID: k.ID, Key: key}, nil
		}
	}
	return grant.Signer{}, registry.Errorf(registry.Forbidden,
		"%s is not a current sign key of %s: use a current key, or add this one with dcann org update --sign-key",
		key.File, org.ID)
}

// VerifyingResolver looks up records, and verifies their proofs against the command's trust file or root zone. It is safe for
// concurrent use.
type VerifyingResolver struct {
	session         *program.Session
	Resolver        *resolver.Resolver
	trust           resolver.Trust
	dir             resolver.Dir             // empty without a wallet directory
	CheckpointWaits sync.Map                 // maps a country to its *checkpointWait; used for lists
	forList         bool                     // the command resolves a list
	outages         *listretry.OutageTracker // for lists

	reloads  bool            // true for a long-running command, which reloads its trust file
	reloaded *trustfile.File // nil unless the trust file is reloaded
	warned   bool            // the user was warned that reloading fails

	Hint     registry.Country     // --hint
	Follower *federation.Follower // nil without a root zone
}

// resolverTrust returns the trust configuration for the resolver: the root zone if there is one, and otherwise the trust file. It
// returns cli.ErrNoTrustFile if there is neither.
func (p *VerifyingResolver) resolverTrust(ctx context.Context, first []registry.ID) (resolver.Trust, error) {
	s := p.session
	file, err := FindTrustFile(s, "")
	if err != nil && !errors.Is(err, cli.ErrNoTrustFile) {
		return nil, err
	}

	if zone, err := p.followZone(ctx, first); !errors.Is(err, program.ErrNoZone) {
		p.Follower = zone
		if err == nil && p.watchTrust(file.From, nil) {
			return trustfile.OverrideSigners(zone, p.reloaded.Trust), nil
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

// nodesFor implements trustfile.NodeURLsFunc. URLs in the trust file take precedence, unless --registry is on the command line.
func (p *VerifyingResolver) nodesFor(file *proof.Trust) []string {
	namesNodes := slices.ContainsFunc(file.Logs(), func(l proof.Log) bool { return len(l.URLs) > 0 })
	if namesNodes && !p.session.Command.Flags().Changed("registry") {
		return nil
	}
	return strings.Split(p.session.Registry, ",")
}

// followZone refreshes the root zone. To save time, it meanwhile uses the cached zone to connect to the countries of the given
// records. The request that opens a connection names no record, and its response is ignored. If the command resolves a list, that
// request also waits for the next checkpoint.
func (p *VerifyingResolver) followZone(ctx context.Context, first []registry.ID) (*federation.Follower, error) {
	s := p.session
	stored := s.CachedZoneFollower()
	if stored == nil {
		return s.AwaitZoneFollower(ctx)
	}

	version := stored.Zone().Version
	for _, id := range first {
		// Ignore errors here, because awaitCheckpoint tries again with the refreshed zone.
		_, _ = p.beginCheckpointWait(ctx, stored, id.Country())
	}

	zone, err := s.AwaitZoneFollower(ctx)
	if err == nil && zone.Zone().Version != version { // the countries' nodes may have changed
		p.CheckpointWaits.Clear()
	}
	return zone, err
}

// New returns a VerifyingResolver. firstLookups optionally names the records that the command will resolve first, so that
// connections can open early. New returns cli.ErrNoTrustFile if there is neither a root zone nor a trust file. The caller must
// close VerifyingResolver.Resolver.
func New(ctx context.Context, s *program.Session, firstLookups ...registry.ID) (*VerifyingResolver, error) {
	return newProver(ctx, &VerifyingResolver{session: s}, false, firstLookups)
}

// NewBulkResolver is like New, for a command that calls NewListResolveFunc. With retryWithBackoff, an unresponsive country is
// retried at increasing intervals.
func NewBulkResolver(ctx context.Context, s *program.Session, retryWithBackoff bool, firstLookups ...registry.ID) (*VerifyingResolver, error) {
	return newProver(ctx, &VerifyingResolver{session: s, forList: true}, retryWithBackoff, firstLookups)
}

func newProver(ctx context.Context, p *VerifyingResolver, backoff bool, first []registry.ID) (_ *VerifyingResolver, err error) {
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

// Resolve returns a verified record, even one whose status is "gone". It waits until this record's latest changes are published,
// but not for other records' changes. If no node responds, it retries for up to retryFor.
func (p *VerifyingResolver) Resolve(ctx context.Context, id registry.ID, retryFor time.Duration) (*resolver.Result, error) {
	var late atomic.Bool
	q := resolver.Query{Hint: p.Hint, Linearizable: true, Late: func(registry.Country) { late.Store(true) }}
	policy := retry.Policy{For: retryFor, First: retryPause, If: retry.IfErrorIs(resolver.Unreachable)}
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

// The method outcome converts a lookup error into a user-facing error. If current is false, the result may lack recently
// acknowledged writes, so a missing record is reported as stale rather than absent.
func (p *VerifyingResolver) outcome(r *resolver.Result, err error, current bool) (*resolver.Result, error) {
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
		return nil, cacheUnusable.Wrap(registry.Errorf(registry.Unavailable, "%s (the cache is in %s)", e.Detail, p.dir))
	}
	return nil, e.Refusal()
}

// PrintRecord resolves and prints one record, or its DID document.
func (p *VerifyingResolver) PrintRecord(ctx context.Context, recordID string, asDIDDocument bool) error {
	id, err := program.ParseID(recordID)
	if err != nil {
		return err
	}
	r, err := p.Resolve(ctx, id, p.session.Retry)
	if err != nil {
		return err
	}

	if asDIDDocument {
		p.session.Say("proved: %s", strings.Join(proofLines(r), "; "))
		return program.WriteJSON(p.session.Stdout, jsontext.Value(resolverserver.DIDResolutionJSON(r)))
	}
	return p.session.Show(r, func(w io.Writer) {
		record := recordOf(r)
		record.Proof = nil // proofLines prints it in more detail
		render.WritePublicRecord(w, record)
		for i, text := range proofLines(r) {
			_ = program.PrintLine(w, "  %-10s %s", program.LabelIfFirstLine(i, "proved"), text)
		}
	})
}

// recordOf converts a resolver result to the wire.Record that text output prints.
func recordOf(r *resolver.Result) wire.Record {
	return wire.Record{
		ID: r.ID, Kind: cmp.Or(r.Kind, registry.Passport), Status: r.Status, To: r.To,
		Head: r.Head, Seq: r.Seq, Created: r.Created, Updated: r.Updated,
		FinalAt: r.FinalAt, Record: r.Record, Strands: r.Strands, Organisation: r.Organisation, AccreditedUses: r.AccreditedUses,
	}
}
