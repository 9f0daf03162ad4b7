package gate

import (
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/registry"
)

// ErrFilesMayRemain says that an upstream may still have the files of an erased customer or a removed place, because it lists no
// folders or has failed the gate's test. The error that wraps it names the folders.
var ErrFilesMayRemain error = files.ErrMayRemain

// Erased is the result of BeginErase.
type Erased struct {
	Known     bool  // the gate has found data of the customer
	Searching bool  // the search for her remains goes on in the background: see Backlog.Erasures
	Held      error // why the contents of her files are not deleted yet, or nil

	// Undecided says why her grants have not ended yet, or is nil. She stays blocked, with the status erasing, and the gate
	// finishes the erase once the registry responds.
	Undecided error
}

// Erase ends a customer's grants, and permanently removes their places, files, trash, grants, receipts, profile and usage.
// It also deletes their orphans (stored contents that no row refers to), and their folders at an upstream. A restore with
// the journal erases the customer again. After a failure the customer stays blocked, and Sweep finishes the erase.
// With ErrFilesMayRemain, the gate has done its part, and each call returns that error until ConfirmDeleted.
//
// The grants of a customer who has moved away are stopped, and not revoked. That takes a fresh proof of the passport. During
// an outage of its registry, Erase deletes the files and fails, and the gate finishes the erase once the registry responds. If the
// response proves nothing, all grants are stopped.
//
// Each gate has its own cache of records, so call Erase at every gate. known is false if the stores had no data of the
// customer.
//
// Erase searches the whole vault before it returns. For a large vault, use BeginErase.
func (cs *Customers) Erase(ctx context.Context, passport registry.ID) (known bool, _ error) {
	const search = true
	done, err := cs.runErase(ctx, passport, search)
	if err == nil && done.Held != nil {
		err = fmt.Errorf("the customer's files are still in the bucket: %w", done.Held)
	}
	if err == nil && done.Undecided != nil {
		err = fmt.Errorf("the customer's files are deleted, but their grants have not ended: %w", done.Undecided)
	}
	return done.Known, errors.Join(cs.upstream.Remains(ctx, passport), err)
}

// BeginErase is like Erase, but its cost does not grow with the vault. Unless SearchesAtOnce, it leaves the search for the
// customer's orphans, invitations and other remains to the background, where one pass serves all waiting erasures.
func (cs *Customers) BeginErase(ctx context.Context, passport registry.ID) (Erased, error) {
	small, _ := cs.SearchesAtOnce(ctx) // a bucket that is down must not keep her grants alive
	done, err := cs.runErase(ctx, passport, small)
	return done, errors.Join(cs.upstream.Remains(ctx, passport), err)
}

// ConfirmDeleted records that the provider has deleted the folders that an erase has named with ErrFilesMayRemain, and returns
// them.
func (cs *Customers) ConfirmDeleted(ctx context.Context, passport registry.ID) (folders []string, _ error) {
	return cs.upstream.ForgetRemains(ctx, passport)
}

// SearchesAtOnce reports whether the vault is so small that a search of it takes no noticeable time.
func (cs *Customers) SearchesAtOnce(ctx context.Context) (bool, error) {
	return cs.orphans.IsSmall(ctx)
}

// runErase erases a customer. With search, it also searches the whole vault for the customer's remains. Otherwise it leaves
// that to the background.
func (cs *Customers) runErase(ctx context.Context, passport registry.ID, search bool) (Erased, error) {
	known, err := cs.eraser.Erase(ctx, passport)
	if errors.Is(err, grants.ErrUndecided) { // the erase waits for a proof of the passport, but its blobs need not
		return Erased{Known: true, Held: cs.eraser.Hold(ctx), Undecided: err}, cs.maintenance.RunJobs(ctx)
	}
	if err == nil && !known {
		known, err = cs.eraser.EraseUnknown(ctx, passport, search)
	}
	if err != nil {
		return Erased{Known: known}, err
	}

	done := Erased{Known: known, Searching: !search, Held: cs.eraser.Hold(ctx)}

	// Each of these steps is useful even if an earlier one has failed.
	failures := []error{cs.parties.Forget(passport)}
	failures = append(failures, cs.maintenance.RunJobs(ctx)) // deletes the blobs
	if search && done.Held == nil {
		failures = append(failures, cs.eraser.CleanFiles(ctx))
	}
	if search {
		failures = append(failures, cs.eraser.CleanRows(ctx))
	}
	return done, errors.Join(failures...)
}
