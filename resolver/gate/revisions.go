package gate

import (
	"context"
	"encoding/hex"
	"net/http"
	"strconv"
	"strings"

	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

// This file numbers the versions of a file that the gate writes to an upstream (registry/FORMAT.md, "Files"). The numbers
// tell a wallet that a version supersedes one that it has. A missing or stale revision only makes the wallet keep an old
// version needlessly, so no failure here fails a request.

// revisionRow describes the gate's last write of a file at an upstream.
type revisionRow struct {
	Revision  vault.Revision
	Validator string // see validatorOf
}

func revisionKey(at target) string { return prefixRevision + at.path + " " + alias(at.path, at.name) }

// validatorOf returns a hash that identifies the state of an upstream's file. It changes when anybody writes the file. It
// also changes when the store is restored or rolled back, because the lost writes may have used the series' next numbers. It
// is empty if the upstream gives neither an ETag nor a modification time.
func (t *txn) validatorOf(f upstream.File) string {
	if f.ETag == "" && f.Modified.IsZero() {
		return ""
	}

	var storeRow gateRow
	var past rawValue
	t.get(keyGate, &storeRow)
	t.get(keyRollbacks, &past)
	tag := strings.TrimPrefix(f.ETag, "W/") // Apache marks an ETag as weak for a second after the write
	return alias(storeRow.id(), string(past), tag, strconv.FormatInt(f.Size, 10), strconv.FormatInt(f.Modified.Unix(), 10))
}

// recordRevision records a write. It continues the series if the replaced file was the gate's last write, and otherwise
// begins a new one.
func (s store) recordRevision(ctx context.Context, at target, replaced, written upstream.File, sum []byte) {
	_ = s.update(ctx, at.holder, func(t *txn) error {
		if _, live := t.placeOf(at.holder, at.path); !live || t.account(at.holder).Erasing {
			return nil
		}

		next := vault.Revision{Series: randomName(), Number: 1, SHA256: hex.EncodeToString(sum)}
		var last revisionRow
		if t.get(revisionKey(at), &last) && last.Validator != "" && last.Validator == t.validatorOf(replaced) {
			next.Series = last.Revision.Series
			next.Number = last.Revision.Number + 1
		}
		t.put(revisionKey(at), revisionRow{next, t.validatorOf(written)})
		return nil
	})
}

func (s store) dropRevision(ctx context.Context, at target) {
	_ = s.update(ctx, at.holder, func(t *txn) error { t.delete(revisionKey(at)); return nil })
}

// showRevision sets the revision header of a response, if the file has a revision.
func (s store) showRevision(ctx context.Context, at target, h http.Header) {
	var last revisionRow
	if found, _ := s.read(ctx, revisionKey(at), &last); found {
		h.Set(vault.HeaderRevision, last.Revision.String())
	}
}
