package coalition

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// The store's row keys. Each comment describes the row's value, which is stored as JSON.
const (
	keyHead   = "coalition" // type head: the format version, the coalition's ID and the store's creation time
	keyNewest = "newest"    // type release: the most recently published table
	// prefixGate is followed by a provider ID. The value is a gateRow, which holds the gate's receipt cursor and member count.
	prefixGate = "gate/"
	// prefixMember is followed by "<provider ID>/<grant ID>". The value is the Unix time at which the grant was first seen.
	prefixMember = "member/"

	format = 1
)

type head struct {
	V         int         `json:"v"`
	Coalition registry.ID `json:"coalition"`
	Founded   time.Time   `json:"founded"`
}

// release is a published table.
type release struct {
	Period    string          `json:"period"`
	End       time.Time       `json:"end"`
	Questions registry.Digest `json:"questions"`
	Text      string          `json:"text"`
}

type gateRow struct {
	Cursor  string `json:"cursor"` // the position of the last receipt read
	Members int    `json:"members"`
	// Dropped is the cursor from which to reread the receipts. It lies just before the first receipt whose grant was not stored
	// because of MaxMembers, and is nil if there is no such receipt.
	Dropped *string `json:"dropped,omitzero"`
}

// member identifies a grant that a holder gave to the coalition. The grant is not verified until a count reads it.
type member struct {
	provider registry.ID
	grant    grant.Name
}

func (m member) key() string { return prefixMember + string(m.provider) + "/" + string(m.grant) }

// change is the addition (if live is true) or removal of a member.
type change struct {
	member
	live  bool
	after string // the cursor before the receipt that caused this change, if there is such a receipt
	// swap is true if the added member replaces another member at the same gate. MaxMembers does not apply in that case.
	swap bool
}

type store struct{ rows storage.Rows }

// The method open verifies the store's format and owner, or initializes a new store. It returns the store's creation time.
func (s store) open(ctx context.Context, id registry.ID, now time.Time) (time.Time, error) {
	h := head{format, id, now}
	found := false
	err := s.rows.View(ctx, func(r storage.Reader) (err error) {
		text, _ := r.Get(keyHead) // GetJSON below reports any error
		if err := formatversion.CheckJSON("the coalition's data", text, format); err != nil {
			return err
		}
		found, err = storage.GetJSON(r, keyHead, &h)
		return err
	})

	switch {
	case err == nil && h.Coalition != id:
		err = registry.Errorf(registry.Invalid, "the stored data belongs to the coalition %s, not to this one: use another directory",
			h.Coalition)
	case err == nil && !found:
		err = s.rows.Update(ctx, func(t storage.Tx) error { return storage.PutJSON(t, keyHead, h) })
	}
	return h.Founded, err
}

// The method release saves the table of the period that begins at the given start time. It returns an error if that period
// overlaps the previous table's period.
//
// A crash cannot produce two tables for one period: only this commit saves the counts, and the coalition serves them only after
// the commit.
func (s store) release(ctx context.Context, start time.Time, r release) error {
	return s.rows.Update(ctx, func(t storage.Tx) error {
		var last release
		if _, err := storage.GetJSON(t, keyNewest, &last); err != nil {
			return err
		}
		if last.End.After(start) {
			return fmt.Errorf("the comparison table for %s is published already", last.Period)
		}
		return storage.PutJSON(t, keyNewest, r)
	})
}

// gates returns the rows of all gates that have had members.
func (s store) gates(ctx context.Context) (map[registry.ID]gateRow, error) {
	all := map[registry.ID]gateRow{}
	return all, scan(ctx, s, prefixGate, func(provider string, row gateRow) { all[registry.ID(provider)] = row })
}

func scan[T any](ctx context.Context, s store, prefix string, each func(key string, value T)) error {
	return s.rows.View(ctx, func(r storage.Reader) (bad error) {
		err := r.Scan(prefix, "", func(key string, text []byte) bool {
			var v T
			bad = json.Unmarshal(text, &v)
			if bad == nil {
				each(strings.TrimPrefix(key, prefix), v)
			}
			return bad == nil
		})
		return errors.Join(err, bad)
	})
}

// rewind moves a gate's cursor back to the first dropped grant, and returns that cursor. It returns nil if no grant was
// dropped, or the gate is still full.
func (s store) rewind(ctx context.Context, provider registry.ID, limit int) (*string, error) {
	var row gateRow
	read := func(r storage.Reader) error {
		_, err := storage.GetJSON(r, prefixGate+string(provider), &row)
		return err
	}
	if err := s.rows.View(ctx, read); err != nil || row.Dropped == nil || row.Members >= limit {
		return nil, err
	}
	cursor := *row.Dropped
	return &cursor, s.rows.Update(ctx, func(t storage.Tx) error {
		if err := read(t); err != nil { // read again, because a member may have joined
			return err
		}
		return storage.PutJSON(t, prefixGate+string(provider), gateRow{Cursor: cursor, Members: row.Members})
	})
}

func (s store) has(ctx context.Context, m member) (found bool, _ error) {
	err := s.rows.View(ctx, func(r storage.Reader) (err error) {
		found, err = storage.GetJSON(r, m.key(), new(int64))
		return err
	})
	return found, err
}

// errCrowded means that a gate has more grants than MaxMembers.
var errCrowded = errors.New("the vault has more members than --max-members allows")

// The method apply adds and removes members of one gate, and saves the cursor unless it is empty. If an addition would raise the
// member count above the limit, the method drops that addition, makes the other changes, and returns errCrowded.
func (s store) apply(ctx context.Context, provider registry.ID, changes []change, cursor string, limit int, now time.Time) error {
	var crowded error
	err := s.rows.Update(ctx, func(t storage.Tx) error {
		var row gateRow
		if _, err := storage.GetJSON(t, prefixGate+string(provider), &row); err != nil {
			return err
		}

		for _, c := range changes {
			known, err := storage.GetJSON(t, c.key(), new(int64))
			switch {
			case err != nil || known == c.live:
			case known:
				row.Members--
				err = t.Delete(c.key())
			case row.Members >= limit && !c.swap:
				crowded = errCrowded
				if cursor != "" && row.Dropped == nil {
					row.Dropped = &c.after
				}
			default:
				row.Members++
				err = storage.PutJSON(t, c.key(), now.Unix())
			}
			if err != nil {
				return err
			}
		}

		if cursor != "" {
			row.Cursor = cursor
		}
		return storage.PutJSON(t, prefixGate+string(provider), row)
	})
	if err != nil {
		return err
	}
	return crowded
}
