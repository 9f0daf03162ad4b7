package grants

import (
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file ends grants. An ending is a revocation, or a replacement with a successor grant, and it is final. The gate responds
// with a signed receipt, and also writes the ending to the revocation journal, which survives a restore. A grant that merely
// expires is only marked as expired.

// Revoke ends a grant at the request of its holder or its company, and returns the receipt. If withSuccessor is set, the ending
// must name a successor. Set asHolder if the client has a holder's token.
func (gs *Service) Revoke(ctx context.Context, requester registry.ID, asHolder bool, ending journal.GrantEnding,
	withSuccessor bool) (receipt string, _ error) {
	var row rows.Grant
	if _, err := gs.Store.Read(ctx, rows.PrefixGrant+string(ending.Grant), &row); err != nil {
		return "", err
	}
	if row.Content.Iss != requester && row.Content.Grantee.ID != requester {
		return "", grant.Errorf(vault.NotFound, "this vault has no such grant issued by or to %s", requester)
	}

	if withSuccessor {
		if err := gs.checkSuccessor(ctx, asHolder, ending, &row); err != nil {
			return "", err
		}
	}

	if row.IsRevokedOrReplaced() {
		if err := gs.commitAgain(ctx, ending.Grant, row.Content.Iss); err != nil {
			return "", err
		}
	}

	// The first attempt ends the grant, but yields no receipt if the signer is busy. Retry in that case, because the company
	// learns of the ending only from the receipt.
	policy := retry.Policy{For: 3 * time.Second, First: 100 * time.Millisecond, If: retry.IfErrorIs(errEndedUnsigned)}
	return retry.Do(ctx, policy, func() (string, error) { return gs.endFor(context.WithoutCancel(ctx), requester, ending) })
}

// commitAgain rewrites the row of an ended grant in a shared store, to make sure that the row is replicated. After a commit times
// out, PostgreSQL shows the committed data even though the synchronous standby may lack it. The only way to wait for the standby
// is to write again.
func (gs *Service) commitAgain(ctx context.Context, name grant.Name, holder registry.ID) error {
	if gs.Exclusive {
		return nil
	}
	return gs.Store.Update(ctx, holder, func(t *rows.Txn) error {
		var row rows.Grant
		if t.Get(rows.PrefixGrant+string(name), &row) {
			t.Put(rows.PrefixGrant+string(name), row)
		}
		return nil
	})
}

// checkSuccessor validates the grant that replaces the old one. The gate cannot validate a successor at another vault, so the
// company must do that.
func (gs *Service) checkSuccessor(ctx context.Context, asHolder bool, ending journal.GrantEnding, old *rows.Grant) error {
	if !asHolder {
		return grant.Errorf(vault.WrongScope, "only the holder can name a grant that replaces this one")
	}
	if _, err := registry.ParseID(string(ending.Provider)); err != nil {
		return grant.Errorf(vault.Invalid, "provider: %v", err)
	}
	if _, err := grant.ParseName(string(ending.Successor)); err != nil {
		return grant.Errorf(vault.Invalid, "successor: %v", err)
	}

	if ending.Provider != gs.Provider.ID {
		return nil
	}
	var next rows.Grant
	if _, err := gs.Store.Read(ctx, rows.PrefixGrant+string(ending.Successor), &next); err != nil {
		return err
	}
	if next.Content.Succeeds(ending.Grant, &old.Content) != nil {
		return grant.Errorf(vault.Conflict, "this vault has no grant %s that replaces this one: deposit the replacement grant first",
			ending.Successor)
	}
	return checkInTime(&next.Content, &old.Content)
}

// checkInTime refuses a successor that was issued after the old grant's expiry. The company may have deleted the old grant by
// then, and would never learn of the successor.
func checkInTime(next, old *grant.Content) error {
	if next.Iat >= old.Exp {
		return grant.Errorf(grant.Expired, "the grant %s has expired, so it cannot be renewed: the company must ask again",
			next.Replaces)
	}
	return nil
}

// EndGrant permanently ends a grant, and returns its last receipt. A repeated call returns the same receipt, unless the receipt
// was signed with a key that is no longer valid.
func (gs *Service) EndGrant(ctx context.Context, ending journal.GrantEnding) (receipt string, _ error) {
	return gs.endFor(ctx, "", ending)
}

// endFor is like EndGrant, but also takes the actor, the client that requested the ending. The actor is empty if no client
// requested it. If the actor is the grant's company, the company gets no notice of the ending.
func (gs *Service) endFor(ctx context.Context, actor registry.ID, ending journal.GrantEnding) (receipt string, _ error) {
	var row rows.Grant
	var signed rows.SignedGrantAndReceipts
	key := string(ending.Grant)
	// Read the grant's state and its signed texts. The guard repeats the read if the store may have lost writes meanwhile.
	err := gs.Guard.ReadWithRollbackCheck(ctx, func() error {
		row = rows.Grant{}
		signed = rows.SignedGrantAndReceipts{}
		return gs.Store.View(ctx, func(t *rows.Txn) error {
			t.Get(rows.PrefixGrant+key, &row)
			t.Get(rows.PrefixGrantTexts+key, &signed)
			return nil
		})
	})
	if err != nil {
		return signed.Ended, err
	}
	// signed.Ended is the final receipt, so if it is set, the grant has already ended.
	if signed.Ended != "" {
		holderErased := row.Content.Iss == ""
		if holderErased || !gs.needsResigning(ctx, signed.Ended) {
			return signed.Ended, nil
		}
	}

	wasInForce := !row.IsRevokedOrReplaced()
	receipt, err = gs.storeEnding(ctx, actor, ending, row, signed.Ended)
	if errors.Is(err, errEndedUnsigned) {
		return "", err
	}

	// A revocation must take effect even if the store fails, so fall back to the journal alone.
	if err != nil && wasInForce && gs.Guard.EnforceUnsavedRevocation(ending) {
		gs.Log.Error("the store failed to save a revocation; it is in the journal, and is enforced at this gate", "error", err)
		reason := vault.Unavailable
		if errors.Is(err, storage.ErrFull) {
			reason = vault.Full
		}
		onlyGate := gs.Exclusive // if the store is shared, the other gates still honour the grant
		return "", &grant.Error{Reason: reason, Ended: onlyGate,
			Detail: "the vault has recorded that the grant has ended, but cannot store the receipt now: try again later"}
	}
	return receipt, err
}

// errEndedUnsigned means that a grant has ended at all gates, and only its receipt is missing.
var errEndedUnsigned = &grant.Error{Reason: vault.Unavailable, Ended: true,
	Detail: "the vault has recorded that the grant has ended, but cannot sign the receipt now: try again later"}

// storeEnding ends a grant in the store, and returns its last receipt. The row argument is the grant as last read. If the grant
// has already ended, staleReceipt is its old last receipt, which is signed again. If the signer is down, the grant still ends,
// and a job signs the receipt later.
func (gs *Service) storeEnding(ctx context.Context, actor registry.ID, ending journal.GrantEnding, row rows.Grant,
	staleReceipt string) (string, error) {
	final := row.Deposit
	wasInForce := !row.IsRevokedOrReplaced()
	if wasInForce {
		final = ending.ApplyTo(final)
	}
	presigned, signErr := gs.Receipts.presign(ending.Grant, &row, endingReceipt(final))

	var signed rows.SignedGrantAndReceipts
	key := string(ending.Grant)
	err := gs.Store.Update(ctx, row.Content.Iss, func(t *rows.Txn) error {
		t.Get(rows.PrefixGrantTexts+key, &signed)
		endedMeanwhile := signed.Ended != "" && signed.Ended != staleReceipt
		if endedMeanwhile || !t.Get(rows.PrefixGrant+key, &row) {
			return nil
		}

		endsNow := !row.IsRevokedOrReplaced()
		if endsNow {
			journal.QueueEntryWithNextCounter(t, row.Content.Iss, gs.Now(), journal.Entry{Ending: ending})
			journal.ApplyGrantEnding(t, ending, &row)
			t.Put(rows.PrefixGrant+key, row)
		}

		if signErr == nil {
			t.Actor = actor
			t.Presigned = presigned
			signed.Ended, signErr = gs.Receipts.add(t, ending.Grant, &row, endingReceipt(row.Deposit))
		}
		switch {
		case signErr == nil:
			t.Put(rows.PrefixGrantTexts+key, signed)
		case endsNow:
			t.ScheduleJob(rows.DueImmediately, rows.JobReceipt, key)
		}
		return nil
	})

	if err == nil && signErr != nil {
		if wasInForce {
			gs.Log.Error("a grant has ended, but its receipt cannot be signed yet", "error", signErr)
		}
		return "", errEndedUnsigned
	}
	return signed.Ended, err
}

// endingReceipt returns the last receipt of a grant that has ended in the state d.
func endingReceipt(d grant.Deposit) grant.ReceiptContent {
	return grant.ReceiptContent{Event: grant.Event(d.Stopped), Provider: d.Provider, Successor: d.Successor}
}

// needsResigning reports whether a receipt should be signed again, because it no longer verifies against the provider's registry
// record. That happens after the provider has replaced its key, for example. The result is false if the record is unavailable or
// lacks the gate's current key, since a new signature would not help then.
func (gs *Service) needsResigning(ctx context.Context, receipt string) bool {
	p, recordErr := gs.Provider.LookUpRecord(ctx)
	r, err := grant.ParseReceipt(receipt)
	return recordErr == nil && (err != nil || r.Verify(p.Record) != nil)
}

// ReissueReceiptsOfEndedGrants goes through a holder's list of grants, and re-signs each final receipt whose signing key is no
// longer valid. It stops at the first failure, and the holder's next listing tries again.
func (gs *Service) ReissueReceiptsOfEndedGrants(ctx context.Context, heldGrants []vault.Held) {
	for i, held := range heldGrants {
		if held.Receipt == "" {
			continue
		}

		if r, err := grant.ParseReceipt(held.Receipt); err == nil && r.KeyID == gs.Provider.Identity().KeyID {
			continue
		}
		receipt, err := gs.EndGrant(ctx, journal.GrantEnding{Grant: held.Name, Provider: held.Provider, Successor: held.Successor})
		if err != nil {
			return
		}
		heldGrants[i].Receipt = receipt
	}
}

// MarkGrantExpired marks a grant as expired, which frees its share of the holder's quota.
func (gs *Service) MarkGrantExpired(ctx context.Context, grantName grant.Name, holder registry.ID) error {
	return gs.Store.Update(ctx, holder, func(t *rows.Txn) error {
		var row rows.Grant
		if t.Get(rows.PrefixGrant+string(grantName), &row) && row.IsActiveOrPaused() {
			journal.RemoveGrantFromQuotaAndIndexes(t, grantName, &row)
			row.Deposit.Stopped = grant.Expired
			t.Put(rows.PrefixGrant+string(grantName), row)
		}
		return nil
	})
}
