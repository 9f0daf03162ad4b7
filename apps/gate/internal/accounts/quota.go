package accounts

import (
	"cmp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file defines a customer's profile, and enforces the quota on folders, files and bytes.
//
// Deleted and overwritten data stays in the trash for TrashRetention, so that the holder can undelete it. An account therefore
// has two totals: Live without the trash, and Held with it.

// TrashRetention is how long deleted data stays in the trash. It is longer than the three days in which a holder can recover a
// stolen passport.
const TrashRetention = 4 * 24 * time.Hour

// Profile holds a provider's settings for one customer. The gate shows Label and Plan only to the provider. The JSON tags also
// name the members of the stored CBOR map.
type Profile struct {
	Label string `json:"label,omitzero"` // such as the customer's name or number
	Plan  string `json:"plan,omitzero"`  // the name of the customer's price plan

	// These override gate.Limits.Bytes and gate.Limits.Files for this customer. 0 means the gate's limit.
	QuotaBytes int64 `json:"quotaBytes,omitzero"`
	QuotaFiles int64 `json:"quotaFiles,omitzero"`
}

// Validate returns an error if the profile's label, plan or quotas are invalid.
func (p Profile) Validate() error {
	for _, text := range []string{p.Label, p.Plan} {
		if !utf8.ValidString(text) || utf8.RuneCountInString(text) > 200 || strings.ContainsFunc(text, unicode.IsControl) {
			return grant.Errorf(vault.Invalid, "the customer's label or plan is invalid: expected one line of at most 200 characters")
		}
	}

	if min(p.QuotaBytes, p.QuotaFiles) < 0 || max(p.QuotaBytes, p.QuotaFiles) > 1<<60 {
		return grant.Errorf(vault.Invalid, "the quota is out of range: expected 1 to 2^60, or 0 for the gate's default")
	}
	return nil
}

// CustomerRow holds the provider's data about a customer. These fields are not in rows.Account, because a gate of an earlier
// release would drop unknown fields whenever it rewrites that row.
type CustomerRow struct {
	Profile Profile
	// Since is when the customer joined, in Unix microseconds. It is 0 if the customer joined under an earlier release.
	Since int64

	// Away lists the customer's absences as [start, end], oldest first. The end is 0 if the customer is still away.
	Away [][2]int64 `cbor:",omitempty"`
}

// FailClosed zeroes a row that cannot be decoded, so the customer gets the gate's default quota.
func (c *CustomerRow) FailClosed() { *c = CustomerRow{} }

// JournalAlias returns the hash that identifies this customer in the revocation journal. A customer who joins again gets a new
// alias, so that a replay of the earlier erasure does not erase the customer again.
func (c CustomerRow) JournalAlias(passport registry.ID) string {
	return rows.HashedAlias(string(passport), "since", strconv.FormatInt(c.Since, 10))
}

// ReadCustomer returns a customer's row, which is zero if there is none.
func ReadCustomer(t *rows.Txn, passport registry.ID) (c CustomerRow) {
	t.Get(rows.PrefixCustomer+string(passport), &c)
	return c
}

// Limits holds a customer's maximum number of folders, files and bytes. A Profile can override Files and Bytes.
type Limits struct{ Folders, Files, Bytes int64 }

// Quota holds the effective limits of one customer.
type Quota struct {
	Limits
	holder registry.ID
	now    time.Time
}

// QuotaOf returns a customer's quota: defaultLimits, overridden by the customer's profile.
func QuotaOf(t *rows.Txn, defaultLimits Limits, holder registry.ID, now time.Time) Quota {
	profile := ReadCustomer(t, holder).Profile
	defaultLimits.Bytes = cmp.Or(profile.QuotaBytes, defaultLimits.Bytes)
	defaultLimits.Files = cmp.Or(profile.QuotaFiles, defaultLimits.Files)
	return Quota{defaultLimits, holder, now}
}

// CheckRoomFor returns an error if the given growth would take an account over its quota. Live data must stay within the limit,
// and live data plus trash within twice the limit. If only the trash is in the way, the error's text and its RetryAfter say when
// enough trash will have been purged.
func (q Quota) CheckRoomFor(t *rows.Txn, a rows.Account, growth rows.Usage) error {
	var over rows.Usage // the amount by which live data plus trash would exceed twice the limit
	limits := []struct {
		what                     string
		limit, live, held, added int64
		excess                   *int64
	}{
		{"places", q.Folders, a.Live.Places, a.Held.Places, growth.Places, &over.Places},
		{"files", q.Files, a.Live.Files, a.Held.Files, growth.Files, &over.Files},
		{"bytes", q.Bytes, a.Live.Bytes, a.Held.Bytes, growth.Bytes, &over.Bytes},
	}

	for _, l := range limits {
		if l.added <= 0 {
			continue
		}
		if l.live+l.added > l.limit {
			return grant.Errorf(vault.Quota, "a passport may have at most %d %s here, and this one has %d: delete some",
				l.limit, l.what, l.live)
		}
		*l.excess = l.held + l.added - 2*l.limit
	}

	if !over.AnyPositive() {
		return nil
	}

	when := freedAt(t, q.holder, over, q.now)
	refusal := grant.Errorf(vault.Quota, "the vault is full because it keeps deleted and overwritten versions of files for four "+
		"days. There is room again from %s. To free the space sooner, ask the provider to purge those versions",
		when.Format("2006-01-02 15:04 MST"))
	refusal.RetryAfter = when.Sub(q.now)
	return refusal
}

// freedAt predicts when the periodic maintenance will have purged enough of a holder's trash to free the given amount. Items are
// purged oldest first, so freedAt adds up the oldest items until they reach that amount.
func freedAt(t *rows.Txn, holder registry.ID, over rows.Usage, now time.Time) time.Time {
	// An item is purged TrashRetention after its deletion. A restore or rollback that misses a journal restarts the wait.
	waitStart := rollback.ReadLossHistory(t).TrashPurgeSuspendedSince()
	prefix := rows.PrefixTrash + string(holder) + "/"
	after := ""
	for over.AnyPositive() {
		batch := rows.Scan[rows.TrashItem](t, prefix, after, rows.PageSize)
		if len(batch) == 0 {
			break
		}
		after = batch[len(batch)-1].Key

		for i := 0; i < len(batch) && over.AnyPositive(); i++ {
			d := batch[i].Value
			p := rows.Folder{Usage: rows.Usage{Files: 1, Bytes: d.File.Size}}
			if d.Name == "" { // a whole folder
				t.Get(rows.PrefixStrandFolder+d.Path, &p)
			}
			over.AddOrSubtract(-1, p.Usage)
			waitStart = max(waitStart, d.Time)
		}
	}

	purge := time.Unix(max(time.Unix(waitStart, 0).Add(TrashRetention).Unix(), now.Unix()), 0)
	// The margin allows for the one-minute pause between maintenance rounds.
	return purge.UTC().Truncate(time.Minute).Add(3 * time.Minute)
}

// AddFolderUsage updates the usage of a folder and of its holder's account, and stores both. liveChange is added to the folder's
// usage. It is also added to the account's Live total, unless the folder is in the trash. withTrashChange is added to the
// account's Held total.
func AddFolderUsage(t *rows.Txn, folder rows.Folder, liveChange, withTrashChange rows.Usage) {
	a := t.Account(folder.Holder)
	folder.Usage.AddOrSubtract(1, liveChange)
	a.Held.AddOrSubtract(1, withTrashChange)
	if folder.Deleted == "" {
		a.Live.AddOrSubtract(1, liveChange)
	}
	t.Put(rows.PrefixStrandFolder+folder.Path, folder)
	t.PutAccount(folder.Holder, a)
}
