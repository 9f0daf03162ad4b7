package holder

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/protocols/attest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Where she keeps her attestations (FORMAT.md, "Identity links").
const (
	LinksStrand = "identity-links"

	linkEnding  = ".sd-jwt"
	maxLinks    = 64
	linkWarning = 14 * 24 * time.Hour
)

// Link is an attestation of her passport.
type Link struct {
	grant.Attested
	Name    string    `json:"name"`   // of its file, without the ending
	By      string    `json:"by"`     // the attestor's name in the registry
	Status  string    `json:"status"` // vault.Live, or why it does not count
	Expires time.Time `json:"expires"`

	attestation *grant.Attestation
	refusal     error
}

// judge verifies an attestation as a company will.
func (h *Holder) judge(ctx context.Context, a *grant.Attestation) *Link {
	l := &Link{Attested: a.Attested, Name: string(a.Kind) + "-" + string(a.Iss[len(a.Iss)-16:]), By: string(a.Iss),
		Status: vault.Live, Expires: time.Unix(a.Exp, 0).UTC(), attestation: a}
	attestor, err := h.party(ctx, a.Iss)
	if attestor.Record != nil {
		l.By = attestor.Record.Name
	}
	if l.refusal = err; err == nil {
		l.refusal = a.Verify(attestor, h.Owner.Passport, h.Wallet.Now())
	}
	if l.refusal != nil {
		l.Status = cmp.Or(string(grant.ReasonOf(l.refusal)), Unknown)
	}
	return l
}

// Links returns her links, the one that lasts longest first. It warns of files that are none.
func (h *Holder) Links(ctx context.Context) (list []*Link, err error) {
	if _, err := h.strand(LinksStrand); err != nil {
		return nil, nil
	}
	s, path, err := h.Place(ctx, LinksStrand)
	if err != nil {
		return nil, err
	}
	items, err := s.List(ctx, path, "")
	if err != nil {
		return nil, err
	}
	items = slices.DeleteFunc(items, func(f vault.Item) bool { return !strings.HasSuffix(f.Name, linkEnding) })
	if len(items) > maxLinks {
		h.say("WARNING: %s has %d links, and only the first %d are read: remove some", LinksStrand, len(items), maxLinks)
	}
	for _, f := range items[:min(len(items), maxLinks)] {
		answer, err := s.Get(ctx, path, f.Name)
		if err != nil {
			return nil, err
		}
		text, err := io.ReadAll(io.LimitReader(answer.Body, grant.MaxAttestation+1))
		if answer.Body.Close(); err != nil {
			return nil, grant.Errorf(vault.Unreachable, "reading %s/%s: %v", LinksStrand, f.Name, err)
		}
		a, err := grant.ParseAttestation(strings.TrimSpace(string(text)))
		if err != nil {
			h.say("WARNING: %s/%s is no link that this release can read: %v", LinksStrand, f.Name, err)
			continue
		}
		l := h.judge(ctx, a)
		l.Name, list = strings.TrimSuffix(f.Name, linkEnding), append(list, l)
	}
	slices.SortStableFunc(list, func(a, b *Link) int { return cmp.Compare(b.Exp, a.Exp) })
	return list, nil
}

// WarnOfEnd tells her if a link has ended, or will soon.
func (h *Holder) WarnOfEnd(l *Link) {
	left, verb := l.Expires.Sub(h.Wallet.Now()), "ends"
	if left <= 0 {
		verb = "has ended"
	}
	if left < linkWarning {
		h.say("WARNING: your %s link of %s %s on %s. For a new one: dcann link get --kind %[1]s %[5]s", l.Kind, l.By, verb,
			l.Expires.Format("2 January 2006"), l.Iss)
	}
}

// LinkPlace says where her strand of links is made, if she has none yet.
type LinkPlace struct {
	Provider   registry.ID // default: that of her other strands
	Invitation string
}

// linksStrand makes the strand of her links, unless she has it.
func (h *Holder) linksStrand(ctx context.Context, at LinkPlace) error {
	d, err := h.strand(LinksStrand)
	switch {
	case err != nil:
		_, err = h.Add(ctx, registry.Strand{ID: LinksStrand, Provider: at.Provider, Visibility: registry.Granted}, at.Invitation)
	case len(d.Strand.Class) > 0:
		err = invalid("your strand %s has a class, so a grant could give away all that is in it: take its classes off, "+
			"or remove it with dcann vault rm %[1]s", LinksStrand)
	case at.Provider != "" && at.Provider != d.Strand.Provider:
		err = invalid("your links are at another vault: leave --provider out, or see dcann strand move %s", LinksStrand)
	}
	return err
}

// AddLink verifies an attestation and keeps it, in place of an older one of that kind and attestor.
func (h *Holder) AddLink(ctx context.Context, a *grant.Attestation, at LinkPlace) (*Link, error) {
	l := h.judge(ctx, a)
	if l.refusal != nil {
		return nil, l.refusal
	}
	if err := h.linksStrand(ctx, at); err != nil {
		return nil, err
	}
	kept, err := h.Links(ctx)
	if err != nil {
		return nil, err
	}
	for _, k := range kept {
		if k.Name == l.Name && k.refusal == nil && (k.Iat > l.Iat || k.Iat == l.Iat && len(k.Claims) > len(l.Claims)) {
			return nil, registry.Errorf(registry.Conflict, "you have a newer or fuller %s link of %s: to take this one, "+
				"first type dcann link remove %s", l.Kind, l.By, l.Name)
		}
	}
	s, path, err := h.Place(ctx, LinksStrand)
	if err != nil {
		return nil, err
	}
	text := a.Text()
	return l, s.Put(ctx, path, l.Name+linkEnding,
		vault.Upload{Body: strings.NewReader(text), Size: int64(len(text)), Type: "application/" + grant.TypAttestation})
}

// GetLink gets a link by her login at an attestor, and keeps it. kind may be empty if the attestor has only one. She
// has the time wait to log in at the URL that open gets.
func (h *Holder) GetLink(ctx context.Context, id registry.ID, kind grant.LinkKind, at LinkPlace, wait time.Duration,
	open func(name, url string)) (*Link, error) {
	p, err := h.party(ctx, id)
	switch {
	case err != nil:
		return nil, err
	case p.Unproved != nil:
		return nil, p.Unproved
	case !p.ActiveAttestor():
		return nil, grant.Errorf(grant.AttestorInactive,
			"%s is not an active, accredited attestor: see dcann org list --role attestor", id)
	}
	transport, unreachable := h.Transport(id)
	by, keyless := h.signer(h.keys.auth, registry.UseAuth)
	if err := errors.Join(unreachable, keyless); err != nil {
		return nil, err
	}
	attestor, err := attest.Discover(ctx, id, p.Record.Domain, transport)
	if err != nil {
		return nil, err
	}
	if kind == "" && len(attestor.Kinds) == 1 {
		kind = attestor.Kinds[0]
	}
	if !slices.Contains(attestor.Kinds, kind) {
		return nil, invalid("%s confirms %v: name one of these with --kind", p.Record.Name, attestor.Kinds)
	}
	if err := h.linksStrand(ctx, at); err != nil { // before she logs in for nothing
		return nil, err
	}
	waiting, cancel := context.WithTimeoutCause(ctx, wait,
		registry.Errorf(registry.Unavailable, "nobody has logged in within %s", wait))
	defer cancel()
	a, err := attestor.LogIn(waiting, by, kind, func(url string) { open(p.Record.Name, url) })
	if err != nil {
		return nil, err
	}
	if a.Iss != id || a.Kind != kind {
		return nil, registry.Errorf(registry.Forbidden, "%s gave a %s link of %s, which was not asked for",
			p.Record.Name, a.Kind, a.Iss)
	}
	return h.AddLink(ctx, a, at)
}

// RemoveLink deletes the link with this name, or her only one of this kind.
func (h *Holder) RemoveLink(ctx context.Context, word string) (*Link, error) {
	list, err := h.Links(ctx)
	if err != nil {
		return nil, err
	}
	switch list = slices.DeleteFunc(list, func(l *Link) bool { return !l.is(word) }); {
	case len(list) == 0:
		return nil, registry.Errorf(registry.NotFound, "you have no link %.40q: see dcann link list", word)
	case len(list) > 1:
		return nil, invalid("you have %d links of the kind %s: name one as dcann link list shows it", len(list), word)
	}
	s, path, err := h.Place(ctx, LinksStrand)
	if err != nil {
		return nil, err
	}
	return list[0], s.Delete(ctx, path, list[0].Name+linkEnding)
}

func (l *Link) is(word string) bool { return l.Name == word || string(l.Kind) == word }
