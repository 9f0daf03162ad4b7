package clerkpage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
)

// search returns the rows that contain all the words: first the open rows, then the settled organisations that have notes. The
// words must already be folded with names.FoldForSearch.
func (d *Server) search(l *listing, open []*row, words []string) ([]*row, error) {
	var settled []*row
	err := d.notes.each(func(id registry.ID, all []note) {
		r := &row{Entry: lastEntry(l, id, all)}
		r.setNotes(all)
		if r.settled() && r.matches(words) {
			settled = append(settled, r)
		}
	})
	slices.SortFunc(settled, func(a, b *row) int { return accreditation.CompareOldestFirst(&a.Entry, &b.Entry) })

	open = slices.DeleteFunc(open, func(r *row) bool { return !r.matches(words) })
	return append(open, settled...), err
}

// lastEntry returns an organisation's entry in the list. If the registry no longer lists the organisation, lastEntry builds an
// entry from the newest note. That entry has only the name, domain and LEI, and no status.
func lastEntry(l *listing, id registry.ID, all []note) accreditation.Entry {
	if e := l.entry(id); e != nil {
		return *e
	}

	e := accreditation.Entry{ID: id}
	if len(all) == 0 {
		return e
	}
	if op, err := registry.ReplayOperation([]byte(all[0].Operation)); err == nil && op.Record != nil {
		e.Name = op.Record.Name
		e.Domain = op.Record.Domain
		e.LEI = op.Record.LEI
	}
	return e
}

func (r *row) matches(words []string) bool {
	text := fmt.Sprintln(r.Name, r.Domain, r.LEI, r.ID, r.Check.Contact)
	for _, n := range r.Notes {
		text += fmt.Sprintln(n.Note, n.Contact)
	}

	text = names.FoldForSearch(text)
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
}

// Status returns the status label for a settled organisation.
func (r *row) Status() string {
	switch s := r.Accreditation; {
	case s.Status == "":
		return "No longer listed"
	case s.Status == registry.OrgActive:
		return "Accredited"
	case s.Status == registry.OrgRevoked:
		return "Revoked"
	case accreditation.IsApplicant(s):
		return "Declined"
	}
	return "Suspended"
}
