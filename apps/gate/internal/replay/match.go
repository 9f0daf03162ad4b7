package replay

import (
	"cmp"
	"context"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/spool"
	"github.com/dcann/dcann/registry"
)

// matcher finds the rows that journal entries refer to. An entry identifies its subject only by a hash (the alias), so finding
// the subject's row requires a scan of the store.
//
// An old journal or a large store may not fit into memory, so the matcher uses a partitioned hash join. It divides the entries
// and the rows into parts by alias, and matches one part at a time. It reads the journal and the store once each.
type matcher struct {
	entries spool.Spool // journal entries in text form
	rows    spool.Spool // each line is an alias, a space and a row's key
	named   []bool      // Bloom filter of the entries' aliases; nil until the first entry
	erases  bool        // true if any entry erases a customer
}

const (
	namedSlots  = 1 << 20
	replayBatch = 100_000 // the maximum number of entries in memory
)

func newMatcher(tempDir string) *matcher {
	return &matcher{entries: spool.Spool{Dir: tempDir}, rows: spool.Spool{Dir: tempDir}}
}

func (m *matcher) close() {
	m.entries.Close()
	m.rows.Close()
}

func (m *matcher) addEntry(e journal.Entry) error {
	if m.named == nil {
		m.named = make([]bool, namedSlots)
	}
	if e.Kind == journal.EntryErase {
		m.erases = true
	}

	hash := crc32.ChecksumIEEE([]byte(e.Subject))
	m.named[hash%namedSlots] = true
	return m.entries.AppendLine(hash%spool.NumParts, e.String())
}

func (m *matcher) addRow(subject, key string) error {
	hash := crc32.ChecksumIEEE([]byte(subject))
	if !m.named[hash%namedSlots] {
		return nil
	}
	return m.rows.AppendLine(hash%spool.NumParts, subject+" "+key)
}

// addRows adds every account, customer, invitation and folder in the store.
func (m *matcher) addRows(ctx context.Context, s rows.Store) error {
	err := rows.ForEachRow(ctx, s, rows.PrefixAccount, func(id string, _ rows.RawValue) error {
		if err := m.addRow(rows.HashedAlias(id), rows.PrefixAccount+id); err != nil || !m.erases {
			return err
		}
		// A customer who joined under an earlier release may have no CustomerRow, so also add the alias that an empty row gives.
		return m.addRow(accounts.CustomerRow{}.JournalAlias(registry.ID(id)), rows.PrefixCustomer+id)
	})
	if err != nil {
		return err
	}

	if m.erases {
		err := rows.ForEachUndamagedRow(ctx, s, rows.PrefixCustomer, func(id string, c accounts.CustomerRow) error {
			return m.addRow(c.JournalAlias(registry.ID(id)), rows.PrefixCustomer+id)
		})
		if err != nil {
			return err
		}
	}

	for _, prefix := range []string{rows.PrefixInvitation, rows.PrefixInvitationInfo} {
		err := rows.ForEachRow(ctx, s, prefix, func(hash string, _ rows.RawValue) error {
			return m.addRow(accounts.InvitationJournalAlias(hash), prefix+hash)
		})
		if err != nil {
			return err
		}
	}

	return rows.ForEachUndamagedRow(ctx, s, rows.PrefixStrandFolder, func(path string, p rows.Folder) error {
		return m.addRow(p.JournalAlias(), rows.PrefixStrandFolder+path)
	})
}

// The match method calls apply() for each row that has journal entries. It passes the row's key and the entries, newest first.
// One row's entries may be split over several calls. The row may have changed since the scan.
func (m *matcher) match(ctx context.Context, s rows.Store, apply func(key string, entries []journal.Entry) error) error {
	if m.named == nil {
		return nil
	}
	if err := m.addRows(ctx, s); err != nil {
		return err
	}

	for part := range spool.NumParts {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := m.matchPart(part, apply); err != nil {
			return err
		}
	}
	return nil
}

func (m *matcher) matchPart(part int, apply func(key string, entries []journal.Entry) error) error {
	batch := map[string][]journal.Entry{} // by the subject's alias
	flush := func() error {
		defer clear(batch)
		return m.rows.EachLine(part, func(line string) error {
			subject, key, _ := strings.Cut(line, " ")
			entries := batch[subject]
			if entries == nil {
				return nil
			}
			slices.SortFunc(entries, func(a, b journal.Entry) int { return cmp.Compare(b.Counter, a.Counter) })
			return apply(key, entries)
		})
	}

	count := 0
	err := m.entries.EachLine(part, func(line string) error {
		e, err := journal.ParseEntry(strings.Fields(line))
		if err != nil {
			return err
		}

		batch[e.Subject] = append(batch[e.Subject], e)
		count++
		if count%replayBatch != 0 {
			return nil
		}
		return flush()
	})
	if err != nil {
		return err
	}
	return flush()
}
