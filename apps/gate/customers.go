package gate

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/erase"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/folders"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/maintenance"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// This file has the provider's operations on customers: invite, list, change, block and purge.
//
// A customer's account is the row with their usage and status. The trash keeps deleted files for some days. Each block, purge and
// erasure is written to both the store and the revocation journal. The journal is replayed if the store is restored from a backup
// or loses commits (a rollback).

// CustomerManager provides the operations with which a provider manages its customers. A rejected operation returns a *grant.Error
// whose reason is defined in package vault.
type CustomerManager struct {
	store       rows.Store
	invitations *accounts.Invitations
	folders     *folders.Service
	meter       *accounts.UsageMeter
	parties     *lookups.Resolver
	trash       *trash.Bin
	orphans     *files.OrphanFinder
	upstream    files.UpstreamFolders
	eraser      *erase.Eraser
	maintenance *maintenance.Sweeper
	now         func() time.Time
	readOnly    rows.ReadOnlyMode
}

// IssueInvitations issues invitations, and returns a result for each request. An invitation may name existing folders at the
// upstream. The holder who redeems it is assigned those folders, as with Gate.AssignFolder.
func (cs *CustomerManager) IssueInvitations(ctx context.Context, batch InvitationBatch) ([]InvitationResult, error) {
	if err := cs.readOnly.CheckWritable(); err != nil {
		return nil, err
	}
	return cs.folders.IssueInvitations(ctx, batch)
}

// InvitationRedeemer returns the passport that redeemed the invitation with this id. It fails with vault.Conflict if the
// invitation has not been redeemed.
func (cs *CustomerManager) InvitationRedeemer(ctx context.Context, invitationID string) (registry.ID, error) {
	return cs.invitations.RedeemedBy(ctx, invitationID)
}

// EachInvitation calls fn for each invitation that is not cancelled, in any order, and stops at the first error.
func (cs *CustomerManager) EachInvitation(ctx context.Context, fn func(Invitation) error) error {
	return cs.invitations.ForEachInvitation(ctx, fn)
}

// CancelInvitation removes an open or expired invitation by its id.
func (cs *CustomerManager) CancelInvitation(ctx context.Context, invitationID string) error {
	return cs.invitations.Cancel(ctx, invitationID)
}

// ForEachCustomer calls fn for each customer in passport order, and stops at the first error. It starts after the given passport
// ID, or at the beginning if the ID is empty.
//
// To find the customers who have closed their passports or moved away, it queries the registries, for at most 100 customers a
// second. Traffic counts from other gates are up to a minute old.
func (cs *CustomerManager) ForEachCustomer(ctx context.Context, afterPassport registry.ID, fn func(Customer) error) error {
	if err := cs.meter.Save(ctx); err != nil {
		return err
	}

	departures := accounts.CustomerDepartureChecker{Store: cs.store, Lookups: cs.parties, Now: cs.now}
	return departures.CheckEachCustomer(ctx, afterPassport, func(id registry.ID, unchecked bool) error {
		c, err := cs.read(ctx, id)
		if errors.Is(err, vault.NotFound) {
			return nil
		} else if err != nil {
			return err
		}

		c.Unchecked = unchecked
		return fn(c)
	})
}

// Get returns one customer as ForEachCustomer would, but without querying a registry.
func (cs *CustomerManager) Get(ctx context.Context, passport registry.ID) (Customer, error) {
	if err := cs.meter.Save(ctx); err != nil {
		return Customer{}, err
	}
	return cs.read(ctx, passport)
}

func (cs *CustomerManager) read(ctx context.Context, passport registry.ID) (c Customer, _ error) {
	err := cs.store.View(ctx, func(t *rows.Txn) error {
		a := t.Account(passport)
		row := accounts.ReadCustomer(t, passport)
		if !a.Customer {
			return accounts.NotCustomerError(passport)
		}

		c = Customer{Passport: passport, Alias: PassportAlias(passport), Profile: row.Profile, Status: "active",
			Since: rows.TimeOrZero(time.UnixMicro(row.Since).Unix()), Places: a.Live.Places, Grants: a.Grants, Files: a.Live.Files,
			Bytes: a.Live.Bytes, DeletedBytes: a.Held.Bytes - a.Live.Bytes, Uncounted: cs.upstream.Vault != nil}

		switch {
		case a.Erasing:
			c.Status = "erasing"
		case a.Blocked:
			c.Status = "blocked"
		case a.Removed:
			c.Status = "removed"
		case a.Live.Places == 0 || row.HasLeftVault():
			c.Status = "left"
		}

		for _, e := range rows.Scan[accounts.MonthlyUsageRow](t, rows.PrefixUsage+string(passport)+"/", "", rows.PageSize) {
			e.Value.Month = strings.Clone(e.Key)
			c.Months = append(c.Months, e.Value)
		}
		c.Away = absencesOf(row, a, c.Months)
		return nil
	})
	return c, err
}

// UpdateProfile calls edit with a customer's profile, and stores the result. Setting a quota below the current usage deletes
// nothing.
func (cs *CustomerManager) UpdateProfile(ctx context.Context, passport registry.ID, edit func(*Profile)) error {
	return accounts.UpdateCustomer(ctx, cs.store, passport, func(t *rows.Txn, _ rows.Account) error {
		row := accounts.ReadCustomer(t, passport)
		edit(&row.Profile)
		t.Put(rows.PrefixCustomer+string(passport), row)
		return cmp.Or(cs.readOnly.CheckWritable(), row.Profile.Validate())
	})
}

// PurgeTrash frees quota by permanently removing the file versions that a customer has deleted or overwritten so far. It has no
// HTTP route, because such a route would let a thief with the customer's device destroy the data. After a restore, replaying the
// revocation journal purges the same versions again.
func (cs *CustomerManager) PurgeTrash(ctx context.Context, passport registry.ID) error {
	if err := cs.readOnly.CheckWritable(); err != nil {
		return err
	}
	if _, err := cs.read(ctx, passport); err != nil {
		return err
	}

	return cs.trash.PurgeAll(ctx, passport)
}
