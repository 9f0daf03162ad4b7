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
)

// This file manages invitations: one-time codes with which a passport becomes a customer of the vault. An invitation carries
// the Profile, such as the quota, that the new customer gets.
//
// An invitation has two rows, both keyed by the hash of its code. The row under prefixInvitation has the expiry time, and
// exists only until the code is redeemed. The row under prefixInvitationInfo is an invitationRow, and stays afterwards.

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
func invitationAlias(hash string) string { return alias(prefixInvitation, hash) }

func (row invitationRow) toAPI(hash string, now time.Time) invitationInfo {
	status := "open"
	if row.By != "" {
		status = "redeemed"
	} else if now.Unix() >= row.Until {
		status = "expired"
	}
	return invitationInfo{ID: invitationAlias(hash)[:12], Profile: row.Profile, Status: status, Created: timeOrZero(row.Created),
		Until: timeOrZero(row.Until), Passport: row.By, Redeemed: timeOrZero(row.Redeemed)}
}

// allInvitations returns the invitations by the hash of their code.
func allInvitations(ctx context.Context, s store) (map[string]invitationRow, error) {
	all := map[string]invitationRow{}
	err := eachReadable(ctx, s, prefixInvitation, func(hash string, until int64) error {
		all[hash] = invitationRow{Until: until}
		return nil
	})
	if err != nil {
		return nil, err
	}

	err = eachReadable(ctx, s, prefixInvitationInfo, func(hash string, row invitationRow) error {
		all[hash] = row
		return nil
	})
	return all, err
}

// dropInvitation permanently invalidates a code, and deletes its profile.
func dropInvitation(t *txn, hash string, now time.Time) {
	t.lock(registry.ID(prefixInvitation + hash))
	t.delete(prefixInvitation + hash)
	t.delete(prefixInvitationInfo + hash)
	queueEntry(t, now, journalEntry{kind: entryCancel, subject: invitationAlias(hash)})
}

// invitationSet keeps the invitations, and admits new customers.
type invitationSet struct {
	store    store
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

	code = randomName()
	now := is.now()
	hash := hashOfCode(code)
	row := invitationRow{Profile: profile, Created: now.Unix(), Until: now.Add(valid).Unix()}
	return code, row.toAPI(hash, now), is.store.update(ctx, prefixInvitation, func(t *txn) error {
		t.put(prefixInvitation+hash, row.Until)
		t.put(prefixInvitationInfo+hash, row)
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
		return is.store.update(ctx, registry.ID(prefixInvitation+hash), func(t *txn) error {
			t.get(prefixInvitationInfo+hash, &row)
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
func (is *invitationSet) admit(t *txn, passport registry.ID, a account, code string) error {
	if a.Blocked {
		return errBlocked
	}
	if a.Customer && !a.Removed {
		return nil
	}

	var until int64
	hash := hashOfCode(code)
	now := is.now()
	if code != "" {
		t.lock(registry.ID(prefixInvitation + hash))
		t.get(prefixInvitation+hash, &until)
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
	t.get(prefixInvitationInfo+hash, &row)
	row.By = passport
	row.Redeemed = now.Unix()
	t.delete(prefixInvitation + hash)
	t.put(prefixInvitationInfo+hash, row)

	c := readCustomer(t, passport)
	c.Profile = row.Profile
	t.put(prefixCustomer+string(passport), c)
	return nil
}
