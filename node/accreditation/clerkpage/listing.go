package clerkpage

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
)

// listing is a snapshot of the registry's list of organisations, plus the applications that the clerk has opened since. It is
// immutable.
type listing struct {
	began time.Time     // when its scan began
	took  time.Duration // how long its scan took

	listed map[registry.ID]*accreditation.Entry // all organisations, as the scan found them
	// The field "newer" holds the entries that a clerk has opened since the scan began, if they differ from what the scan found.
	newer map[registry.ID]*accreditation.Entry
	index accreditation.LookAlikeIndex

	// The field "open" holds the entries that may need attention, oldest first, so that a page view need not visit the settled
	// organisations.
	open []*accreditation.Entry
}

// newListing indexes the result of accreditation.ListOrganisations.
func newListing(all []*accreditation.Entry, notes notes) (*listing, error) {
	l := &listing{
		listed: make(map[registry.ID]*accreditation.Entry, len(all)),
		newer:  map[registry.ID]*accreditation.Entry{},
		index:  accreditation.NewLookAlikeIndex(all),
	}

	for _, e := range all {
		l.listed[e.ID] = e

		r := &row{Entry: *e}
		if err := notes.fill(r); err != nil {
			return nil, err
		}
		if !r.settled() {
			l.open = append(l.open, e)
		}
	}
	return l, nil
}

// entry returns the newest entry of an organisation, or nil.
func (l *listing) entry(id registry.ID) *accreditation.Entry {
	return cmp.Or(l.newer[id], l.listed[id])
}

// The method "with" returns a copy of the listing in which e replaces the organisation's earlier entry.
func (l *listing) with(e *accreditation.Entry) *listing {
	if known := l.entry(e.ID); known != nil && sameApplication(known, e) {
		return l
	}

	next := *l
	next.newer = maps.Clone(l.newer)
	next.newer[e.ID] = e
	next.index = l.index.WithOverrides(slices.SortedFunc(maps.Values(next.newer), accreditation.CompareOldestFirst))

	others := slices.DeleteFunc(slices.Clone(l.open), func(other *accreditation.Entry) bool { return other.ID == e.ID })
	at, _ := slices.BinarySearchFunc(others, e, accreditation.CompareOldestFirst)
	next.open = slices.Insert(others, at, e)
	return &next
}

// sameApplication reports whether two entries describe the same application. It also compares the unaccredited uses, because
// approving a use changes neither the head nor the status.
func sameApplication(a, b *accreditation.Entry) bool {
	return a.Head == b.Head && a.Accreditation == b.Accreditation && slices.Equal(a.Uses, b.Uses)
}

// addLookAlikes fills in the look-alikes of the rows that await a decision.
func (l *listing) addLookAlikes(rows ...*row) {
	for _, r := range rows {
		if r.Waits != "" {
			r.Alike = l.index.FindLookAlikes(&r.Entry)
		}
	}
}
