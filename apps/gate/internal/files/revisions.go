package files

import (
	"context"
	"encoding/hex"
	"net/http"
	"strconv"
	"strings"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/registry/vault"
)

// This file numbers the versions of a file that the gate writes to an upstream (apps/FORMAT.md, "Files"). A revision is a random
// series name and a number. If the holder's wallet sees a higher number in the same series, it knows that its own copy is
// outdated.
//
// Other programs can write to the upstream without the gate's knowledge. The gate therefore continues a series only if the file
// is unchanged since the gate's last write. Failures here never fail a request: at worst, a missing or stale revision makes the
// wallet keep an old version needlessly.

// revisionRow describes the gate's last write of a file at an upstream.
type revisionRow struct {
	Revision  vault.Revision
	Validator string // see validatorOf
}

func revisionKey(at rows.FileLocation) string {
	return rows.PrefixRevision + at.Path + " " + rows.HashedAlias(at.Path, at.Name)
}

// validatorOf returns a hash that changes whenever anybody writes the given file at the upstream. The result is empty if the
// upstream gives neither an ETag nor a modification time.
//
// The hash also covers the store's ID and the store's record of lost writes. Every file therefore begins a new series after a
// restore or a rollback. That is needed because the lost writes may already have used the next numbers of the old series.
func validatorOf(t *rows.Txn, f upstream.File) string {
	if f.ETag == "" && f.Modified.IsZero() {
		return ""
	}

	var storeRow rows.StoreInfo
	var lostWrites rows.RawValue
	t.Get(rows.KeyGate, &storeRow)
	t.Get(rows.KeyRollbacks, &lostWrites)
	tag := strings.TrimPrefix(f.ETag, "W/") // Apache marks an ETag as weak for a second after the write
	return rows.HashedAlias(storeRow.StoreID(), string(lostWrites), tag,
		strconv.FormatInt(f.Size, 10), strconv.FormatInt(f.Modified.Unix(), 10))
}

// recordRevision records a write. It continues the file's series if the gate itself wrote the replaced version, and otherwise
// begins a new series.
func recordRevision(ctx context.Context, s rows.Store, at rows.FileLocation, replaced, written upstream.File, sum []byte) {
	_ = s.Update(ctx, at.Holder, func(t *rows.Txn) error {
		// Leave no row behind if the file's folder was deleted meanwhile, or its holder is being erased.
		if _, live := t.FolderOf(at.Holder, at.Path); !live || t.Account(at.Holder).Erasing {
			return nil
		}

		next := vault.Revision{Series: rows.RandomName(), Number: 1, SHA256: hex.EncodeToString(sum)}
		var last revisionRow
		if t.Get(revisionKey(at), &last) && last.Validator != "" && last.Validator == validatorOf(t, replaced) {
			next.Series = last.Revision.Series
			next.Number = last.Revision.Number + 1
		}
		t.Put(revisionKey(at), revisionRow{next, validatorOf(t, written)})
		return nil
	})
}

func dropRevision(ctx context.Context, s rows.Store, at rows.FileLocation) {
	_ = s.Update(ctx, at.Holder, func(t *rows.Txn) error { t.Delete(revisionKey(at)); return nil })
}

// SetRevisionHeader sets the revision header of a response, if the file has a revision.
func SetRevisionHeader(ctx context.Context, s rows.Store, target rows.FileLocation, h http.Header) {
	var last revisionRow
	if found, _ := s.Read(ctx, revisionKey(target), &last); found {
		h.Set(vault.HeaderRevision, last.Revision.String())
	}
}
