package holder

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/walletdir"
)

// The deposits type uploads new grants to their gates. It records each grant in unanswered/NAME.json before sending the grant,
// and keeps that file until a command has reported the result.
//
// If the gate's response is lost and the holder approves again, the same grant is resent. If the holder instead declines or makes
// different choices, the grant is revoked.
type deposits struct {
	device      *Device
	store       *grantStore
	grants      *Grants
	revocations *GrantRevoker
}

type depositNote struct {
	V     int       `json:"v"`
	Grant string    `json:"grant"`
	Sent  time.Time `json:"sent"`
}

// inFlight is the longest time that a grant may take to reach its gate. A later arrival would carry an expired access token.
const inFlight = 15 * time.Minute

func (ds *deposits) path(name string) string {
	return walletdir.FilePath(ds.device.Wallet.Dir, "unanswered", name)
}

// clearNote deletes a grant's file in unanswered/, once the outcome of its upload is known. g may be nil.
func (ds *deposits) clearNote(g *Grant) {
	if g != nil {
		_ = hostfs.Remove(ds.path(string(g.Name) + ".json")) // most grants have no such file
	}
}

// sameQuestion reports whether two grants answer the same request, or publish the same strands.
func sameQuestion(a, b *grant.Content) bool {
	return a.Grantee.ID == b.Grantee.ID && a.Nonce == b.Nonce && (!a.Open() || slices.Equal(a.Paths, b.Paths))
}

// sameAnswer reports whether two grants differ at most in when they were signed.
func sameAnswer(a, b *grant.Content) bool {
	sameParties := a.Aud == b.Aud && a.Grantee == b.Grantee
	sameRequest := a.Nonce == b.Nonce && a.Replaces == b.Replaces
	sameAccess := slices.Equal(a.Paths, b.Paths) && slices.Equal(a.Links, b.Links) && a.Permission.Equal(b.Permission)
	sameLife := a.Exp == b.Exp || a.Exp-a.Iat == b.Exp-b.Iat

	sameTerms := sameAccess && sameLife
	return sameParties && sameRequest && sameTerms
}

// unanswered returns the grants in unanswered/ that answer the same request as c and may be in force. These are the grants that
// still need revoking (see Grant.toRevoke), and those that were sent less than inFlight ago and may still arrive.
func (ds *deposits) unanswered(ctx context.Context, c *grant.Content) (list []*Grant, _ error) {
	entries, err := hostfs.ReadDir(ds.path(""))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".json") {
			continue
		}
		var note depositNote
		if err := walletdir.ReadJSON(ds.path(entry.Name()), &note); err != nil {
			return nil, err
		}
		g, err := ds.store.parse(note.Grant)
		if err != nil {
			return nil, walletdir.DamagedFileError(ds.path(entry.Name()), err)
		}

		if !sameQuestion(&g.grant.Content, c) {
			continue
		}
		// If the passport has no strand at the grant's vault, the grant allows nothing. Do not contact that vault, which may be
		// permanently gone.
		if !slices.Contains(ds.store.record.providers(), g.Provider) {
			continue
		}

		if _, err := ds.grants.at(ctx, g.Provider); err != nil {
			return nil, fmt.Errorf("%w. Grant %s, which you approved earlier, may be in force", err, g.Name)
		}
		switch known := ds.store.byName[g.Name]; {
		case known != nil && known.toRevoke():
			list = append(list, known)
		case known == nil && ds.device.Wallet.Now().Sub(note.Sent) < inFlight:
			list = append(list, g)
		default:
			ds.clearNote(g)
		}
	}
	return list, nil
}

// withdraw revokes the earlier grants that answer the same request as c, and whose upload the gate never confirmed.
func (ds *deposits) withdraw(ctx context.Context, c *grant.Content) error {
	earlier, err := ds.unanswered(ctx, c)
	if err != nil {
		return err
	}
	return ds.revoke(ctx, earlier)
}

func (ds *deposits) revoke(ctx context.Context, earlier []*Grant) error {
	for _, g := range ds.grants.describe(ctx, earlier) {
		ds.device.say("%s never confirmed the grant that you approved earlier, so that grant is withdrawn", g.Vault)
		if _, err := ds.revocations.Revoke(ctx, g); err != nil {
			return err
		}
		ds.clearNote(g)
	}
	return nil
}

// The give method uploads a newly signed grant to its gate, and returns the grant. If an equivalent grant is already live or may
// still arrive at the gate, the method uses that grant instead.
func (ds *deposits) give(ctx context.Context, g *Grant) (*Grant, error) {
	want := &g.grant.Content
	key := g.key

	listed, err := ds.grants.currentAt(ctx, g.Provider)
	if err != nil {
		return nil, err
	}
	earlier, err := ds.unanswered(ctx, want)
	if err != nil {
		return nil, err
	}

	for _, old := range slices.Concat(listed, earlier) {
		unsent := ds.store.byName[old.Name] == nil && old.key == key
		if sameAnswer(&old.grant.Content, want) && (old.Status == vault.Live || unsent) {
			g = old
			break
		}
	}
	if err := ds.revoke(ctx, slices.DeleteFunc(earlier, func(old *Grant) bool { return old == g })); err != nil {
		return nil, err
	}

	if g.Status != vault.Live {
		err = ds.send(ctx, g)
	}
	if err != nil && !vault.Refused(err) {
		return nil, fmt.Errorf("%w. Grant %s may be in force despite this error, "+
			"since the vault may have received it", err, g.Name)
	}

	ds.clearNote(g)
	return g, err
}

func (ds *deposits) send(ctx context.Context, g *Grant) error {
	note := depositNote{walletdir.FileFormatVersion, g.Text, ds.device.Wallet.Now().UTC()}
	if err := walletdir.WriteJSON(ds.path(string(g.Name)+".json"), note); err != nil {
		ds.device.say("WARNING: grant %s was not saved on this machine: %v", g.Name, err)
	}
	return ds.grants.send(ctx, g)
}
