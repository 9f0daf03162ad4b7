package files

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
)

// This file handles claims, which record whose files an upstream folder may hold. Claims are written to the revocation journal,
// so they stay correct when a restore loses a folder's rows or brings them back. See rows/claims.go.

// IsFolderOwnerUncertain reports whether a claimed upstream folder may have passed to another customer. That is possible if a
// revocation journal was lost after the claim was last recorded. The argument createdUnix is the folder's creation time, or 0.
func IsFolderOwnerUncertain(t *rows.Txn, claim rows.FolderClaim, createdUnix int64) bool {
	journalMissed := rollback.ReadLossHistory(t).TrashPurgeSuspendedSince()
	lastRecord := max(createdUnix, time.UnixMicro(claim.Counter).Unix())
	return claim.State == rows.ClaimUncertain || journalMissed != 0 && lastRecord <= journalMissed
}

// reservedClaims returns the claims that reserve a folder for a passport.
func reservedClaims(t *rows.Txn, passport registry.ID) []rows.FolderClaim {
	return slices.DeleteFunc(t.FolderClaimsOf(passport), func(c rows.FolderClaim) bool { return !c.Reserved })
}

// ReservedFolders returns the upstream folders that a passport's claims reserve. If the name of a claimed folder cannot be found,
// the folder is omitted, and CheckFilesErased later reports the claim.
func (u UpstreamFolders) ReservedFolders(ctx context.Context, passport registry.ID) (folders []string, _ error) {
	if u.Vault == nil {
		return nil, nil
	}

	claims, err := rows.Query(ctx, u.Store, func(t *rows.Txn) []rows.FolderClaim { return reservedClaims(t, passport) })
	for _, c := range claims {
		if c.Name == "" {
			c.Name = u.findFolder(ctx, c.Folder)
		}
		if c.Name != "" {
			folders = append(folders, c.Name)
		}
	}
	return folders, err
}

// findFolder returns the upstream folder whose hashed path (rows.UpstreamFolderAlias) is given, or "" if it finds none. It
// descends from the root, and lists only the folder's ancestors.
func (u UpstreamFolders) findFolder(ctx context.Context, alias string) string {
	dir := ""
	for wanted := range rows.CandidateFolderPaths(alias + "/") {
		matches := func(path string) bool { return rows.UpstreamFolderAlias(strings.TrimSuffix(path, "/")) == wanted }
		var err error
		dir, err = u.Vault.FindFolder(ctx, dir, matches)
		if err != nil { // the gate may lack permission to list dir
			u.Tester.log.Warn("cannot search the upstream for a folder that a restore has lost", "error", err)
		}
		if dir == "" {
			return ""
		}
	}
	return strings.TrimSuffix(dir, "/")
}

// claimsError returns an ErrFilesMayRemainUpstream for each claim that is still reserved after an erasure, or nil if there is none.
func claimsError(claims []rows.FolderClaim) error {
	var errs []error
	for _, c := range claims {
		if c.Name == "" {
			errs = append(errs, fmt.Errorf("%w in a folder whose name was lost in a restore, and that the gate does not find in the "+
				"upstream's listings: your own records show which folder you have assigned to this customer", ErrFilesMayRemainUpstream))
		} else {
			errs = append(errs, mayRemain([]string{c.Name}, errInDoubt))
		}
	}
	return errors.Join(errs...)
}

var errInDoubt = errors.New("the gate has lost writes, and cannot tell whether that folder is still this customer's. " +
	`If it is, confirm that with "dcann gate place add", and erase again. ` +
	`If it is somebody else's, keep it, and run "dcann gate place remove --keep-files" for it`)
