package files

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/uploads"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// A holder has one folder for each strand. A route is a file's full path: the folder's path, a slash and the file's name. A
// target (rows.FileLocation) names the same file with separate fields for the holder, the folder's path and the file's name.

// Service implements the file operations that are the same for both backends: locating a file, appending a file under a grant,
// and removing a file for the provider.
type Service struct {
	Store   rows.Store
	Backend Backend
	Access  *grants.AccessChecker
	Now     func() time.Time
	Limits  AppendLimits
}

// AppendLimits bound what a company may add under one grant.
type AppendLimits struct{ Files, Bytes int64 }

// LocateFile returns the file or subfolder that filePath names in one of the holder's own folders.
func (fs *Service) LocateFile(ctx context.Context, holder registry.ID, filePath string) (location rows.FileLocation, _ error) {
	err := fs.Store.View(ctx, func(t *rows.Txn) (err error) {
		for path := range rows.CandidateFolderPaths(filePath) {
			if _, ok := t.FolderOf(holder, path); ok {
				location, err = rows.LocateFile(holder, path, filePath)
				return err
			}
		}
		return rows.ErrNotYourFolder
	})
	return location, err
}

// AppendFile stores a company's upload as a new file, and generates a file name if none is given. The grant is checked again in
// the same transaction that writes the receipt, under the holder's lock.
func (fs *Service) AppendFile(ctx context.Context, access *grants.Access, fileName string,
	body *uploads.Upload) (at rows.FileLocation, receipt string, _ error) {
	limits := fs.Limits
	usedUp := grant.Errorf(vault.Quota, "a grant may add at most %d files with %d bytes in total",
		limits.Files, limits.Bytes)
	if access.Row.Appended.Files >= limits.Files {
		return at, "", usedUp
	}
	if err := body.LimitSize(limits.Bytes-access.Row.Appended.Bytes, usedUp); err != nil {
		return at, "", err
	}
	body.SetAccessChecks(fs.Access.ChecksForLongTransfer(ctx, access)) // aborts the upload if the grant ends

	if fileName == "" {
		fileName = fs.Now().UTC().Format("20060102T150405Z-") + rows.RandomName()[:10] + body.FileExtension()
	}
	at = rows.FileLocation{Holder: access.Row.Content.Iss, Path: access.Facts.Path, Name: fileName}
	if err := fs.Store.View(ctx, func(t *rows.Txn) error { return t.CheckWritable(at) }); err != nil {
		return at, "", err
	}

	receipt, err := fs.addWithReceipt(ctx, access, at, body, usedUp)
	err = body.PreferReadError(err)

	// The company must not learn how much the holder stores, or the names of the holder's other files.
	switch reason := grant.ReasonOf(err); {
	case reason == vault.Quota && err != error(usedUp):
		err = grant.Errorf(vault.Quota, "the holder's vault is full")
	case reason == vault.Conflict:
		err = grant.Errorf(vault.Conflict, "the vault cannot create the folder for these records: a file has the same name, "+
			"and the holder must rename or delete it")
	}
	return at, receipt, err
}

// addWithReceipt stores an appended file together with its receipt, or stores neither. If the file would exceed the grant's
// AppendLimits, it returns the error usedUp.
func (fs *Service) addWithReceipt(ctx context.Context, a *grants.Access, at rows.FileLocation, body *uploads.Upload,
	usedUp error) (receipt string, _ error) {
	content := grant.ReceiptContent{Event: grant.EventAppended, Path: a.Facts.Path, File: at.Name}
	var presigned *grant.Receipt
	var signErr error
	prepare := func() {
		content.S256 = body.ReceiptDigest()
		presigned, signErr = fs.Access.PresignReceipt(a, content)
	}

	commit := func(t *rows.Txn) error {
		if err := t.CheckWritable(at); err != nil {
			return err
		}
		if err := fs.Access.ReauthorizeInTxn(t, a); err != nil {
			return err
		}

		a.Row.Appended.AddOrSubtract(1, rows.Usage{Files: 1, Bytes: body.BytesReceived()})
		if a.Row.Appended.Files > fs.Limits.Files || a.Row.Appended.Bytes > fs.Limits.Bytes {
			return usedUp
		}

		if signErr == nil {
			t.Presigned = presigned
			receipt, signErr = fs.Access.RecordAccess(t, a, content)
		}
		if errors.Is(signErr, jws.ErrExternalSigner) {
			return grants.ErrCannotSignReceipt // a *grant.Error makes the backend remove the file
		}
		return signErr
	}

	err := fs.Backend.add(ctx, at, body, &completion{prepare, commit})
	return receipt, err
}

// RemoveFilePermanently permanently removes the file at filePath, whichever holder owns it.
func (fs *Service) RemoveFilePermanently(ctx context.Context, filePath string) error {
	var at rows.FileLocation
	filePath = strings.TrimPrefix(filePath, "/")

	err := fs.Store.View(ctx, func(t *rows.Txn) (err error) {
		for path := range rows.CandidateFolderPaths(filePath) {
			if p := (rows.Folder{}); t.Get(rows.PrefixStrandFolder+path, &p) {
				at, err = rows.LocateFile(p.Holder, path, filePath)
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if at.IsFolder() { // also true if filePath is in no customer's folder
		return grant.Errorf(vault.NotFound, "%.120q is not a file in a strand's folder: expected the folder's path, "+
			"a slash and a file name", filePath)
	}

	if at, err = FindStoredUnicodeSpelling(ctx, fs.Backend, at); err != nil {
		return err
	}
	return fs.Backend.remove(ctx, at)
}
