package state

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Limits of a search for organisations.
const (
	DefaultOrganisationPageSize = 100  // default size of a page
	MaxOrganisationPageSize     = 1000 // maximum size of a page
	MaxOrganisationsScanned     = 32   // maximum number of organisations that one call examines
)

// OrganisationQuery selects organisations. An empty field does not restrict the selection.
type OrganisationQuery struct {
	Role        registry.Role
	Name        string // a prefix of the name, ignoring case and accents
	Domain, LEI string // must match exactly
	Status      registry.OrgStatus
	ByName      bool   // sort by name even if Name is empty
	After       string // the nextCursor that the previous call returned
	// Limit is the page size, at most MaxOrganisationPageSize. 0 selects DefaultOrganisationPageSize.
	Limit int

	fold func(string) string // normalises case and accents as the index does
}

// foldingIn returns the function that normalises names for the index. It depends on the cluster version stored in r.
func foldingIn(r reader) (func(string) string, error) {
	var counters countersRow
	if _, err := r.view(keyCounters, func(v []byte) error { return decodeRow(v, &counters) }); err != nil {
		return nil, fmt.Errorf("read organisations: %w", err)
	}
	return func(name string) string { return indexForms(counters.ClusterVersion, name)[0] }, nil
}

// SearchOrganisations returns one page of the organisations that match q. They are normally sorted by the digests in their
// identifiers. q.Name or q.ByName sorts them by name instead, unless q.LEI or q.Domain is set.
//
// Pass nextCursor as q.After in the following call. nextCursor is empty on the last page. Any page may be shorter than q.Limit,
// because one call examines at most MaxOrganisationsScanned records. The error's kind is Invalid for a bad q.After.
func (s *Store) SearchOrganisations(q OrganisationQuery) (views []*view.Record, nextCursor string, err error) {
	if q.Limit <= 0 {
		q.Limit = DefaultOrganisationPageSize
	}
	q.Limit = min(q.Limit, MaxOrganisationPageSize)

	snap := s.snapshot()
	defer snap.close()
	q.fold, err = foldingIn(committed{snap.Snapshot})
	if err != nil {
		return nil, "", err
	}

	prefix := q.prefix()
	from := prefix
	if q.After != "" {
		from, err = jws.DecodeBase64(q.After)
		if err != nil || !bytes.HasPrefix(from, prefix) {
			return nil, "", registry.Errorf(registry.Invalid, "query parameter 'after' is invalid: "+
				"use the value of the field 'next' from the previous page, with the same query")
		}
		from = append(from, 0) // the first key after the cursor
	}

	it, err := snap.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: prefixEnd(prefix)})
	if err != nil {
		return nil, "", fmt.Errorf("read organisations: %w", err)
	}

	var last []byte
	examined := 0
	ok := it.First()
	for ; ok && err == nil; ok = it.Next() {
		if len(views) >= q.Limit || examined >= MaxOrganisationsScanned {
			break
		}
		last = append(last[:0], it.Key()...)
		examined++

		var v *view.Record
		v, err = s.selected(committed{snap.Snapshot}, it.Key(), &q)
		if v != nil {
			views = append(views, v)
		}
	}
	if ok { // the loop stopped before the end of the index
		nextCursor = jws.EncodeBase64(last)
	}
	if err := errors.Join(err, pebbledisk.WrapFileError(it.Close())); err != nil {
		return nil, "", fmt.Errorf("read organisations: %w", err)
	}
	return views, nextCursor, nil
}

// prefix returns the prefix of the index keys to scan, in the most selective index for q.
func (q *OrganisationQuery) prefix() []byte {
	switch {
	case q.LEI != "":
		return indexPrefix(indexLEI, q.LEI)
	case q.Domain != "":
		return indexPrefix(indexDomain, q.Domain)
	case q.Name != "" || q.ByName:
		k := indexPrefix(indexName, q.fold(q.Name))
		return k[:len(k)-1] // drop the terminating 0, so that longer names match too
	}
	return indexPrefix(indexAll, "")
}

// The method selected returns the view of the organisation that an index key names, or nil if that organisation does not match q.
func (s *Store) selected(r reader, key []byte, q *OrganisationQuery) (*view.Record, error) {
	ref := ref(key[len(key)-len(ref{}):])

	// Role and status have no index. Filter by the cache first, because parsing a record takes ten times as long.
	if q.Role != "" || q.Status != "" {
		cached, err := s.organisation(ref)
		if err != nil {
			return nil, err
		}
		if cached.record != nil && !q.selects(cached.Status, cached.OrgStatus, cached.record) {
			return nil, nil
		}
	}

	// The stamp tells a caller that caches the view when the record has changed. Take it before reading the record.
	stamp := s.stamp(ref)
	rec, err := loadRecord(r, ref.id())
	if err == nil && rec == nil {
		err = fmt.Errorf("the database is inconsistent: the log refers to the record %s, but its row is missing", ref.id())
	}
	if err != nil {
		return nil, err
	}

	v, err := s.view(rec, stamp)
	if err != nil || !q.selects(v.Status, v.Organisation.OrgStatus, v.Organisation.Record) {
		return nil, err
	}
	return v, nil
}

// The method selects reports whether an organisation matches all filters of q. A deactivated organisation never matches. q.Status
// is compared with the accreditation status, orgStatus, and not with the record's status.
func (q *OrganisationQuery) selects(status registry.Status, orgStatus registry.OrgStatus, r *registry.Record) bool {
	switch {
	case status != registry.Active:
		return false
	case q.Status != "" && orgStatus != q.Status:
		return false
	case q.Role != "" && !slices.Contains(r.Roles, q.Role):
		return false
	case q.LEI != "" && r.LEI != q.LEI:
		return false
	case q.Domain != "" && r.Domain != q.Domain:
		return false
	}
	return q.Name == "" || strings.HasPrefix(q.fold(r.Name), q.fold(q.Name))
}
