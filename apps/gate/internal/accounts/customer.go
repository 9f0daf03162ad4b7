package accounts

import (
	"context"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// NotCustomerError returns the error for a passport that is not a customer.
func NotCustomerError(passport registry.ID) error {
	return grant.Errorf(vault.NotFound, "%.80s has never had a folder at this vault, or was erased", passport)
}

// UpdateCustomer runs fn in a transaction under the customer's lock. It fails if the passport is not a customer.
func UpdateCustomer(ctx context.Context, s rows.Store, passport registry.ID, fn func(*rows.Txn, rows.Account) error) error {
	return s.Update(ctx, passport, func(t *rows.Txn) error {
		a := t.Account(passport)
		if !a.Customer {
			return NotCustomerError(passport)
		}
		return fn(t, a)
	})
}

// SetCustomerBlocked blocks or unblocks a customer.
func SetCustomerBlocked(ctx context.Context, s rows.Store, now func() time.Time, passport registry.ID, blocked bool) error {
	return UpdateCustomer(ctx, s, passport, func(t *rows.Txn, a rows.Account) error {
		if a.Erasing {
			return grant.Errorf(vault.Conflict, "this customer is being erased, and cannot be blocked or unblocked")
		}

		kind := journal.EntryUnblock
		if blocked {
			kind = journal.EntryBlock
		}
		counter := journal.QueueEntryWithNextCounter(t, passport, now(), journal.Entry{Kind: kind, Subject: rows.HashedAlias(string(passport))})

		a = t.Account(passport) // reload: journal.QueueEntryWithNextCounter has changed the account
		a.Blocked = blocked
		// Store the entry's counter, so that a journal replay skips the customer's earlier block and unblock entries.
		a.BlockAct = counter
		t.PutAccount(passport, a)
		return nil
	})
}
