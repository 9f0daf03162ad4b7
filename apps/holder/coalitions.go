package holder

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/walletdir"
)

// Coalitions submits and withdraws the holder's answers to the questions of coalitions, which are organisations that compare many
// holders' answers (package compare).
type Coalitions struct {
	device      *Device
	record      *record
	parties     *parties
	grants      *Grants
	revocations *GrantRevoker
	vaults      *Vaults
	edits       *StrandEditor
	consent     *GrantIssuer
}

// FetchOfferAndQuestions fetches and verifies the offer and the questions of a coalition.
func (co *Coalitions) FetchOfferAndQuestions(ctx context.Context, coalitionID registry.ID) (*compare.CoalitionClient, error) {
	company, err := co.parties.party(ctx, coalitionID)
	if err != nil {
		return nil, err
	}
	transport, err := co.device.Transport(coalitionID)
	if err != nil {
		return nil, err
	}
	return compare.DiscoverCoalition(ctx, transport, coalitionID, company, co.device.now())
}

// SubmitAnswer writes the holder's answer to the strand reserved for this coalition. After confirmation, it grants the coalition
// access to that strand. If the grant already exists, only the answer changes. The provider and invitationCode arguments are as in
// Vaults.AddStrand.
func (co *Coalitions) SubmitAnswer(ctx context.Context, c *compare.CoalitionClient, a compare.Answer, provider registry.ID,
	invitationCode string) (*Grant, error) {
	want := registry.Strand{ID: c.Questions.AnswerStrandID(c.ID), Provider: provider, Visibility: registry.Granted,
		Class: c.Offer.Class}
	old, missing := co.record.strand(want.ID)
	want.Provider = cmp.Or(old.Strand.Provider, provider)

	var err error
	if missing != nil {
		_, err = co.vaults.AddStrand(ctx, want, invitationCode)
	} else {
		_, err = co.edits.EditStrand(ctx, want.ID, func(s *registry.Strand) { s.Class = want.Class })
	}
	if err != nil {
		return nil, err
	}

	d, err := co.record.strand(want.ID)
	if err != nil {
		return nil, err
	}
	given, err := co.usableGrant(ctx, c, d.Strand)
	if err != nil {
		return nil, err
	}

	s, path, err := co.vaults.SessionForStrand(ctx, want.ID)
	if err != nil {
		return nil, err
	}
	text := c.Questions.EncodeAnswer(a)
	upload := vault.Upload{Body: bytes.NewReader(text), Size: int64(len(text)), Type: "application/json"}
	if err := s.Put(ctx, path, compare.AnswerFile, upload); err != nil || given != nil {
		return given, err
	}

	answer, err := co.consent.Approve(ctx, c.Offer.Request(), []string{want.ID}, 0, "", IdentityLinkChoices{})
	if err == nil && answer.Grant == nil {
		co.device.say("%v", advice.ComparisonAnswerUnshared.Wrap(errors.New("your comparison answer stays in your vault, "+
			"but the coalition cannot read it, because you did not approve the grant")))
		err = walletdir.ErrPromptDeclined
	}
	return answer.Grant, err
}

// usableGrant returns the live grant that lets the coalition count the holder's answer, or nil. It revokes the coalition's other
// grants on the strand. Those grants either cover other questions or contain an expired identity link.
func (co *Coalitions) usableGrant(ctx context.Context, c *compare.CoalitionClient, strand registry.Strand) (found *Grant, _ error) {
	grants, err := co.grants.at(ctx, strand.Provider)
	if err != nil {
		return nil, err
	}

	err = endEach(grants, func(g *Grant) error {
		switch {
		case g.Grantee != c.ID || !g.names(strand) || !co.grants.store.toRevoke(g):
		case found == nil && g.Status == vault.Live && c.IsGrantEligible(g.grant, co.device.now()):
			found = g
		default:
			return co.revocations.awaitingVault().revokeOne(ctx, g)
		}
		return nil
	})
	return found, err
}

// ReadAnswer returns the holder's answer, and whether the coalition may read it. The answer is nil if the holder has not answered
// these questions.
func (co *Coalitions) ReadAnswer(ctx context.Context, c *compare.CoalitionClient) (_ compare.Answer, isShared bool, _ error) {
	d, missing := co.record.strand(c.Questions.AnswerStrandID(c.ID))
	if missing != nil {
		return nil, false, nil
	}

	s, path, err := co.vaults.SessionForStrand(ctx, d.Strand.ID)
	if err != nil {
		return nil, false, err
	}
	file, err := s.Get(ctx, path, compare.AnswerFile)
	if errors.Is(err, vault.NotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	defer file.Body.Close()

	text, err := io.ReadAll(io.LimitReader(file.Body, compare.MaxAnswerSize+1))
	if err != nil {
		return nil, false, err
	}

	grants, err := co.grants.at(ctx, d.Strand.Provider)
	grants = slices.DeleteFunc(grants, func(g *Grant) bool { return g.Grantee != c.ID || !g.names(d.Strand) || g.HasEnded() })
	isShared = slices.ContainsFunc(grants,
		func(g *Grant) bool { return g.Status == vault.Live && c.IsGrantEligible(g.grant, co.device.now()) })
	answer, _ := c.Questions.ParseAnswer(text) // nil if the file answers other questions
	return answer, isShared, err
}

// WithdrawAnswers revokes and deletes the holder's answers to a coalition. It does not contact the coalition, which may no
// longer exist.
func (co *Coalitions) WithdrawAnswers(ctx context.Context, coalition registry.ID) error {
	var err error = registry.Errorf(registry.NotFound, "you have given no comparison answer to %s", coalition)
	for _, d := range co.record.strands() {
		if compare.IsAnswerStrandID(d.Strand.ID, coalition) {
			if err = co.vaults.RemoveStrand(ctx, d.Strand.ID); err != nil {
				break
			}
		}
	}
	return err
}
