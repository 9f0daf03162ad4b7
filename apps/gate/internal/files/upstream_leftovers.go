package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file tracks leftovers: files that may remain at an upstream because the gate cannot verify deletions there. The rows that
// record leftovers survive an erasure, because the erasure is not complete until the files are gone.

// ErrFilesMayRemainUpstream means that the gate has deleted a folder, but the upstream may still have its files.
var ErrFilesMayRemainUpstream = grant.Errorf(vault.Conflict, "files may remain at the upstream")

func mayRemain(folders []string, why error) error {
	return fmt.Errorf("%w under %s/, because %v", ErrFilesMayRemainUpstream, strings.Join(folders, "/, "), why)
}

// recordLeftovers records that p's upstream folder may still have files, and returns ErrFilesMayRemainUpstream.
func (u UpstreamFolders) recordLeftovers(ctx context.Context, p rows.Folder, folder string, why error) error {
	err := u.Store.Update(ctx, p.Holder, func(t *rows.Txn) error {
		t.RecordLeftoverFolder(p.Holder, folder, rows.FailedDeletion)
		journal.RecordFolderClaim(t, t.ClaimOnFolder(p.Holder, folder), rows.ClaimLeftovers, u.Now())
		return nil
	})
	if err != nil {
		return err
	}

	u.Tester.log.Warn("the files of a deleted place may remain at the upstream: delete them there",
		"place", p.Path, "customer", rows.PassportAlias(p.Holder), "error", why)
	return mayRemain([]string{folder}, why)
}

// CheckFilesErased returns ErrFilesMayRemainUpstream, naming the folders, if the upstream may still have files of an erased customer. It
// stops tracking any folder that has a new owner. If the upstream passes the gate's test, it also stops tracking empty folders.
func (u UpstreamFolders) CheckFilesErased(ctx context.Context, passport registry.ID) error {
	if u.Vault == nil {
		return nil
	}

	claims, err := rows.Query(ctx, u.Store, func(t *rows.Txn) []rows.FolderClaim { return reservedClaims(t, passport) })
	return errors.Join(err, claimsError(claims), u.checkLeftoverRows(ctx, passport))
}

// checkLeftoverRows is the part of CheckFilesErased that handles the folders under rows.PrefixLeftovers.
func (u UpstreamFolders) checkLeftoverRows(ctx context.Context, passport registry.ID) error {
	var folders, settled []string
	err := u.Store.View(ctx, func(t *rows.Txn) error {
		for _, e := range t.LeftoverFoldersOf(passport) {
			switch erasing := t.Account(passport).Erasing; {
			case erasing && e.Value == rows.LeftByMove: // skip: the erasure has yet to delete it, and listings may omit files
			case !erasing && t.IsUpstreamFolderInUse(e.Key):
				settled = append(settled, e.Key)
			default:
				folders = append(folders, e.Key)
			}
		}
		return nil
	})
	if err != nil || len(folders)+len(settled) == 0 {
		return err
	}

	var left []string
	why := u.testResult(ctx, "")
	for _, folder := range folders {
		if why == nil && u.isGone(ctx, folder) {
			settled = append(settled, folder)
		} else {
			left = append(left, folder)
		}
	}
	err = u.Store.Update(ctx, passport, func(t *rows.Txn) error {
		for _, folder := range settled {
			journal.ReleaseFolderClaim(t, passport, folder, u.Now())
		}
		return nil
	})
	if err != nil || len(left) == 0 {
		return err
	}

	if why == nil {
		why = errFailedEarlierTest
	}
	return mayRemain(left, why)
}

var errFailedEarlierTest = fmt.Errorf("%w before", errFailedTest)

func (u UpstreamFolders) isGone(ctx context.Context, folder string) bool {
	items, err := u.Vault.ListIncludingInvalidNames(ctx, folder)
	return err == nil && len(items) == 0 && u.verify(ctx) == nil
}

// ConfirmLeftoversDeleted records the provider's confirmation that an erased customer's leftover files are deleted, and returns
// their folders. It does nothing until the customer has been erased, because only the erasure tells the provider what to delete.
func (u UpstreamFolders) ConfirmLeftoversDeleted(ctx context.Context, passport registry.ID) (folders []string, _ error) {
	err := u.Store.Update(ctx, passport, func(t *rows.Txn) error {
		folders = nil
		if t.Account(passport).Customer {
			return nil
		}
		for _, e := range t.LeftoverFoldersOf(passport) {
			folders = append(folders, e.Key+"/")
			journal.ReleaseFolderClaim(t, passport, e.Key, u.Now())
		}
		for _, c := range reservedClaims(t, passport) {
			folders = append(folders, cmp.Or(c.Name, "a folder whose name was lost"))
			journal.RecordFolderClaim(t, c, rows.ClaimReleased, u.Now())
		}
		return nil
	})
	return folders, err
}
