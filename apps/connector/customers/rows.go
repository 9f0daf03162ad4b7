package customers

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// format is the version of the store's format (docs/reference/formats.md).
const format = 1

// The row keys and key prefixes. Each comment has the form "rest of the key: value". Values are JSON. A subject is the SHA-256 of
// a passport ID, and a time is in microseconds; both are hexadecimal.
const (
	keyFormat    = "connector"  // formatRow
	keyLastID    = "last-event" // the timestamp in the newest event's ID
	customers    = "customer/"  // application/passport: Customer
	subjects     = "subject/"   // subject: the passport. The row exists while the passport is any application's customer.
	grants       = "grant/"     // provider/grant ID: the passport. The row exists while a live permission uses the grant.
	events       = "event/"     // application/id: Event
	eventsAbout  = "about/"     // application/passport/id: true
	outbox       = "outbox/"    // application/id: the passport. The row exists until the webhook is delivered.
	pruned       = "pruned/"    // application: the ID of the newest event that PruneEvents has removed
	pruning      = "pruning/"   // application: the event ID after which an unfinished PruneEvents resumes
	vaults       = "vault/"     // provider: VaultState
	eventStreams = "feed/"      // country: the cursor in the event stream of that country's registry
	jobs         = "job/"       // lane/time/kind/subject: Job
	leases       = "lease/"     // name: lease
)

type formatRow struct {
	Format  int         `json:"format"`
	Company registry.ID `json:"company"`

	// Webhooks lists every application that was ever configured on a connector of this store. The value is true if the
	// application has a webhook. During a rolling restart, the connectors' settings can differ. With this list, a connector can
	// update the customers of an application that is missing from its own settings.
	Webhooks map[string]bool `json:"webhooks"`
}

// webhooks returns formatRow.Webhooks, which it reads at most once per transaction.
func (t *tx) webhooks() map[string]bool {
	if t.own.Format == 0 {
		t.Get(keyFormat, &t.own)
	}
	return t.own.Webhooks
}

func customerKey(application string, passport registry.ID) string {
	return customers + application + "/" + string(passport)
}

func (r GrantRef) key() string { return grants + string(r.Provider) + "/" + string(r.Grant) }

func subjectOf(passport registry.ID) string { return wire.Subject(passport.Subject()).String() }

func timeKey(t time.Time) string { return fmt.Sprintf("%014x", t.UnixMicro()) }

// db is the state shared by this package's types.
type db struct {
	rows    storage.Rows
	options Options
	shared  bool // other processes may write the rows
	commits signal
}

// tx reads and writes rows. After its first error it does nothing, and that error ends the transaction.
type tx struct {
	*db
	storage.Txn
	now time.Time // in whole seconds

	own  formatRow // loaded on first use
	woke bool      // the transaction added an event, job, vault or event stream, so WatchForWork must wake
}

func (d *db) begin(r storage.Reader, w storage.Tx) *tx {
	return &tx{db: d, Reader: r, Tx: w, Codec: jsonCodec{}, now: d.options.Now().UTC().Truncate(time.Second)}
}

func (d *db) view(ctx context.Context, fn func(*tx)) error {
	return d.rows.View(ctx, func(r storage.Reader) error {
		t := d.begin(r, nil)
		fn(t)
		return t.Err()
	})
}

// The method update runs fn under a lock that all writers share. Event IDs therefore increase in commit order, and a reader with
// a cursor never misses an event.
func (d *db) update(ctx context.Context, fn func(*tx)) error {
	var t *tx
	err := d.rows.Update(ctx, func(w storage.Tx) error {
		if err := w.Lock(keyFormat); err != nil {
			return err
		}
		t = d.begin(w, w)
		fn(t)
		return t.Err()
	})
	if t != nil && t.woke { // wake the watchers even after an error, because the commit may have succeeded
		d.commits.raise()
	}
	return err
}

type jsonCodec struct{}

func (jsonCodec) Encode(_ string, v any) ([]byte, error) { return json.Marshal(v) }

func (jsonCodec) Decode(key string, value []byte, v any) error {
	if json.Unmarshal(value, v) != nil { // omit the key and the decoder's message, because both may contain a passport
		kind, _, _ := strings.Cut(key, "/")
		return cause.FileDamaged.Errorf("a row of the kind %q is damaged: restore the connector's store from a backup", kind)
	}
	return nil
}

func (t *tx) has(key string) bool { return t.Get(key, new(any)) }

// putChanged is like Put, but skips the write if the value is unchanged. Most checks of a customer change nothing.
func (t *tx) putChanged(key string, v any) {
	var stored jsontext.Value
	if value, err := json.Marshal(v); err != nil || !t.Get(key, &stored) || !bytes.Equal(stored, value) {
		t.Put(key, v)
	}
}

// The function scan returns at most "limit" rows that have the prefix. It starts after the row whose key is prefix+after.
func scan[T any](t *tx, prefix, after string, limit int) []storage.KeyValue[T] {
	return storage.ScanRows[T](&t.Txn, prefix, after, "", limit)
}

// keySegments returns the distinct path segments that directly follow prefix in the row keys. It reads one row per segment.
func (t *tx) keySegments(prefix string) (names []string) {
	for after := ""; ; {
		first := scan[any](t, prefix, after, 1)
		if len(first) == 0 {
			return names
		}
		name, _, _ := strings.Cut(first[0].Key, "/")
		names = append(names, name)
		after = name + "/\xff"
	}
}

// The constant "page" is how many rows a background task reads in one transaction. The constant "all" means no limit.
const page, all = 500, 1 << 30

// The constant "batch" is how many customers or events a background task changes in one transaction. Each customer or event takes
// about ten round trips to PostgreSQL. During that time, logins, webhooks and lease renewals wait for the write lock.
const batch = 25

// DeleteRowsBefore deletes up to 32 rows whose keys start with keyPrefix and sort before keyPrefix+firstSuffixToKeep. It returns their
// keys. The "login" and "api" packages use it to expire their own rows.
func DeleteRowsBefore(tx storage.Tx, keyPrefix, firstSuffixToKeep string) (deletedKeys []string, _ error) {
	err := tx.Scan(keyPrefix, "", func(key string, _ []byte) bool {
		if key >= keyPrefix+firstSuffixToKeep {
			return false
		}
		deletedKeys = append(deletedKeys, key)
		return len(deletedKeys) < 32
	})
	for _, key := range deletedKeys {
		if err == nil {
			err = tx.Delete(key)
		}
	}
	return deletedKeys, err
}
