package gate

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// The keys of all rows. Values are CBOR maps with the names of the fields, so renaming a field needs a new
// format. Times are seconds since 1970, and in keys they are as timeKey writes them.
const (
	keyGate     = "!gate"     // gateRow; sorts first
	keyIdentity = "!identity" // identity

	accounts    = "a/" // + identifier: account
	due         = "d/" // + time + "/" + kind + "/" + subject: work for Sweep
	files       = "f/" // + path + "/" + name: file
	grants      = "g/" // + name: grantRow; + name + "/" + path: grant.Accesses
	placesOf    = "h/" // + passport + "/" + path: the place's id
	invitations = "i/" // + hash of the code: when it expires
	texts       = "j/" // + name: grantTexts
	grantsOf    = "l/" // + passport + "/" + name
	openGrants  = "o/" // + path + " " + name
	places      = "p/" // + path: place
	receiptsOf  = "r/" // + identifier + "/" + time: the receipt; + identifier + "~": the last such time
	disclosures = "s/" // + path + " " + digest: its text
	deletedOf   = "t/" // + passport + "/" + id: deleted
	assertions  = "u/" // + hash of client and jti: until when it could be used
	revokedIn   = "v/" // + id of a file of revocations: when a gate last had it open
)

type gateRow struct {
	Format    int
	Provider  registry.ID
	Secret    []byte
	Restored  int64
	Restoring bool
}

// account is what the gate keeps of a passport or a grantee.
type account struct {
	// The record as any gate last proved it.
	Keys   []registry.Key `cbor:",omitempty"`
	Seq    uint64
	Proved int64

	Customer, Blocked bool  `cbor:",omitempty"`
	Live, Held        usage // Held includes what was deleted and can be brought back
	Grants            int64 // live or paused
	Day, Deposits     int64 // since 1970; on that day
}

type usage struct {
	_                    struct{} `cbor:",toarray"`
	Places, Files, Bytes int64
}

func (u *usage) add(sign int64, o usage) {
	u.Places, u.Files, u.Bytes = u.Places+sign*o.Places, u.Files+sign*o.Files, u.Bytes+sign*o.Bytes
}

type place struct {
	Holder   registry.ID
	ID, Path string
	Strands  []disclosed `cbor:",omitempty"` // oldest first
	Usage    usage       // itself and its files
	Created  int64
	Used     bool   `cbor:",omitempty"` // it was ready once, or the provider has mapped it
	Deleted  string `cbor:",omitempty"` // the id under which it can be brought back
}

func (p place) belongsTo(holder registry.ID) bool { return p.Holder == holder && p.Deleted == "" }

type disclosed struct {
	grant.Strand
	Missing int64 `cbor:",omitempty"` // since when the record is known to lack it
}

type file struct {
	Blob     string
	Size     int64
	Type     string
	Modified int64
}

// deleted is a file or a place that can be brought back.
type deleted struct {
	Place, Path, Name string // Name is empty for a place
	File              file
	Time              int64
}

// grantRow has no Content if only the file of revocations told of the grant.
type grantRow struct {
	Content  grant.Content
	Deposit  grant.Deposit
	Seq      uint64     // of the next receipt
	Prev     grant.Name // the last receipt
	Appended usage
	Restored int64 `cbor:",omitempty"` // the last restore that its receipts know of
}

// counts reports whether the grant is among the live ones of its holder's account.
func (r *grantRow) counts() bool { return r.Deposit.Stopped == "" || r.Deposit.Stopped == grant.Paused }

// grantTexts has the signed texts that requests for data do not need.
type grantTexts struct{ Grant, Granted, Ended string }

// identity is what the provider's record says of this gate.
type identity struct {
	Issuer, Base string // Base is the issuer's path
	Key          jws.Multikey
	KeyID        string
}

// timeKey returns a text that sorts as the time does.
func timeKey(t time.Time) string { return fmt.Sprintf("%014x", t.UnixMicro()) }

// store gives typed access to the rows.
type store struct {
	storage.Rows
	decoded *decodedRows
}

func newStore(r storage.Rows) store { return store{r, &decodedRows{seed: maphash.MakeSeed()}} }

// rows is one view or update. After a failure of the storage its methods do nothing, and that failure becomes
// the result of the whole.
type rows struct {
	reader  storage.Reader
	tx      storage.Tx // nil in a view
	decoded *decodedRows
	signed  *grant.Receipt // signed before the update took its lock; used if it is still the next one
	err     error
}

func (t *rows) run(fn func(*rows) error) error {
	if err := fn(t); t.err == nil {
		return err
	}
	return t.err
}

func (s store) view(ctx context.Context, fn func(*rows) error) error {
	return s.View(ctx, func(r storage.Reader) error { return (&rows{reader: r, decoded: s.decoded}).run(fn) })
}

// update runs fn under a lock, which is usually named after a passport.
func (s store) update(ctx context.Context, lock registry.ID, fn func(*rows) error) error {
	return s.Update(ctx, func(tx storage.Tx) error {
		t := &rows{reader: tx, tx: tx, decoded: s.decoded}
		t.lock(lock)
		return t.run(fn)
	})
}

// read reads one row.
func (s store) read(ctx context.Context, key string, v any) (found bool, err error) {
	err = s.view(ctx, func(t *rows) error { found = t.get(key, v); return nil })
	return found, err
}

func (t *rows) lock(name registry.ID) {
	if t.err == nil {
		t.err = t.tx.Lock(string(name))
	}
}

// get decodes a row into v, and reports whether there is one.
func (t *rows) get(key string, v any) bool {
	value, ok := t.bytes(key)
	return ok && t.decode(key, value, v)
}

func (t *rows) bytes(key string) ([]byte, bool) {
	if t.err != nil || len(key) > storage.MaxKey {
		return nil, false
	}
	value, err := t.reader.Get(key)
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		t.err = err
	}
	return value, err == nil
}

func (t *rows) decode(key string, value []byte, v any) bool {
	if err := cbor.Unmarshal(value, v); err != nil && t.err == nil {
		t.err = fmt.Errorf("a row below %.2s is damaged: %w", key, err)
	}
	return t.err == nil
}

func (t *rows) put(key string, v any) {
	if t.err == nil {
		var value []byte
		if value, t.err = cbor.Marshal(v); t.err == nil {
			t.err = t.tx.Put(key, value)
		}
	}
}

func (t *rows) delete(key string) {
	if t.err == nil {
		t.err = t.tx.Delete(key)
	}
}

// entry is a row whose key has lost its prefix.
type entry[V any] struct {
	key   string
	value V
}

// scan returns at most n rows with the prefix, from those after prefix + after on.
func scan[V any](t *rows, prefix, after string, n int) []entry[V] {
	return scanBelow[V](t, prefix, after, "", n)
}

// scanBelow is scan for the rows before prefix + end, unless end is empty.
func scanBelow[V any](t *rows, prefix, after, end string, n int) (all []entry[V]) {
	if t.err != nil {
		return nil
	}
	if after != "" {
		after = prefix + after
	}
	err := t.reader.Scan(prefix, after, func(key string, value []byte) bool {
		if end != "" && key[len(prefix):] >= end {
			return false
		}
		all = append(all, entry[V]{key: key[len(prefix):]})
		return t.decode(key, value, &all[len(all)-1].value) && len(all) < n
	})
	if t.err = errors.Join(t.err, err); t.err != nil {
		return nil
	}
	return all
}

// anyValue is the type for rows whose value does not matter.
type anyValue = cbor.RawMessage

// page is how many rows are read or changed at once.
const page = 1000

// each calls fn for all rows with the prefix, outside of any view, until it fails.
func each[V any](ctx context.Context, s store, prefix string, fn func(key string, value V) error) error {
	for after := ""; ; {
		var some []entry[V]
		if err := s.view(ctx, func(t *rows) error { some = scan[V](t, prefix, after, page); return nil }); err != nil {
			return err
		}
		for _, e := range some {
			if err := fn(e.key, e.value); err != nil {
				return err
			}
			after = e.key
		}
		if len(some) < page {
			return nil
		}
	}
}

func (t *rows) account(id registry.ID) (a account) {
	t.get(accounts+string(id), &a)
	return a
}

func (t *rows) putAccount(id registry.ID, a account) { t.put(accounts+string(id), a) }

// placeOf returns the place at a path, if it is this passport's and is not deleted.
func (t *rows) placeOf(holder registry.ID, path string) (p place, ok bool) {
	ok = t.get(places+path, &p) && p.belongsTo(holder)
	return p, ok
}

// placesOf returns all places of a passport, deleted ones too.
func (t *rows) placesOf(holder registry.ID) (all []place) {
	for _, e := range scan[anyValue](t, placesOf+string(holder)+"/", "", 1<<30) {
		if p := (place{}); t.get(places+e.key, &p) {
			all = append(all, p)
		}
	}
	return all
}
