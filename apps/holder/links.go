package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The storage location and limits of the holder's identity links (FORMAT.md, "Identity links").
const (
	LinksStrand = "identity-links"

	linkEnding  = ".sd-jwt"
	maxLinks    = 64
	linkWarning = 14 * 24 * time.Hour
)

// IdentityLink is an attestor's signed statement about the passport's holder, such as a verified phone number.
type IdentityLink struct {
	grant.Attested
	Name    string    `json:"name"`   // the link's file name, without the extension
	By      string    `json:"by"`     // the attestor's name in the registry
	Status  string    `json:"status"` // vault.Live, or the reason why the link is invalid
	Expires time.Time `json:"expires"`

	attestation *grant.Attestation
	refusal     error
}

// IdentityLinks stores the holder's identity links, and selects the claims that a grant discloses.
type IdentityLinks struct {
	device  *Device
	record  *record
	parties *parties
	vaults  *Vaults
}

// verify verifies an attestation in the same way as a company will, and returns it as an IdentityLink.
func (ls *IdentityLinks) verify(ctx context.Context, a *grant.Attestation) *IdentityLink {
	l := &IdentityLink{Attested: a.Attested, Name: string(a.Kind) + "-" + string(a.Iss[len(a.Iss)-16:]), By: string(a.Iss),
		Status: vault.Live, Expires: time.Unix(a.Exp, 0).UTC(), attestation: a}
	attestor, err := ls.parties.party(ctx, a.Iss)
	if attestor.Record != nil {
		l.By = attestor.Record.Name
	}

	l.refusal = err
	if err == nil {
		l.refusal = a.Verify(attestor, ls.device.Owner.Passport, ls.device.now())
	}
	if l.refusal != nil {
		l.Status = cmp.Or(string(grant.ReasonOf(l.refusal)), lifecycle.Unknown)
	}
	return l
}

// List returns the holder's links, latest expiry first. It warns about files that are not valid links.
func (ls *IdentityLinks) List(ctx context.Context) (list []*IdentityLink, err error) {
	if _, err := ls.record.strand(LinksStrand); err != nil {
		return nil, nil
	}

	s, path, err := ls.vaults.SessionForStrand(ctx, LinksStrand)
	if err != nil {
		return nil, err
	}
	items, err := s.List(ctx, path, "")
	if err != nil {
		return nil, err
	}
	items = slices.DeleteFunc(items, func(f vault.Item) bool { return !strings.HasSuffix(f.Name, linkEnding) })
	if len(items) > maxLinks {
		ls.device.say("WARNING: %s has %d identity links, and only the first %d are read: remove some",
			LinksStrand, len(items), maxLinks)
	}

	for _, f := range items[:min(len(items), maxLinks)] {
		answer, err := s.Get(ctx, path, f.Name)
		if err != nil {
			return nil, err
		}
		text, err := io.ReadAll(io.LimitReader(answer.Body, grant.MaxAttestation+1))
		answer.Body.Close()
		if err != nil {
			return nil, grant.Errorf(vault.Unreachable, "reading %s/%s: %v", LinksStrand, f.Name, err)
		}

		a, err := grant.ParseAttestation(strings.TrimSpace(string(text)))
		if err != nil {
			ls.device.say("WARNING: %s/%s is not an identity link that this release can read: %v", LinksStrand, f.Name, err)
			continue
		}
		l := ls.verify(ctx, a)
		l.Name = strings.TrimSuffix(f.Name, linkEnding)
		list = append(list, l)
	}

	slices.SortStableFunc(list, func(a, b *IdentityLink) int { return cmp.Compare(b.Exp, a.Exp) })
	return list, nil
}

// WarnIfExpiring prints a warning if a link has expired, or expires soon.
func (ls *IdentityLinks) WarnIfExpiring(l *IdentityLink) {
	left := l.Expires.Sub(ls.device.now())
	verb := "ends"
	if left <= 0 {
		verb = "has ended"
	}
	if left < linkWarning {
		ls.device.say("WARNING: %v", advice.LinkExpiring.Wrap(fmt.Errorf("your %s link from the attestor %s %s on %s", l.Kind, l.By, verb,
			l.Expires.Format("2 January 2006")), l.Kind, l.Iss))
	}
}

// IdentityLinkVaultOptions specifies the vault in which to create the strand for identity links, if that strand does not exist yet.
type IdentityLinkVaultOptions struct {
	Provider   registry.ID // default: the provider of the holder's other strands
	Invitation string
}

// linksStrand creates the strand for identity links, or validates the existing one.
func (ls *IdentityLinks) linksStrand(ctx context.Context, at IdentityLinkVaultOptions) error {
	d, err := ls.record.strand(LinksStrand)
	switch {
	case err != nil:
		_, err = ls.vaults.AddStrand(ctx, registry.Strand{ID: LinksStrand, Provider: at.Provider, Visibility: registry.Granted},
			at.Invitation)
	case len(d.Strand.Class) > 0:
		err = advice.LinkStrandHasClass.Wrap(invalid("your strand %s has a data class, "+
			"so a grant for that class could expose all your identity links: "+
			"remove its classes", LinksStrand), LinksStrand)
	case at.Provider != "" && at.Provider != d.Strand.Provider:
		err = advice.LinksAtOtherVault.Wrap(invalid("your identity links are at another vault: all links must be in the same vault, "+
			"so the one that you named cannot be used"), LinksStrand)
	}
	return err
}

// VerifyAndStore verifies an attestation and stores it. It replaces an older link of the same kind from the same attestor.
func (ls *IdentityLinks) VerifyAndStore(ctx context.Context, a *grant.Attestation, vaultOptions IdentityLinkVaultOptions) (*IdentityLink, error) {
	l := ls.verify(ctx, a)
	if l.refusal != nil {
		return nil, l.refusal
	}
	if err := ls.linksStrand(ctx, vaultOptions); err != nil {
		return nil, err
	}

	kept, err := ls.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, k := range kept {
		better := k.Iat > l.Iat || k.Iat == l.Iat && len(k.Claims) > len(l.Claims)
		if k.Name == l.Name && k.refusal == nil && better {
			return nil, advice.LinkSuperseded.Wrap(
				registry.Errorf(registry.Conflict, "you already have a newer or more complete %s link from %s",
					l.Kind, l.By), l.Name)
		}
	}

	s, path, err := ls.vaults.SessionForStrand(ctx, LinksStrand)
	if err != nil {
		return nil, err
	}
	text := a.Text()
	return l, s.Put(ctx, path, l.Name+linkEnding,
		vault.Upload{Body: strings.NewReader(text), Size: int64(len(text)), Type: "application/" + grant.TypAttestation})
}

// ObtainFromAttestor lets the holder log in at an attestor, and stores the identity link that the attestor issues. The kind may
// be empty if the attestor offers only one. The openLogin callback receives the login URL, and timeout limits the login.
func (ls *IdentityLinks) ObtainFromAttestor(ctx context.Context, attestorID registry.ID, kind grant.LinkKind,
	storeAt IdentityLinkVaultOptions, timeout time.Duration, openLogin func(attestorName, url string)) (*IdentityLink, error) {
	p, err := ls.parties.party(ctx, attestorID)
	switch {
	case err != nil:
		return nil, err
	case p.Unproved != nil:
		return nil, p.Unproved
	case !p.ActiveAttestor():
		return nil, advice.NoAttestor.Wrap(grant.Errorf(grant.AttestorInactive, "%s is not an active, accredited attestor", attestorID))
	}

	transport, unreachable := ls.device.Transport(attestorID)
	by, keyless := ls.record.signer(ls.record.keys.auth, registry.UseAuth)
	if err := errors.Join(unreachable, keyless); err != nil {
		return nil, err
	}
	attestor, err := attest.DiscoverAttestor(ctx, attestorID, p.Record.Domain, transport)
	if err != nil {
		return nil, err
	}

	if kind == "" && len(attestor.Kinds) == 1 {
		kind = attestor.Kinds[0]
	}
	if !slices.Contains(attestor.Kinds, kind) {
		return nil, advice.LinkKindNeeded.Wrap(invalid("%s issues identity links of the kinds %v", p.Record.Name, attestor.Kinds))
	}

	if err := ls.linksStrand(ctx, storeAt); err != nil { // check this first, so that the user does not log in for nothing
		return nil, err
	}
	waiting, cancel := context.WithTimeoutCause(ctx, timeout,
		registry.Errorf(registry.Unavailable, "the login timed out after %s", timeout))
	defer cancel()
	a, err := attestor.LogInWithLocalBrowser(waiting, by, kind, func(url string) { openLogin(p.Record.Name, url) })
	if err != nil {
		return nil, err
	}

	if a.Iss != attestorID || a.Kind != kind {
		return nil, registry.Errorf(registry.Forbidden, "the identity link was not saved, "+
			"because its kind or issuer is not the one you asked for: the attestor %s returned a %s link issued by %s",
			p.Record.Name, a.Kind, a.Iss)
	}
	return ls.VerifyAndStore(ctx, a, storeAt)
}

// Remove deletes an identity link. The nameOrKind argument is the link's name, or its kind if the holder has only one link of that
// kind.
func (ls *IdentityLinks) Remove(ctx context.Context, nameOrKind string) (*IdentityLink, error) {
	list, err := ls.List(ctx)
	if err != nil {
		return nil, err
	}

	list = slices.DeleteFunc(list, func(l *IdentityLink) bool { return !l.is(nameOrKind) })
	switch {
	case len(list) == 0:
		return nil, errNoLink(nameOrKind)
	case len(list) > 1:
		return nil, advice.NoLink.Wrap(invalid("you have %d identity links of the kind %s, "+
			"so type the name (bciq…) of the one to remove", len(list), nameOrKind))
	}

	s, path, err := ls.vaults.SessionForStrand(ctx, LinksStrand)
	if err != nil {
		return nil, err
	}
	return list[0], s.Delete(ctx, path, list[0].Name+linkEnding)
}

func (l *IdentityLink) is(word string) bool { return l.Name == word || string(l.Kind) == word }

func errNoLink(word string) error {
	return advice.NoLink.Wrap(registry.Errorf(registry.NotFound, "you have no link %.40q", word))
}
