package clerkpage

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
)

// row is an entry with the clerk's notes on it, newest first.
type row struct {
	accreditation.Entry
	Notes []note

	reopened bool // true if the organisation was declined in the registry, but is back in the queue; see setNotes
}

// CurrentDecision returns the newest note if that note applies to the current application. Otherwise, if the organisation has
// left the queue, it returns the note from ContradictedDecision. If neither exists, it returns a note with an empty verdict.
func (r *row) CurrentDecision() note {
	if len(r.Notes) > 0 && r.Notes[0].appliesTo(&r.Entry) {
		return r.Notes[0]
	}
	if n := r.ContradictedDecision(); n != nil && r.Waits == "" {
		return *n
	}
	return note{}
}

// toSign reports whether the row's decision waits for a signature.
func (r *row) toSign() bool {
	n := r.CurrentDecision()
	isInForce := r.reopened && n.Verdict == accreditation.Declined
	return r.Waits != "" && n.NeedsSignature() && !isInForce
}

// OutdatedDecisionInFile returns a decision that is in a downloaded file, but that the clerk has since changed. It returns nil if
// there is none.
func (r *row) OutdatedDecisionInFile() *note {
	now := r.CurrentDecision()
	for _, n := range r.Notes {
		inFile := r.Waits != "" && !n.Saved.IsZero() && n.appliesTo(&r.Entry)
		if inFile && (now.Verdict != n.Verdict || now.Epoch != n.Epoch) {
			return &n
		}
	}
	return nil
}

// HasChangedSinceDecision reports whether the application has changed since the clerk's last decision.
func (r *row) HasChangedSinceDecision() bool {
	return r.Waits != "" && len(r.Notes) > 0 && r.Notes[0].Verdict != "" && !r.Notes[0].appliesTo(&r.Entry)
}

// The method settled reports whether the organisation needs no attention: it is not in the queue, and its status does not
// contradict the clerks' decision.
func (r *row) settled() bool { return r.Waits == "" && r.ContradictedDecision() == nil }

// rows returns the rows that are not settled, oldest first. It does not fill in their look-alikes.
func (d *Server) rows(l *listing) ([]*row, error) {
	rows := make([]*row, len(l.open))
	for i, e := range l.open {
		rows[i] = &row{Entry: *e}
		rows[i].Check, _ = d.checks.result(e)
	}

	if err := d.notes.fill(rows...); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(rows, (*row).settled), nil
}

const rowsPerPage = 50

// position returns the row's sort key, which is also its pagination cursor. Rows that need attention sort before settled rows.
// Each group is in the order of accreditation.CompareOldestFirst.
func (r *row) position() string {
	return fmt.Sprintf("%t-%020d-%s", r.settled(), r.Since.Millis(), r.ID)
}

// pageOf returns the page of rows that starts at the given position. It also returns the next page's position, or "" if there is
// none. A numeric offset would skip rows, because a colleague's decisions can remove rows between two requests.
func pageOf(rows []*row, from string) (page []*row, next string) {
	start, _ := slices.BinarySearchFunc(rows, from, func(r *row, from string) int { return strings.Compare(r.position(), from) })
	page = rows[start:]
	if len(page) <= rowsPerPage {
		return page, ""
	}
	return page[:rowsPerPage], page[rowsPerPage].position()
}

type tab struct {
	Verdict accreditation.Verdict
	Label   string
	Count   int64
	Current bool
}

// rereadWait is the list page's timeout for refetching the organisations that have a decision in a downloaded file.
const rereadWait = 2 * time.Second

// currentRows returns the cached list and its rows. It refetches each organisation that has a decision in a downloaded file,
// since that file may have been submitted.
func (d *Server) currentRows(ctx context.Context) (*listing, []*row, error) {
	l, err := d.cache.current(ctx)
	if err != nil {
		return nil, nil, err
	}
	rows, err := d.rows(l)
	if err != nil {
		return nil, nil, err
	}

	var sent []registry.ID
	for _, row := range rows {
		if row.Waits != "" && row.isInFile() {
			sent = append(sent, row.ID)
		}
	}
	if sent == nil {
		return l, rows, nil
	}

	ctx, cancel := context.WithTimeout(ctx, rereadWait)
	defer cancel()
	// After an error, the cached entries are shown. That is acceptable, because the page says how old its list is.
	entries, _ := accreditation.FetchEntries(ctx, d.client, sent)
	for _, e := range entries {
		l = d.cache.update(e)
	}
	rows, err = d.rows(l)
	return l, rows, err
}

// The method list shows the rows that have a given verdict. For a search, it shows all matching rows, whether open or settled.
func (d *Server) list(w http.ResponseWriter, r *http.Request) error {
	l, rows, err := d.currentRows(r.Context())
	if err != nil {
		return err
	}

	q := r.URL.Query()
	verdict := accreditation.Verdict(q.Get("show"))
	words := strings.Fields(names.FoldForSearch(q.Get("q")))
	tabs := []tab{{Label: "To review"}, {Verdict: accreditation.DocumentsRequested, Label: "Documents requested"},
		{Verdict: accreditation.Approved, Label: "Approved"}, {Verdict: accreditation.Declined, Label: "Declined"}}
	for i := range tabs {
		tabs[i].Current = tabs[i].Verdict == verdict && len(words) == 0
		for _, row := range rows {
			if row.CurrentDecision().Verdict == tabs[i].Verdict {
				tabs[i].Count++
			}
		}
	}

	var toSign int64
	for _, row := range rows {
		if row.toSign() {
			toSign++
		}
	}

	saved := savedIn(rows, q.Get("saved"))
	alarms := slices.DeleteFunc(slices.Clone(rows), func(r *row) bool { return r.ContradictedDecision() == nil })
	if len(words) == 0 {
		rows = slices.DeleteFunc(rows, func(row *row) bool { return row.CurrentDecision().Verdict != verdict })
	} else if rows, err = d.search(l, rows, words); err != nil {
		return err
	}

	page, next := pageOf(rows, q.Get("from"))
	l.addLookAlikes(page...)

	return show(w, http.StatusOK, "list", "Applications", map[string]any{"Tabs": tabs, "ToSign": toSign, "Saved": saved,
		"Rows": page, "Found": int64(len(rows)), "Query": q.Get("q"), "Show": verdict, "Next": next,
		"Alarms": alarms, "List": d.cache.status(l)})
}

// refresh waits for a fresh list, and then redirects to the list page, so that reloading the page does not start another scan.
func (d *Server) refresh(w http.ResponseWriter, r *http.Request) error {
	if _, err := d.cache.fresh(r.Context()); err != nil {
		return err
	}

	w.Header().Set("Location", "./?"+r.URL.Query().Encode())
	w.WriteHeader(http.StatusSeeOther)
	return nil
}

// savedIn returns the row with this identifier, or nil.
func savedIn(rows []*row, id string) *row {
	if i := slices.IndexFunc(rows, func(r *row) bool { return string(r.ID) == id }); i >= 0 {
		return rows[i]
	}
	return nil
}

func (d *Server) offer(w http.ResponseWriter, mediaType, name, extension string) {
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Content-Disposition", `attachment; filename="`+name+d.now().UTC().Format("-2006-01-02-1504")+extension+`"`)
}

func (d *Server) spreadsheet(w http.ResponseWriter, r *http.Request) error {
	l, err := d.cache.fresh(r.Context())
	if err != nil {
		return err
	}
	rows, err := d.rows(l)
	if err != nil {
		return err
	}
	l.addLookAlikes(rows...)

	entries := make([]*accreditation.Entry, len(rows))
	cells := map[registry.ID][]string{}
	for i, row := range rows {
		n := row.CurrentDecision()
		alert := ""
		switch {
		case row.unapproved() != nil:
			alert = "accredited without your approval"
		case row.ContradictedDecision() != nil:
			alert = "an earlier decision is in force, not your last one"
		case n.EndsGrants():
			alert = "approved as sold, which ends all the grants that people have given it"
		}
		entries[i] = &row.Entry
		cells[row.ID] = []string{string(n.Verdict), n.Note, alert}
	}

	d.offer(w, "text/csv; charset=utf-8", "queue", ".csv")
	_ = accreditation.WriteCSV(w, entries, []string{accreditation.DecisionColumn, "note", "alert"},
		func(e *accreditation.Entry) []string { return cells[e.ID] }) // an error means that the browser has disconnected
	return nil
}

// reportedFor is how long a decision that needs no signature stays in the decision file.
const reportedFor = 7 * 24 * time.Hour

// The method decisions serves the decision file for "dcann sign". A decision that needs a signature stays in the file until the
// registry has applied the decision.
func (d *Server) decisions(w http.ResponseWriter, r *http.Request) error {
	l, err := d.cache.fresh(r.Context())
	if err != nil {
		return err
	}
	rows, err := d.rows(l)
	if err != nil {
		return err
	}
	about, err := d.client.Registry(r.Context())
	if err != nil {
		return err
	}

	var all []accreditation.Decision
	var unsaved []*row
	for _, row := range rows {
		n := row.CurrentDecision()
		n.Public = n.Public && row.toSign()
		if n.Verdict == "" || !row.toSign() && (n.NeedsSignature() || d.now().Sub(n.At) > reportedFor) {
			continue
		}

		l.addLookAlikes(row)
		for _, other := range row.Alike {
			if !slices.ContainsFunc(n.Warnings, func(seen string) bool { return strings.Contains(seen, string(other.ID)) }) {
				n.Warnings = append(n.Warnings, "since the decision: "+other.String())
			}
		}
		if row.Check.Result == accreditation.DomainNotConfirmed && !slices.Contains(n.Warnings, row.Check.Detail) {
			n.Warnings = append(n.Warnings, "since the decision: "+row.Check.Detail)
		}

		all = append(all, n.Decision)
		if row.toSign() && n.Saved.IsZero() {
			unsaved = append(unsaved, row)
		}
	}

	f, err := accreditation.NewDecisionFile(about.Policy, all)
	if err != nil {
		return err
	}
	if err := d.notes.markSaved(unsaved, d.now()); err != nil {
		return err
	}

	d.offer(w, "application/json", "decisions", ".json")
	_, _ = w.Write(f.Bytes()) // an error means that the browser has disconnected
	return nil
}
