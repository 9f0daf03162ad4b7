package grants

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// This file checks requests against grants. In a grant, a holder allows a company to use some strands of their data. Each strand
// is stored in a folder, which the grant names by its path. A grant is valid only while the gate has registry proofs for the
// records of the holder, the company and the provider.

// AccessChecker decides what a grant allows at this moment. It gathers the facts for grant.Check, and records each access
// with a receipt.
type AccessChecker struct {
	Store    rows.Store
	Guard    *rollback.Guard
	Lookups  *lookups.Resolver
	Provider *lookups.Provider
	Receipts *Receipts
	Now      func() time.Time
	Outage   time.Duration // gate.Config.Outage
	ReadOnly rows.ReadOnlyMode
	BlockErr atomic.Pointer[error] // if set, every access fails with this error

	reads singleflight.Group // keyed by grant, so that parallel reads share one signature
}

// Access is a request that has passed grant.Check, with the row and the facts that the check used.
type Access struct {
	Name  grant.Name
	Row   rows.Grant
	Facts grant.Facts
}

// Authorize checks an action on one strand of a grant. The choosePath callback picks the strand's path from the grant's paths. If
// the action is empty, Authorize checks only that the grant is valid. tokenKey is the public key with which the client obtained
// its token.
func (ac *AccessChecker) Authorize(ctx context.Context, grantName grant.Name, tokenKey jws.Multikey, action grant.Action,
	choosePath func(paths []string) string) (*Access, error) {
	if held := ac.BlockErr.Load(); held != nil {
		return nil, *held
	}

	a := new(Access)
	f := &a.Facts
	content := &a.Row.Content
	var holder rows.Account

	gather := func(t *rows.Txn) error {
		*a = Access{Name: grantName, Facts: grant.Facts{Now: ac.Now(), Action: action, TokenKey: tokenKey}}
		if !rows.GetCached(t, rows.PrefixGrant+string(grantName), &a.Row) {
			return grant.Errorf(vault.Unauthorised, "this vault has no such grant")
		}

		f.Deposit = ac.Guard.EffectiveGrantState(grantName, &a.Row)
		f.Path = choosePath(content.Paths)
		if err := grant.CheckScope(content, f); err != nil {
			return err
		}

		rows.GetCached(t, rows.PrefixAccount+string(content.Iss), &holder)

		// Collect the strands that the holder has disclosed to this vault. grant.Check requires the holder's record to list
		// one of them.
		switch p := (rows.Folder{}); {
		case holder.Blocked: // pass no strands, so that grant.Check fails
		case content.LinksAlone(): // the grant shares only identity links and names no folder, so any strand qualifies
			p = t.MergeStrandsIntoOneFolder(content.Iss)
			f.Strands = p.StrandsForGrantCheck()
		case rows.GetCached(t, rows.PrefixStrandFolder+f.Path, &p) && p.BelongsTo(content.Iss):
			f.Strands = p.StrandsForGrantCheck()
		}

		rows.GetCached(t, a.accessesKey(), &f.Accesses)
		return nil
	}
	if err := ac.Guard.ReadWithRollbackCheck(ctx, func() error { return ac.Store.View(ctx, gather) }); err != nil {
		return nil, err
	}

	// While a registry is unreachable, a read may rely on an older proof of a record. An append always needs a recent proof.
	maxAge := ac.Outage
	if action == grant.Append {
		maxAge = lookups.MaxProofAge
	}

	provider, _ := ac.Provider.LookUpRecord(ctx) // grant.Check reports an inactive or unproved provider
	f.Provider = provider.PartyIfFresh(maxAge, f.Now)
	f.Holder = ac.Lookups.LookUpAtLeastStoredVersion(ctx, content.Iss, holder).PartyIfFresh(maxAge, f.Now)
	if !content.Open() {
		company := ac.Lookups.LookUp(ctx, content.Grantee.ID)
		f.Grantee = ac.Lookups.RefreshIfEpochBelow(ctx, company, content.Grantee.Epoch).PartyIfFresh(maxAge, f.Now)
	}

	return a, grant.Check(content, f)
}

// accessesKey returns the key of the row that counts the accesses to this strand under this grant.
func (a *Access) accessesKey() string {
	return rows.PrefixGrant + string(a.Name) + "/" + a.Facts.Path
}

// NewGrantPathMatcher returns a choosePath callback for Authorize. It picks the grant path that contains filePath.
func NewGrantPathMatcher(filePath string) func([]string) string {
	return func(paths []string) string {
		for _, path := range paths {
			if rest, ok := strings.CutPrefix(filePath, path); ok && strings.HasPrefix(rest, "/") {
				return path
			}
		}
		return ""
	}
}

// ErrNoToken is returned for a request without a token, unless an open grant (a grant to anyone) allows the request.
var ErrNoToken = grant.Errorf(vault.Unauthorised,
	"expected the header Authorization: Bearer, with a token from %s", vault.PathToken)

// maxOpenGrants limits the open grants (grants to anyone) of a strand. A request without a token tries each of them.
const maxOpenGrants = 8

// AuthorizeAnonymousRead finds an open grant (a grant to anyone) that allows reading filePath without a token.
func (ac *AccessChecker) AuthorizeAnonymousRead(ctx context.Context, filePath string) (*Access, error) {
	var open []rows.KeyValue[rows.RawValue]
	err := ac.Store.View(ctx, func(t *rows.Txn) error {
		for path := range rows.CandidateFolderPaths(filePath) {
			if len(open) == 0 && registry.ValidPath(path) {
				open = rows.Scan[rows.RawValue](t, rows.PrefixOpenGrant+path+" ", "", maxOpenGrants)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	refusal := error(ErrNoToken)
	for _, e := range open {
		const noTokenKey = ""
		a, err := ac.Authorize(ctx, grant.Name(e.Key), noTokenKey, grant.Read, NewGrantPathMatcher(filePath))
		if err == nil {
			return a, nil
		}
		refusal = err
	}
	return nil, refusal
}

// ReauthorizeInTxn repeats the access check inside a transaction, since other requests may have changed the rows. If the caller
// holds the holder's lock, no revocation or other access can happen between this check and the writing of the receipt.
func (ac *AccessChecker) ReauthorizeInTxn(t *rows.Txn, a *Access) error {
	a.Row = rows.Grant{}
	a.Facts.Accesses = grant.Accesses{}
	rows.GetCached(t, rows.PrefixGrant+string(a.Name), &a.Row)
	t.Get(a.accessesKey(), &a.Facts.Accesses)

	a.Facts.Now = ac.Now()
	a.Facts.Deposit = ac.Guard.EffectiveGrantState(a.Name, &a.Row)
	return grant.Check(&a.Row.Content, &a.Facts)
}

// PresignReceipt signs an access's receipt before the transaction starts. The caller passes the result in rows.Txn.Presigned.
func (ac *AccessChecker) PresignReceipt(a *Access, c grant.ReceiptContent) (*grant.Receipt, error) {
	return ac.Receipts.presign(a.Name, &a.Row, c)
}

// RecordAccess counts a new access under the grant, and stores and returns its receipt.
func (ac *AccessChecker) RecordAccess(t *rows.Txn, a *Access, c grant.ReceiptContent) (string, error) {
	accesses := a.Facts.Accesses.Add(a.Facts.Action, a.Row.Content.Frequency, a.Facts.Now)
	t.Put(a.accessesKey(), accesses)
	c.Path = a.Facts.Path
	return ac.Receipts.add(t, a.Name, &a.Row, c)
}

// RecordRead writes the receipt of a read. Reads in quick succession count as one access with one receipt, so RecordRead does
// nothing if the read continues an earlier access (Accesses.Reading).
//
// Among parallel reads under one grant, only one signs a receipt at a time. A waiting read reuses that receipt if both reads are
// of the same strand. Otherwise the waiting read signs the next receipt in the chain.
func (ac *AccessChecker) RecordRead(ctx context.Context, a *Access) error {
	for !a.Facts.Accesses.Reading(ac.Now()) {
		if err := ac.ReadOnly.CheckWritable(); err != nil { // the store is being copied, and the copy would lack the receipt
			return err
		}

		signer := false
		_, err, _ := ac.reads.Do(string(a.Name), func() (any, error) {
			signer = true
			return nil, ac.signRead(ctx, a)
		})
		if signer || errors.Is(err, jws.ErrExternalSigner) {
			return err
		}

		if err := ac.refresh(ctx, a); err != nil {
			return err
		}
	}
	return nil
}

// The method refresh repeats the access check against the current rows.
func (ac *AccessChecker) refresh(ctx context.Context, a *Access) error {
	return ac.Guard.ReadWithRollbackCheck(ctx, func() error {
		return ac.Store.View(ctx, func(t *rows.Txn) error { return ac.ReauthorizeInTxn(t, a) })
	})
}

// storeReceiptTimeout limits the commit of a read's receipt, which continues even if the client disconnects.
const storeReceiptTimeout = 30 * time.Second

// signRead signs and stores the receipt of a read, unless another read has just done so. It signs before it takes the
// holder's lock, so that the lock is held briefly.
func (ac *AccessChecker) signRead(ctx context.Context, a *Access) error {
	if err := ac.refresh(ctx, a); err != nil || a.Facts.Accesses.Reading(a.Facts.Now) {
		return err
	}

	receipt := grant.ReceiptContent{Event: grant.EventRead, Path: a.Facts.Path}
	signed, err := ac.PresignReceipt(a, receipt)
	if err != nil {
		return err
	}

	// Other reads may be waiting for this receipt, so store it even if this request is cancelled.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeReceiptTimeout)
	defer cancel()
	return ac.Store.Update(ctx, a.Row.Content.Iss, func(t *rows.Txn) error {
		if err := ac.ReauthorizeInTxn(t, a); err != nil || a.Facts.Accesses.Reading(a.Facts.Now) {
			return err
		}
		t.Presigned = signed
		_, err := ac.RecordAccess(t, a, receipt)
		return err
	})
}

// ChecksForLongTransfer returns two functions to call repeatedly during a long transfer. The first is a cheap check that the
// grant has not ended, and the second runs the full authorisation. Both read the store, so they see changes made by other gates.
func (ac *AccessChecker) ChecksForLongTransfer(ctx context.Context, a *Access) (checkNotEnded, checkAllowed func() error) {
	content := a.Row.Content
	path := a.Facts.Path
	key := a.Facts.TokenKey

	checkNotEnded = func() error {
		var row rows.Grant
		return ac.Guard.ReadWithRollbackCheck(ctx, func() error {
			err := ac.Store.View(ctx, func(t *rows.Txn) error {
				rows.GetCached(t, rows.PrefixGrant+string(a.Name), &row)
				return nil
			})
			if err != nil {
				return err
			}

			facts := grant.Facts{Now: ac.Now(), Deposit: ac.Guard.EffectiveGrantState(a.Name, &row), Path: path}
			return grant.CheckScope(&content, &facts)
		})
	}

	checkAllowed = func() error {
		const noAction = "" // checks only that the grant is still valid
		_, err := ac.Authorize(ctx, a.Name, key, noAction, func([]string) string { return path })
		return err
	}
	return checkNotEnded, checkAllowed
}
