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
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// This file manages invitations: one-time codes with which a passport becomes a customer of the vault. An invitation carries the
// new customer's Profile, such as the quota, and may carry existing folders with the customer's files.
//
// An invitation has two rows, both keyed by the hash of its code. The row under rows.PrefixInvitation holds the expiry time, and
// exists only until the code is redeemed. The row under rows.PrefixInvitationInfo is an InvitationRow, and is kept afterwards. A
// third row, under rows.PrefixInvitationID, maps the invitation's ID to the hash.

// Invitation is the provider's view of an invitation. The gate stores only a hash of its code.
type Invitation struct {
	ID string `json:"id"`
	Profile
	Folders  []InvitedFolder `json:"folders,omitempty"`
	Status   string          `json:"status"` // open, expired or redeemed
	Created  time.Time       `json:"created,omitzero"`
	Until    time.Time       `json:"until"`
	Passport registry.ID     `json:"passport,omitzero"` // the customer who redeemed the invitation
	Redeemed time.Time       `json:"redeemed,omitzero"`
}

const (
	statusOpen     = "open"
	statusExpired  = "expired"
	statusRedeemed = "redeemed"
)

// CompareByCreationTime orders invitations by creation time, then by ID.
func (i Invitation) CompareByCreationTime(other Invitation) int {
	return cmp.Or(i.Created.Compare(other.Created), cmp.Compare(i.ID, other.ID))
}

// InvitationRow holds an invitation's profile and its redemption. Invitations made by an earlier release lack this row.
type InvitationRow struct {
	Profile                  Profile
	Created, Until, Redeemed int64
	By                       registry.ID     // the passport that redeemed the invitation
	Folders                  []InvitedFolder `cbor:",omitempty"`
}

// readInvitation reads an invitation's row. If the invitation carries folders, and a restore may have lost its redemption or
// cancellation, the row is returned as expired.
func readInvitation(t *rows.Txn, hash string) (row InvitationRow, found bool) {
	found = t.Get(rows.PrefixInvitationInfo+hash, &row)
	row.expireIfInDoubt(t)
	return row, found
}

// expireIfInDoubt expires an invitation that carries folders, if the store was later restored without one of its revocation
// journals. The missing journal may have recorded that the invitation was redeemed or cancelled.
func (row *InvitationRow) expireIfInDoubt(t *rows.Txn) {
	if len(row.Folders) == 0 {
		return
	}
	if restored := rollback.ReadLossHistory(t).Incomplete; row.Created <= restored {
		row.Until = min(row.Until, restored)
	}
}

// hashOfCode returns the hash under which a code's rows are stored. It ignores case, spaces, and quotes or dots around the
// code.
func hashOfCode(code string) string {
	code = strings.Join(strings.Fields(code), "")
	code = strings.Trim(strings.ToLower(code), `"'.`)
	sum := sha256.Sum256([]byte(code))
	return jws.EncodeBase64(sum[:])
}

// InvitationJournalAlias returns the hash that identifies an invitation in the revocation journal, from which a restore replays
// cancellations and redemptions. The first 12 characters of the result are the invitation's ID.
func InvitationJournalAlias(codeHash string) string {
	return rows.HashedAlias(rows.PrefixInvitation, codeHash)
}

const idLength = 12

func invitationID(hash string) string { return InvitationJournalAlias(hash)[:idLength] }

func (row InvitationRow) toAPI(hash string, now time.Time) Invitation {
	status := statusOpen
	if row.By != "" {
		status = statusRedeemed
	} else if now.Unix() >= row.Until {
		status = statusExpired
	}
	return Invitation{ID: invitationID(hash), Profile: row.Profile, Folders: row.Folders, Status: status,
		Created: rows.TimeOrZero(row.Created), Until: rows.TimeOrZero(row.Until), Passport: row.By,
		Redeemed: rows.TimeOrZero(row.Redeemed)}
}

// eachInvitation calls fn for each invitation in hash order, and stops at the first error. It holds one page in memory at a time.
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
		if err := storewalk.PauseBetweenPages(ctx); err != nil {
			return err
		}
	}
}

// invitationsAfter returns the next page of invitations after the given hash, as a map keyed by hash. It skips damaged rows. It
// also returns the hash at which the page ends, or "" if this is the final page.
func invitationsAfter(t *rows.Txn, after string) (page map[string]InvitationRow, last string) {
	// An invitation may have only one of its two rows, so scan both prefixes. The two scans can end at different keys, and the
	// page ends at the smaller one.
	infos := rows.Scan[rows.RawValue](t, rows.PrefixInvitationInfo, after, rows.PageSize)
	end := ""
	if len(infos) == rows.PageSize {
		last = infos[len(infos)-1].Key
		end = last + "\x00"
	}
	open := storage.ScanRows[rows.RawValue](&t.Txn, rows.PrefixInvitation, after, end, rows.PageSize)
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
			row.expireIfInDoubt(t)
			page[e.Key] = row
		}
	}
	return page, last
}

// DropInvitation permanently invalidates a code, and deletes its profile.
func DropInvitation(t *rows.Txn, codeHash string) {
	t.Lock(rows.PrefixInvitation + codeHash)
	unindex(t, codeHash)
	t.Delete(rows.PrefixInvitation + codeHash)
	t.Delete(rows.PrefixInvitationInfo + codeHash)
	t.Delete(rows.PrefixInvitationID + invitationID(codeHash))
	journal.QueueEntry(t, journal.Entry{Kind: journal.EntryCancel, Subject: InvitationJournalAlias(codeHash)})
}

// Invitations manages the stored invitations, and admits new customers.
type Invitations struct {
	Store    rows.Store
	Now      func() time.Time
	Required bool // new customers need an invitation (gate.Config.Invitations)
}

// RedeemedBy returns the passport that has redeemed an invitation.
func (is *Invitations) RedeemedBy(ctx context.Context, invitationID string) (registry.ID, error) {
	var row InvitationRow
	err := is.Store.View(ctx, func(t *rows.Txn) error {
		var hash string
		if !t.Get(rows.PrefixInvitationID+invitationID, &hash) || !t.Get(rows.PrefixInvitationInfo+hash, &row) {
			return errNoInvitation
		}
		if row.By == "" {
			return grant.Errorf(vault.Conflict, "nobody has redeemed this invitation")
		}
		return nil
	})
	return row.By, err
}

// ForEachInvitation calls fn for each invitation, in no particular order, and stops at the first error.
func (is *Invitations) ForEachInvitation(ctx context.Context, fn func(Invitation) error) error {
	return eachInvitation(ctx, is.Store, func(hash string, row InvitationRow) error { return fn(row.toAPI(hash, is.Now())) })
}

var errNoInvitation = grant.Errorf(vault.NotFound, `no invitation has this id: "dcann gate invitation list" shows the ids`)

// Cancel removes the invitation with this id, unless it was redeemed.
func (is *Invitations) Cancel(ctx context.Context, invitationID string) error {
	hash, err := is.hashOf(ctx, strings.ToLower(strings.TrimSpace(invitationID)))
	if err != nil {
		return err
	}

	return is.Store.Update(ctx, registry.ID(rows.PrefixInvitation+hash), func(t *rows.Txn) error {
		var row InvitationRow
		hasInfo := t.Get(rows.PrefixInvitationInfo+hash, &row)
		// The ID row can outlive its invitation, because older releases do not delete that row.
		if !hasInfo && !t.Get(rows.PrefixInvitation+hash, new(rows.RawValue)) {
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

// hashOf returns the code hash of the invitation with this ID. If there is no ID row, hashOf scans all invitations, because
// earlier releases wrote no such row.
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
	return hash, rows.IgnoreStopIteration(err)
}

// ErrCustomerRemoved is returned to a removed customer who presents no new invitation.
var ErrCustomerRemoved = grant.Errorf(vault.InvitationNeeded,
	"the provider has removed this customer: ask the provider for a new invitation")

// ErrInvalidInvitationCode is returned for a mistyped, used or expired invitation code. It does not reveal whether the code ever
// existed.
var ErrInvalidInvitationCode = grant.Errorf(vault.InvitationNeeded,
	"the invitation is mistyped, used or expired: ask the provider for a new one")

// AdmitCustomer checks that a passport may create a folder. For a new or removed customer, it redeems the invitation code and
// applies the invitation's profile. If the gate does not require invitations, an invalid code is ignored.
func (is *Invitations) AdmitCustomer(t *rows.Txn, passport registry.ID, account rows.Account, invitationCode string) error {
	if account.Blocked {
		return rows.ErrCustomerBlocked
	}
	if account.Customer && !account.Removed {
		return nil
	}

	var until int64
	hash := hashOfCode(invitationCode)
	now := is.Now()
	if invitationCode != "" {
		t.Lock(rows.PrefixInvitation + hash)
		t.Get(rows.PrefixInvitation+hash, &until)
	}

	switch {
	case now.Unix() < until: // the code is valid
	case !is.Required:
		return nil
	case invitationCode == "" && account.Removed:
		return ErrCustomerRemoved
	case invitationCode == "":
		return grant.Errorf(vault.InvitationNeeded, "this vault takes new customers by invitation: ask its provider for one")
	default:
		return ErrInvalidInvitationCode
	}

	row := InvitationRow{Until: until}
	t.Get(rows.PrefixInvitationInfo+hash, &row)
	is.use(t, passport, hash, row, row.Profile)
	return nil
}

// Redeem consumes the code of an invitation that carries folders, and returns those folders. alreadyRedeemed is true if this
// passport redeemed the code earlier. If it is false, the caller must assign the folders in the same transaction.
func (is *Invitations) Redeem(t *rows.Txn, passport registry.ID, code string) (_ []InvitedFolder, alreadyRedeemed bool, _ error) {
	hash := hashOfCode(code)
	t.Lock(rows.PrefixInvitation + hash)
	t.Lock(rows.PrefixStrandFolder)
	row, _ := readInvitation(t, hash)

	switch {
	case t.Account(passport).Blocked:
		return nil, false, rows.ErrCustomerBlocked
	case len(row.Folders) == 0:
		return nil, false, ErrInvalidInvitationCode
	case row.By == passport:
		return row.Folders, true, nil
	case row.toAPI(hash, is.Now()).Status != statusOpen:
		return nil, false, ErrInvalidInvitationCode
	case row.Created <= rollback.ReadLossHistory(t).TrashPurgeSuspendedSince(): // another gate's journal is still to be replayed
		return nil, false, grant.Errorf(vault.Unavailable, "the vault has lost recent changes, and cannot tell yet whether this "+
			"invitation was used: try again later, or ask the provider for a new one")
	}

	// An existing customer keeps the profile fields that the invitation does not set.
	old := ReadCustomer(t, passport).Profile
	profile := Profile{Label: cmp.Or(row.Profile.Label, old.Label), Plan: cmp.Or(row.Profile.Plan, old.Plan),
		QuotaBytes: cmp.Or(row.Profile.QuotaBytes, old.QuotaBytes), QuotaFiles: cmp.Or(row.Profile.QuotaFiles, old.QuotaFiles)}
	is.use(t, passport, hash, row, profile)
	unindexFolders(t, hash, row)
	return row.Folders, false, nil
}

// The method use records that a passport has redeemed an invitation, and sets that customer's profile.
func (is *Invitations) use(t *rows.Txn, passport registry.ID, hash string, row InvitationRow, profile Profile) {
	row.By = passport
	row.Redeemed = is.Now().Unix()
	t.Delete(rows.PrefixInvitation + hash)
	t.Put(rows.PrefixInvitationInfo+hash, row)
	journal.QueueEntry(t, journal.Entry{Kind: journal.EntryCancel, Subject: InvitationJournalAlias(hash), Version: journal.InvitationRedeemed})

	c := ReadCustomer(t, passport)
	c.Profile = profile
	t.Put(rows.PrefixCustomer+string(passport), c)
}
