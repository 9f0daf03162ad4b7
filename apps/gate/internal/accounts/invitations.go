package accounts

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/passes"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// This file manages invitations: one-time codes with which a passport becomes a customer of the vault. An invitation carries
// the Profile, such as the quota, that the new customer gets.
//
// An invitation has two rows, both keyed by the hash of its code. The row under rows.PrefixInvitation has the expiry time, and
// exists only until the code is redeemed. The row under rows.PrefixInvitationInfo is an InvitationRow, and stays afterwards.
// A third row, under rows.PrefixInvitationID, leads from the invitation's id to the hash.

// Invitation is the provider's view of an invitation. The gate stores only a hash of its code.
type Invitation struct {
	ID string `json:"id"`
	Profile
	Status   string      `json:"status"` // open, expired or redeemed
	Created  time.Time   `json:"created,omitzero"`
	Until    time.Time   `json:"until"`
	Passport registry.ID `json:"passport,omitzero"` // the customer that redeemed it
	Redeemed time.Time   `json:"redeemed,omitzero"`
}

// Compare orders invitations by their creation, and those of one second by their id.
func (i Invitation) Compare(other Invitation) int {
	return cmp.Or(i.Created.Compare(other.Created), cmp.Compare(i.ID, other.ID))
}

// InvitationRow holds an invitation's profile and its redemption. Invitations made by an earlier release lack this row.
type InvitationRow struct {
	Profile                  Profile
	Created, Until, Redeemed int64
	By                       registry.ID // the passport that redeemed it
}

// hashOfCode returns the hash under which a code's rows are stored. It ignores case, spaces, and quotes or dots around the
// code.
func hashOfCode(code string) string {
	code = strings.Join(strings.Fields(code), "")
	code = strings.Trim(strings.ToLower(code), `"'.`)
	sum := sha256.Sum256([]byte(code))
	return jws.EncodeBase64(sum[:])
}

// InvitationAlias returns the hash that stands for an invitation in the journal, the file from which cancellations are
// repeated after a restore. Its first 12 characters are the invitation's id.
func InvitationAlias(hash string) string { return rows.Alias(rows.PrefixInvitation, hash) }

const idLength = 12

func invitationID(hash string) string { return InvitationAlias(hash)[:idLength] }

func (row InvitationRow) toAPI(hash string, now time.Time) Invitation {
	status := "open"
	if row.By != "" {
		status = "redeemed"
	} else if now.Unix() >= row.Until {
		status = "expired"
	}
	return Invitation{ID: invitationID(hash), Profile: row.Profile, Status: status, Created: rows.TimeOrZero(row.Created),
		Until: rows.TimeOrZero(row.Until), Passport: row.By, Redeemed: rows.TimeOrZero(row.Redeemed)}
}

// eachInvitation calls fn for each invitation in the order of the hashes, and stops at the first error. It holds one page at
// a time.
func eachInvitation(ctx context.Context, s rows.Store, fn func(hash string, row InvitationRow) error) error {
	for after := ""; ; {
		var page map[string]InvitationRow
		err := s.View(ctx, func(t *rows.Txn) error {
			page, after = invitationsAfter(t, after)
			return nil
		})
		if err != nil {
			return err
		}

		for _, hash := range slices.Sorted(maps.Keys(page)) {
			if err := fn(hash, page[hash]); err != nil {
				return err
			}
		}

		if after == "" {
			return nil
		}
		if err := passes.Pause(ctx); err != nil {
			return err
		}
	}
}

// invitationsAfter returns a page of invitations by their hash, without damaged rows. last is the hash at which the page ends,
// or "" if no page follows.
func invitationsAfter(t *rows.Txn, after string) (page map[string]InvitationRow, last string) {
	// An invitation may have only one of its two rows, so the page ends where the first of the two scans has stopped.
	infos := rows.Scan[rows.Raw](t, rows.PrefixInvitationInfo, after, rows.PageSize)
	end := ""
	if len(infos) == rows.PageSize {
		last = infos[len(infos)-1].Key
		end = last + "\x00"
	}
	open := rows.ScanBelow[rows.Raw](t, rows.PrefixInvitation, after, end, rows.PageSize)
	if len(open) == rows.PageSize {
		last = open[len(open)-1].Key
	}

	page = map[string]InvitationRow{}
	for _, e := range open {
		var until int64
		if rows.DecodeRow("", e.Value, &until) == nil {
			page[e.Key] = InvitationRow{Until: until}
		}
	}
	for _, e := range infos {
		if last != "" && e.Key > last {
			break
		}
		var row InvitationRow
		if rows.DecodeRow("", e.Value, &row) == nil {
			page[e.Key] = row
		}
	}
	return page, last
}

// DropInvitation permanently invalidates a code, and deletes its profile.
func DropInvitation(t *rows.Txn, hash string) {
	t.Lock(registry.ID(rows.PrefixInvitation + hash))
	t.Delete(rows.PrefixInvitation + hash)
	t.Delete(rows.PrefixInvitationInfo + hash)
	t.Delete(rows.PrefixInvitationID + invitationID(hash))
	journal.QueueEntry(t, journal.Entry{Kind: journal.EntryCancel, Subject: InvitationAlias(hash)})
}

// Invitations keeps the invitations, and admits new customers.
type Invitations struct {
	Store    rows.Store
	Now      func() time.Time
	Required bool // gate.Config.Invitations
}

// Add stores a new invitation, and returns its code.
func (is *Invitations) Add(ctx context.Context, valid time.Duration, profile Profile) (code string, _ Invitation, _ error) {
	if valid <= 0 {
		return "", Invitation{}, grant.Errorf(vault.Invalid,
			"the invitation would be valid for %s: expected a positive duration, such as 48h", valid)
	}
	if err := profile.Check(); err != nil {
		return "", Invitation{}, err
	}

	code = rows.RandomName()
	now := is.Now()
	hash := hashOfCode(code)
	row := InvitationRow{Profile: profile, Created: now.Unix(), Until: now.Add(valid).Unix()}
	return code, row.toAPI(hash, now), is.Store.Update(ctx, rows.PrefixInvitation, func(t *rows.Txn) error {
		t.Put(rows.PrefixInvitation+hash, row.Until)
		t.Put(rows.PrefixInvitationInfo+hash, row)
		t.Put(rows.PrefixInvitationID+invitationID(hash), hash)
		return nil
	})
}

// Each calls fn for each invitation, in no useful order, and stops at the first error.
func (is *Invitations) Each(ctx context.Context, fn func(Invitation) error) error {
	return eachInvitation(ctx, is.Store, func(hash string, row InvitationRow) error { return fn(row.toAPI(hash, is.Now())) })
}

var errNoInvitation = grant.Errorf(vault.NotFound, `no invitation has this id: "dcann gate invitation list" shows the ids`)

// Cancel removes the invitation with this id, unless it was redeemed.
func (is *Invitations) Cancel(ctx context.Context, id string) error {
	hash, err := is.hashOf(ctx, strings.ToLower(strings.TrimSpace(id)))
	if err != nil {
		return err
	}

	return is.Store.Update(ctx, registry.ID(rows.PrefixInvitation+hash), func(t *rows.Txn) error {
		var row InvitationRow
		hasInfo := t.Get(rows.PrefixInvitationInfo+hash, &row)
		if !hasInfo && !t.Get(rows.PrefixInvitation+hash, new(rows.Raw)) { // an earlier release leaves the row of the id behind
			return errNoInvitation
		}
		if row.By != "" {
			return grant.Errorf(vault.Conflict, "the customer %s has redeemed this invitation, so it cannot be withdrawn: "+
				"block or erase that customer instead", row.By)
		}

		DropInvitation(t, hash)
		return nil
	})
}

// hashOf returns the hash of the invitation with this id. It has to search for one that an earlier release has made.
func (is *Invitations) hashOf(ctx context.Context, id string) (hash string, _ error) {
	if _, err := hex.DecodeString(id); err != nil || len(id) != idLength {
		return "", errNoInvitation
	}
	if found, err := is.Store.Read(ctx, rows.PrefixInvitationID+id, &hash); found || err != nil {
		return hash, err
	}

	err := eachInvitation(ctx, is.Store, func(other string, _ InvitationRow) error {
		if invitationID(other) != id {
			return nil
		}
		hash = other
		return rows.ErrStopIteration
	})
	if err == nil {
		return "", errNoInvitation
	}
	return hash, rows.IgnoreStop(err)
}

// ErrRemoved is the answer to a removed customer who has no new invitation.
var ErrRemoved = grant.Errorf(vault.InvitationNeeded,
	"the provider has removed this customer: ask the provider for a new invitation")

// Admit checks that a passport may get a new place (a folder in this vault). a is the passport's account. A new or removed
// customer redeems the invitation code, and gets its profile. If the gate does not require invitations, it ignores an
// invalid code.
func (is *Invitations) Admit(t *rows.Txn, passport registry.ID, a rows.Account, code string) error {
	if a.Blocked {
		return rows.ErrBlocked
	}
	if a.Customer && !a.Removed {
		return nil
	}

	var until int64
	hash := hashOfCode(code)
	now := is.Now()
	if code != "" {
		t.Lock(registry.ID(rows.PrefixInvitation + hash))
		t.Get(rows.PrefixInvitation+hash, &until)
	}

	switch {
	case now.Unix() < until: // the code is valid
	case !is.Required:
		return nil
	case code == "" && a.Removed:
		return ErrRemoved
	case code == "":
		return grant.Errorf(vault.InvitationNeeded, "this vault takes new customers by invitation: ask its provider for one")
	default:
		return grant.Errorf(vault.InvitationNeeded, "the invitation is mistyped, used or expired: ask the provider for a new one")
	}

	// Redeem the code.
	row := InvitationRow{Until: until}
	t.Get(rows.PrefixInvitationInfo+hash, &row)
	row.By = passport
	row.Redeemed = now.Unix()
	t.Delete(rows.PrefixInvitation + hash)
	t.Put(rows.PrefixInvitationInfo+hash, row)

	c := ReadCustomer(t, passport)
	c.Profile = row.Profile
	t.Put(rows.PrefixCustomer+string(passport), c)
	return nil
}
