package gate

import (
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/registry"
)

// ErrFilesMayRemainUpstream means that an upstream may still hold the files of an erased customer or a removed folder. Either the
// upstream cannot list folders, or it has failed the gate's test of listing and deleting. The wrapping error names the folders.
var ErrFilesMayRemainUpstream error = files.ErrFilesMayRemainUpstream

type EraseResult struct {
	Known           bool  // the gate had data about the customer
	Searching       bool  // a background search for leftover data is pending: see MaintenanceBacklog.Erasures
	DeletionBlocked error // why the customer's file contents are not deleted yet, or nil

	// GrantsPending says why the customer's grants have not ended yet, or is nil if they have. While it is set, the customer
	// stays blocked, with the status "erasing". The gate finishes the erasure once the registry responds.
	GrantsPending error
}

// Erase ends a customer's grants, and permanently removes their folders, files, trash, grants, receipts, profile and usage. It
// also deletes their orphans (stored contents that no row refers to), and their folders at an upstream. It reports whether the
// stores had any data about the customer. After a restore, replaying the revocation journal erases the customer again.
//
// If Erase fails, the customer stays blocked, and background maintenance finishes the work. The error ErrFilesMayRemainUpstream means
// that the gate has done all it can. Each call returns that error until ConfirmUpstreamFoldersDeleted is called.
//
// If the customer has moved away, their grants are stopped instead of revoked. A stopped grant fails with grant.StrandGone. To
// know whether the customer has moved, the gate needs a fresh proof of the passport. If the passport's registry is down, Erase
// deletes the files and returns an error, and the gate finishes the work once the registry responds. If the registry responds
// without a valid proof, all grants are stopped.
//
// Each gate has its own cache of records, so call Erase at every gate.
//
// Erase searches the whole vault before it returns. For a large vault, use BeginErase.
func (cs *CustomerManager) Erase(ctx context.Context, passport registry.ID) (hadData bool, _ error) {
	const search = true
	done, err := cs.runErase(ctx, passport, search)
	if err == nil && done.DeletionBlocked != nil {
		err = fmt.Errorf("the customer's files are still in the bucket: %w", done.DeletionBlocked)
	}
	if err == nil && done.GrantsPending != nil {
		err = fmt.Errorf("the customer's files are deleted, but their grants have not ended: %w", done.GrantsPending)
	}
	return done.Known, errors.Join(cs.upstream.CheckFilesErased(ctx, passport), err)
}

// BeginErase is like Erase, but its cost does not grow with the vault's size. It searches for the customer's orphans, invitations
// and other leftover data only if IsVaultSmallEnoughToScan is true. Otherwise a background scan does that search later, for all
// pending erasures together.
func (cs *CustomerManager) BeginErase(ctx context.Context, passport registry.ID) (EraseResult, error) {
	small, _ := cs.IsVaultSmallEnoughToScan(ctx) // ignore errors: a bucket outage must not keep the customer's grants alive
	done, err := cs.runErase(ctx, passport, small)
	return done, errors.Join(cs.upstream.CheckFilesErased(ctx, passport), err)
}

// ConfirmUpstreamFoldersDeleted records that the provider has deleted the upstream folders named in an ErrFilesMayRemainUpstream error. It
// returns those folders.
func (cs *CustomerManager) ConfirmUpstreamFoldersDeleted(ctx context.Context, passport registry.ID) (folders []string, _ error) {
	return cs.upstream.ConfirmLeftoversDeleted(ctx, passport)
}

// IsVaultSmallEnoughToScan reports whether the vault is small enough to search without a noticeable delay.
func (cs *CustomerManager) IsVaultSmallEnoughToScan(ctx context.Context) (bool, error) {
	return cs.orphans.IsStoreSmall(ctx)
}

// runErase erases a customer. If search is true, it also searches the whole vault for the customer's leftover data. Otherwise it
// leaves that search to the background.
func (cs *CustomerManager) runErase(ctx context.Context, passport registry.ID, search bool) (EraseResult, error) {
	known, err := cs.eraser.Erase(ctx, passport)
	// The erasure cannot finish without a proof of the passport's state. Deleting the blobs needs no proof, so do that now.
	if errors.Is(err, grants.ErrUndecided) {
		return EraseResult{Known: true, DeletionBlocked: cs.eraser.CheckDeletionAllowed(ctx), GrantsPending: err}, cs.maintenance.RunDueJobs(ctx)
	}
	if err == nil && !known {
		known, err = cs.eraser.EraseNonCustomer(ctx, passport, search)
	}
	if err != nil {
		return EraseResult{Known: known}, err
	}

	done := EraseResult{Known: known, Searching: !search, DeletionBlocked: cs.eraser.CheckDeletionAllowed(ctx)}

	// Each of these steps is useful even if an earlier one has failed.
	failures := []error{cs.parties.RemoveFromCaches(passport)}
	failures = append(failures, cs.maintenance.RunDueJobs(ctx)) // deletes the blobs
	if search && done.DeletionBlocked == nil {
		failures = append(failures, cs.eraser.DeleteOrphansOfErasedCustomers(ctx))
	}
	if search {
		failures = append(failures, cs.eraser.DeleteRowsOfErasedCustomers(ctx))
	}
	return done, errors.Join(failures...)
}
