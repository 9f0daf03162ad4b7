package gate

import (
	"cmp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file has a customer's profile, and enforces the quota on places, files and bytes.

// Profile is what a provider has set for one customer. The gate shows Label and Plan only to the provider.
type Profile struct {
	Label string `json:"label,omitzero"` // such as the customer's name or number
	Plan  string `json:"plan,omitzero"`  // the name of the customer's price plan

	// These override Limits.Bytes and Limits.Files for this customer. 0 means the gate's limit.
	QuotaBytes int64 `json:"quotaBytes,omitzero"`
	QuotaFiles int64 `json:"quotaFiles,omitzero"`
}

func (p Profile) check() error {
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

// customerRow has what the gate stores about a customer for the provider. It is separate from the account, so that an
// earlier release, which rewrites accounts, does not drop its fields.
type customerRow struct {
	Profile Profile
	Since   int64 // when the customer joined, in microseconds; 0 if that was under an earlier release

	Away [][2]int64 `cbor:",omitempty"` // absences as [from, to], oldest first; to is 0 while the customer is away
}

// failClosed gives the customer the gate's default quota.
func (c *customerRow) failClosed() { *c = customerRow{} }

func (t *txn) customer(passport registry.ID) (c customerRow) {
	t.get(prefixCustomer+string(passport), &c)
	return c
}

// quota has the limits of one customer.
type quota struct {
	Limits
	holder registry.ID
	now    time.Time
}

func (t *txn) quota(l Limits, holder registry.ID, now time.Time) quota {
	profile := t.customer(holder).Profile
	l.Bytes = cmp.Or(profile.QuotaBytes, l.Bytes)
	l.Files = cmp.Or(profile.QuotaFiles, l.Files)
	return quota{l, holder, now}
}

// admit checks that an account may grow by growth. Live data must stay within the limit, and live data plus trash within
// twice the limit. If only the trash is in the way, the error and its RetryAfter say when it will have been purged.
func (q quota) admit(t *txn, a account, growth usage) error {
	var over usage
	limits := []struct {
		what                    string
		most, live, held, added int64
		over                    *int64
	}{
		{"places", q.Places, a.Live.Places, a.Held.Places, growth.Places, &over.Places},
		{"files", q.Files, a.Live.Files, a.Held.Files, growth.Files, &over.Files},
		{"bytes", q.Bytes, a.Live.Bytes, a.Held.Bytes, growth.Bytes, &over.Bytes},
	}

	for _, l := range limits {
		if l.added <= 0 {
			continue
		}
		if l.live+l.added > l.most {
			return grant.Errorf(vault.Quota, "a passport may have at most %d %s here, and this one has %d: delete some",
				l.most, l.what, l.live)
		}
		*l.over = l.held + l.added - 2*l.most
	}

	if !over.positive() {
		return nil
	}

	when := t.freedAt(q.holder, over, q.now)
	refusal := grant.Errorf(vault.Quota, "the vault is full because it keeps deleted and overwritten versions of files for four "+
		"days. There is room again from %s. To free the space sooner, ask the provider to purge those versions",
		when.Format("2006-01-02 15:04 MST"))
	refusal.RetryAfter = when.Sub(q.now)
	return refusal
}

func (u usage) positive() bool { return max(u.Places, u.Files, u.Bytes) > 0 }

// freedAt returns the minute by which Sweep will have purged the amount over from a holder's trash.
func (t *txn) freedAt(holder registry.ID, over usage, now time.Time) time.Time {
	last := t.rollbacks().purgeHoldStart()
	prefix := prefixTrash + string(holder) + "/"
	after := ""
	for over.positive() {
		batch := scan[trashItem](t, prefix, after, pageSize)
		if len(batch) == 0 {
			break
		}
		after = batch[len(batch)-1].key

		for i := 0; i < len(batch) && over.positive(); i++ {
			d := batch[i].value
			p := place{Usage: usage{Files: 1, Bytes: d.File.Size}}
			if d.Name == "" { // a whole place
				t.get(prefixPlace+d.Path, &p)
			}
			over.add(-1, p.Usage)
			last = max(last, d.Time)
		}
	}

	purge := time.Unix(max(time.Unix(last, 0).Add(KeepDeleted).Unix(), now.Unix()), 0)
	return purge.UTC().Truncate(time.Minute).Add(3 * time.Minute) // Sweep pauses for a minute between its rounds
}

// addPlaceUsage adds change to the usage of a place and to its holder's live usage, and stores both. It adds held to the
// holder's total usage, which includes the trash.
func (t *txn) addPlaceUsage(p place, change, held usage) {
	a := t.account(p.Holder)
	p.Usage.add(1, change)
	a.Held.add(1, held)
	if p.Deleted == "" {
		a.Live.add(1, change)
	}
	t.put(prefixPlace+p.Path, p)
	t.putAccount(p.Holder, a)
}
