package gate

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/internal/journal"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
)

// This file manages invitations: one-time codes with which a passport becomes a customer of the vault. An invitation carries
// the Profile, such as the quota, that the new customer gets.
//
// An invitation has two rows, both keyed by the hash of its code. The row under rows.PrefixInvitation has the expiry time, and
// exists only until the code is redeemed. The row under rows.PrefixInvitationInfo is an invitationRow, and stays afterwards.

// invitationInfo describes an invitation, without its code.
type invitationInfo struct {
	ID       string
	Profile  storedProfile
	Status   string // open, expired or redeemed
	Created  time.Time
	Until    time.Time
	Passport registry.ID // the customer that redeemed it
	Redeemed time.Time
}

// invitationRow holds an invitation's profile and its redemption. Invitations made by an earlier release lack this row.
type invitationRow struct {
	Profile                  storedProfile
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

// invitationAlias returns the hash that stands for an invitation in the journal, the file from which cancellations are
// repeated after a restore. Its first 12 characters are the invitation's id.
func invitationAlias(hash string) string { return rows.Alias(rows.PrefixInvitation, hash) }

func (row invitationRow) toAPI(hash string, now time.Time) invitationInfo {
	status := "open"
	if row.By != "" {
		status = "redeemed"
	} else if now.Unix() >= row.Until {
		status = "expired"
	}
	return invitationInfo{ID: invitationAlias(hash)[:12], Profile: row.Profile, Status: status, Created: rows.TimeOrZero(row.Created),
		Until: rows.TimeOrZero(row.Until), Passport: row.By, Redeemed: rows.TimeOrZero(row.Redeemed)}
}

// allInvitations returns the invitations by the hash of their code.
func allInvitations(ctx context.Context, s rows.Store) (map[string]invitationRow, error) {
	all := map[string]invitationRow{}
	err := rows.EachReadable(ctx, s, rows.PrefixInvitation, func(hash string, until int64) error {
		all[hash] = invitationRow{Until: until}
		return nil
	})
	if err != nil {
		return nil, err
	}

	err = rows.EachReadable(ctx, s, rows.PrefixInvitationInfo, func(hash string, row invitationRow) error {
		all[hash] = row
		return nil
	})
	return all, err
}

// dropInvitation permanently invalidates a code, and deletes its profile.
func dropInvitation(t *rows.Txn, hash string, now time.Time) {
	t.Lock(registry.ID(rows.PrefixInvitation + hash))
	t.Delete(rows.PrefixInvitation + hash)
	t.Delete(rows.PrefixInvitationInfo + hash)
	journal.QueueEntry(t, now, journal.Entry{Kind: journal.EntryCancel, Subject: invitationAlias(hash)})
}

// invitationSet keeps the invitations, and admits new customers.
type invitationSet struct {
	store    rows.Store
	now      func() time.Time
	required bool // Config.Invitations
}

func (is *invitationSet) add(ctx context.Context, valid time.Duration, profile storedProfile) (code string, _ invitationInfo, _ error) {
	if valid <= 0 {
		return "", invitationInfo{}, grant.Errorf(vault.Invalid,
			"the invitation would be valid for %s: expected a positive duration, such as 48h", valid)
	}
	if err := profile.check(); err != nil {
		return "", invitationInfo{}, err
	}

	code = rows.RandomName()
	now := is.now()
	hash := hashOfCode(code)
	row := invitationRow{Profile: profile, Created: now.Unix(), Until: now.Add(valid).Unix()}
	return code, row.toAPI(hash, now), is.store.Update(ctx, rows.PrefixInvitation, func(t *rows.Txn) error {
		t.Put(rows.PrefixInvitation+hash, row.Until)
		t.Put(rows.PrefixInvitationInfo+hash, row)
		return nil
	})
}

// list returns all invitations, oldest first.
func (is *invitationSet) list(ctx context.Context) (list []invitationInfo, _ error) {
	all, err := allInvitations(ctx, is.store)
	for hash, row := range all {
		list = append(list, row.toAPI(hash, is.now()))
	}

	order := func(i invitationInfo) string { return fmt.Sprint(i.Created.Format(time.DateTime), i.ID) }
	slices.SortFunc(list, func(a, b invitationInfo) int { return strings.Compare(order(a), order(b)) })
	return list, err
}

// cancel removes the invitation with this id, unless it was redeemed.
func (is *invitationSet) cancel(ctx context.Context, id string) error {
	all, err := allInvitations(ctx, is.store)
	if err != nil {
		return err
	}

	for hash, row := range all {
		if !strings.EqualFold(row.toAPI(hash, is.now()).ID, strings.TrimSpace(id)) {
			continue
		}
		return is.store.Update(ctx, registry.ID(rows.PrefixInvitation+hash), func(t *rows.Txn) error {
			t.Get(rows.PrefixInvitationInfo+hash, &row)
			if row.By != "" {
				return grant.Errorf(vault.Conflict, "the customer %s has redeemed this invitation, so it cannot be withdrawn: "+
					"block or erase that customer instead", row.By)
			}
			dropInvitation(t, hash, is.now())
			return nil
		})
	}
	return grant.Errorf(vault.NotFound, `no invitation has this id: "dcann gate invitation list" shows the ids`)
}

var errRemoved = grant.Errorf(vault.InvitationNeeded, "the provider has removed this customer: ask the provider for a new invitation")

// admit checks that a passport may get a new place (a folder in this vault). a is the passport's account. A new or removed
// customer redeems the invitation code, and gets its profile. If the gate does not require invitations, it ignores an
// invalid code.
func (is *invitationSet) admit(t *rows.Txn, passport registry.ID, a rows.Account, code string) error {
	if a.Blocked {
		return rows.ErrBlocked
	}
	if a.Customer && !a.Removed {
		return nil
	}

	var until int64
	hash := hashOfCode(code)
	now := is.now()
	if code != "" {
		t.Lock(registry.ID(rows.PrefixInvitation + hash))
		t.Get(rows.PrefixInvitation+hash, &until)
	}

	switch {
	case now.Unix() < until: // the code is valid
	case !is.required:
		return nil
	case code == "" && a.Removed:
		return errRemoved
	case code == "":
		return grant.Errorf(vault.InvitationNeeded, "this vault takes new customers by invitation: ask its provider for one")
	default:
		return grant.Errorf(vault.InvitationNeeded, "the invitation is mistyped, used or expired: ask the provider for a new one")
	}

	// Redeem the code.
	row := invitationRow{Until: until}
	t.Get(rows.PrefixInvitationInfo+hash, &row)
	row.By = passport
	row.Redeemed = now.Unix()
	t.Delete(rows.PrefixInvitation + hash)
	t.Put(rows.PrefixInvitationInfo+hash, row)

	c := readCustomer(t, passport)
	c.Profile = row.Profile
	t.Put(rows.PrefixCustomer+string(passport), c)
	return nil
}
