//go:build e2e && linux

package programs

import (
	"bytes"
	"encoding/binary"
	"encoding/json/v2"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/apps/storage/postgres"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file fills the stores of BenchmarkCustomers with clones of one real customer's rows. Each clone has its own passport, path
// and grant, but does not exist in the registry. The clones' keys sort last, so a scan reaches the real customers first.

type row struct {
	key   string
	value []byte
}

// The method seed adds n customers to both stores, and n invitations to the gate's store.
func (c *crowd) seed(n int) {
	c.Run("gate invite --config gate.yaml --label Customer")
	c.connector.process.Shutdown()
	c.gate.process.Shutdown()

	t := c.template
	from := template{passport: t.head.ID, grant: string(t.grant), path: t.strand.Strand.Path}
	c.gate.eachRow("i/", func(key string, _ []byte) { from.invitation = strings.TrimPrefix(key, "i/") })

	for _, s := range []*server{c.gate, c.connector} {
		for _, original := range from.rowsAt(s) {
			clones := make([]row, n)
			for i := range clones {
				clones[i] = from.clone(original, i)
				s.seeded += int64(len(clones[i].key) + len(clones[i].value))
			}
			s.putRows(clones)
		}
		if s.database != "" { // without this step, autovacuum would run during the first phases
			c.Must(storagetest.ExecSQL(c.T.Context(), s.database, "vacuum analyze dcann_gate_rows"))
		}
		s.start()
	}
}

// template holds the template customer's identifiers, which each clone replaces with its own.
type template struct {
	passport                registry.ID
	grant, path, invitation string
}

// The method "names" returns the template's identifiers, and namesOf returns those of a clone. Each of a clone's identifiers has
// the same length as the template's corresponding identifier.
func (t template) names() []string {
	subject := wire.Subject(t.passport.Subject()).String()
	return []string{string(t.passport), subject, t.grant, t.path, t.invitation}
}

func (t template) namesOf(i int) []string {
	mark := []byte("pzzz00000") // "pzzz" is the highest possible prefix of an identifier's digest
	for digit := len(mark) - 1; digit >= 4; digit-- {
		mark[digit] = byte('a' + i%26)
		i /= 26
	}
	marked := func(name string, at int) string { return name[:at] + string(mark) + name[at+len(mark):] }

	return template{
		passport:   registry.ID(marked(string(t.passport), len("did:dcann:xz:bciq"))),
		grant:      marked(t.grant, len("bciq")),
		path:       marked(t.path, len("s/")),
		invitation: marked(t.invitation, 0),
	}.names()
}

// keyTime matches the timestamp in the key of a receipt, an event or a job.
var keyTime = regexp.MustCompile(`[/_]([0-9a-f]{14})(/|$)`)

// rowsAt returns the template customer's rows in a server's store, except jobs that are due within a day.
func (t template) rowsAt(s *server) (found []row) {
	var all []row
	s.eachRow("", func(key string, value []byte) { all = append(all, row{key, bytes.Clone(value)}) })

	// The rows of the company's receipt list contain no plaintext passport IDs. To find the template's rows in that list, match
	// their values with those in the customer's own receipt list.
	receipts := map[string]bool{}
	for _, r := range all {
		if strings.HasPrefix(r.key, "r/"+string(t.passport)+"/") {
			receipts[string(r.value)] = true
		}
	}

	tomorrow := fmt.Sprintf("%014x", time.Now().Add(24*time.Hour).UnixMicro())
	for _, r := range all {
		isJob := strings.HasPrefix(r.key, "d/") || strings.HasPrefix(r.key, "job/")
		if isJob && keyTime.FindStringSubmatch(r.key)[1] < tomorrow {
			continue
		}

		inKey := func(name string) bool { return strings.Contains(r.key, name) }
		event := strings.HasPrefix(r.key, "event/") && bytes.Contains(r.value, []byte(t.passport))
		if slices.ContainsFunc(t.names(), inKey) || event || receipts[string(r.value)] {
			found = append(found, r)
		}
	}
	return found
}

// checksumMember precedes the CRC-32C at the end of some gate rows. The checksum also covers the row's key.
const checksumMember = "\x64~crc\x81\x44"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// clone returns the copy of row r for clone i. A clone's receipts and events are more than an hour older than the template's.
func (t template) clone(r row, i int) row {
	old := t.names()
	cloned := t.namesOf(i)
	if found := keyTime.FindStringSubmatch(r.key); found != nil {
		micros := rogue.Must(strconv.ParseInt(found[1], 16, 64))
		old = append(old, found[1])
		cloned = append(cloned, fmt.Sprintf("%014x", micros-time.Hour.Microseconds()-int64(i)*10_007))
	}

	for j := range old {
		r.key = strings.ReplaceAll(r.key, old[j], cloned[j])
		r.value = bytes.ReplaceAll(r.value, []byte(old[j]), []byte(cloned[j])) // r is a copy, so the template's row does not change
	}

	if end := len(r.value) - crc32.Size; end > 0 && bytes.HasSuffix(r.value[:end], []byte(checksumMember)) {
		sum := crc32.Update(crc32.Checksum([]byte(r.key), castagnoli), castagnoli, r.value[:end])
		binary.BigEndian.PutUint32(r.value[end:], sum)
	}
	return r
}

// dropJobs removes the stopped connector's jobs, except the grants' timers.
func (c *crowd) dropJobs() {
	c.connector.deleteRows("job/", func(key string) bool { return !strings.HasPrefix(key, "job/local/") })
}

func (c *crowd) putJobs(jobs []customers.Job) {
	var rows []row
	for _, j := range jobs {
		rows = append(rows, row{j.Key(), rogue.Must(json.Marshal(j))})
	}
	c.connector.putRows(rows)
}

// openStore opens the store of a stopped server.
func (s *server) openStore() storage.Rows {
	if s.database == "" {
		return rogue.Must(boltdb.Open(s.file()))
	}
	return rogue.Must(postgres.Open(s.T.Context(), s.database))
}

func (s *server) eachRow(prefix string, fn func(key string, value []byte)) {
	store := s.openStore()
	defer store.Close()
	s.Must(store.View(s.T.Context(), func(r storage.Reader) error {
		return r.Scan(prefix, "", func(key string, value []byte) bool {
			fn(key, value)
			return true
		})
	}))
}

func (s *server) deleteRows(prefix string, match func(key string) bool) {
	var keys [][]byte
	s.eachRow(prefix, func(key string, _ []byte) {
		if match(key) {
			keys = append(keys, []byte(key))
		}
	})

	if s.database != "" {
		conn := rogue.Must(pgx.Connect(s.T.Context(), s.database))
		defer conn.Close(s.T.Context())
		rogue.Must(conn.Exec(s.T.Context(), "delete from dcann_gate_rows where key = any($1)", keys))
		return
	}
	update(s, keys, func(tx storage.Tx, key []byte) error { return tx.Delete(string(key)) })
}

// putRows inserts rows, which must not exist yet.
func (s *server) putRows(rows []row) {
	slices.SortFunc(rows, func(a, b row) int { return strings.Compare(a.key, b.key) })
	if s.database == "" {
		update(s, rows, func(tx storage.Tx, r row) error { return tx.Put(r.key, r.value) })
		return
	}

	conn := rogue.Must(pgx.Connect(s.T.Context(), s.database))
	defer conn.Close(s.T.Context())
	values := pgx.CopyFromSlice(len(rows), func(i int) ([]any, error) { return []any{[]byte(rows[i].key), rows[i].value}, nil })
	rogue.Must(conn.CopyFrom(s.T.Context(), pgx.Identifier{"dcann_gate_rows"}, []string{"key", "value"}, values))
}

// The function update changes an embedded store in small transactions. Large transactions would leave many free pages, and later
// writes would reuse those pages, which would hide the store's growth.
func update[T any](s *server, items []T, write func(storage.Tx, T) error) {
	store := s.openStore()
	defer store.Close()
	for some := range slices.Chunk(items, 1000) {
		s.Must(store.Update(s.T.Context(), func(tx storage.Tx) error {
			for _, item := range some {
				if err := write(tx, item); err != nil {
					return err
				}
			}
			return nil
		}))
	}
}
