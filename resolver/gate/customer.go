package gate

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

func errNoCustomer(passport registry.ID) error {
	return grant.Errorf(vault.NotFound, "%.80s has never had a folder at this vault, or was erased", passport)
}

// updateCustomer runs fn in a transaction under the customer's lock. It fails if the passport is not a customer.
func updateCustomer(ctx context.Context, s store, passport registry.ID, fn func(*txn, account) error) error {
	return s.update(ctx, passport, func(t *txn) error {
		a := t.account(passport)
		if !a.Customer {
			return errNoCustomer(passport)
		}
		return fn(t, a)
	})
}

// setBlocked blocks or unblocks a customer.
func setBlocked(ctx context.Context, s store, now func() time.Time, passport registry.ID, blocked bool) error {
	return updateCustomer(ctx, s, passport, func(t *txn, a account) error {
		if a.Erasing {
			return grant.Errorf(vault.Conflict, "this customer is being erased, and cannot be blocked or unblocked")
		}

		kind := entryUnblock
		if blocked {
			kind = entryBlock
		}
		counter := recordEntry(t, passport, now(), journalEntry{kind: kind, subject: alias(string(passport))})

		a = t.account(passport) // recordEntry has changed it
		a.Blocked = blocked
		a.BlockAct = counter // the entry's sequence number, so that a replay skips older blocks and unblocks
		t.putAccount(passport, a)
		return nil
	})
}
