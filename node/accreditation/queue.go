package accreditation

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/decline"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/wire"
)

// The values of Entry.Waits: the reasons why an organisation is in the operator's queue.
const (
	QueuedAsNew     = "new"     // the organisation has never had a status, or has changed its record after a decline
	QueuedAsChanged = "changed" // the organisation's name, LEI, jurisdiction, roles or domain have changed
	QueuedForUses   = "uses"    // the organisation is active, and has added or changed a use
)

// Entry is an organisation from the registry's list, with the results of the domain and look-alike checks. The list is not
// verified against any proof.
type Entry struct {
	ID            registry.ID              `json:"id"`
	Head          registry.OpID            `json:"head"`
	Accreditation wire.AccreditationStatus `json:"standing"`
	Waits         string                   `json:"waits,omitzero"`

	// Since is when the organisation's status last changed. For QueuedForUses, and for a new application after a decline, it is
	// when the record last changed.
	Since wire.Time `json:"since"`

	Name         string           `json:"name"`
	LEI          string           `json:"lei,omitzero"`
	Jurisdiction registry.Country `json:"jurisdiction"`
	Roles        []registry.Role  `json:"roles"`
	Domain       string           `json:"domain,omitzero"`
	Uses         []string         `json:"uses"`              // unaccredited uses, in the format of --use
	Special      []string         `json:"specialCategories"` // the classes in Uses that fall under Article 9 of the GDPR
	Accredited   []string         `json:"-"`                 // accredited uses

	Check DomainCheck `json:"domainCheck"`
	Alike []LookAlike `json:"lookAlikes"`
}

func newEntry(shown wire.Record, r *registry.Record) *Entry {
	e := &Entry{ID: shown.ID, Head: shown.Head, Accreditation: *shown.Organisation, Since: shown.Organisation.Since, Name: r.Name,
		LEI: r.LEI, Jurisdiction: r.Jurisdiction, Roles: r.Roles, Domain: r.Domain, Check: DomainCheck{Result: DomainUnchecked}}
	if e.Domain == "" {
		e.Check.Result = NoDomain
	}

	for _, use := range r.Uses {
		if slices.ContainsFunc(shown.AccreditedUses, use.Equal) {
			e.Accredited = append(e.Accredited, input.FormatUse(use))
			continue
		}
		e.Uses = append(e.Uses, input.FormatUse(use))
		for _, class := range use.Class {
			if term, _ := dpv.PersonalData(class); term.Special && !slices.Contains(e.Special, input.TermName(class)) {
				e.Special = append(e.Special, input.TermName(class))
			}
		}
	}

	switch status := e.Accreditation.Status; {
	case status == registry.OrgPending && e.Accreditation.Epoch == 0:
		e.Waits = QueuedAsNew
	case decline.HasReapplied(status, e.Accreditation.Reason, shown.Seq):
		e.Waits = QueuedAsNew
		e.Since = shown.Updated
	case status == registry.OrgPending:
		e.Waits = QueuedAsChanged
	case status == registry.OrgActive && len(e.Uses) > 0:
		e.Waits = QueuedForUses
		e.Since = shown.Updated
	}
	return e
}

// IsApplicant reports whether an organisation is still an applicant: it has never had a status, or has only been declined. Only
// an applicant can be declined, because a decline is a suspension, which would cut off an established organisation's customers.
func IsApplicant(s wire.AccreditationStatus) bool {
	return s.Epoch == 0 || decline.IsDecline(s.Status, s.Reason)
}

// Warnings returns what the operator must look into before an approval.
func (e *Entry) Warnings() (all []string) {
	if e.Check.Result == NoDomain {
		all = append(all, "it has no domain, so nothing shows whose identifier this is")
	} else if e.Check.Result != DomainConfirmed {
		all = append(all, cmp.Or(e.Check.Detail, "its domain is not checked yet"))
	}
	for _, other := range e.Alike {
		all = append(all, other.String())
	}
	if len(e.Special) > 0 {
		all = append(all, "it asks for special categories of data: "+strings.Join(e.Special, ", "))
	}
	return all
}

// ListOrganisations returns all organisations of a registry, sorted by Since. It runs no checks. If onProgress is not nil, it is
// called after each page with the number of organisations read so far.
func ListOrganisations(ctx context.Context, c *client.Client, onProgress func(fetchedSoFar int)) (all []*Entry, _ error) {
	for page, err := range c.OrganisationPages(ctx, wire.OrganisationQuery{}) {
		if err != nil {
			return nil, err
		}

		for _, shown := range page.Organisations {
			e, err := listedEntry(shown)
			if err != nil {
				return nil, err
			}
			all = append(all, e)
		}

		if onProgress != nil {
			onProgress(len(all))
		}
	}

	slices.SortFunc(all, CompareOldestFirst)
	return all, nil
}

// FetchEntries returns the current entries of the given organisations. It omits closed and unknown organisations.
func FetchEntries(ctx context.Context, c *client.Client, ids []registry.ID) (all []*Entry, _ error) {
	err := c.Resolve(ctx, ids, func(line wire.ResolveLine) error {
		if line.Record == nil || line.Record.Status != registry.Active {
			return nil
		}
		e, err := listedEntry(*line.Record)
		if err == nil {
			all = append(all, e)
		}
		return err
	})
	return all, err
}

func listedEntry(shown wire.Record) (*Entry, error) {
	var r struct { // this type omits the keys, which are slowest to decode
		Name         string             `json:"name"`
		LEI          string             `json:"lei"`
		Jurisdiction registry.Country   `json:"jurisdiction"`
		Roles        []registry.Role    `json:"roles"`
		Domain       string             `json:"domain"`
		Uses         []registry.Purpose `json:"uses"`
	}
	if err := wire.Decode(shown.Record, &r); err != nil || shown.Organisation == nil {
		return nil, registry.Errorf(registry.Unverifiable, "the registry lists %s as an organisation, "+
			"but sent no organisation record for it", shown.ID)
	}
	return newEntry(shown, &registry.Record{Name: r.Name, LEI: r.LEI, Jurisdiction: r.Jurisdiction,
		Roles: r.Roles, Domain: r.Domain, Uses: r.Uses}), nil
}

// CompareOldestFirst compares entries by Since, and then by ID. ListOrganisations returns them in this order.
func CompareOldestFirst(a, b *Entry) int {
	return cmp.Or(cmp.Compare(a.Since, b.Since), cmp.Compare(a.ID, b.ID))
}

// PendingEntriesWithLookAlikes returns the entries that await a decision, oldest first, and fills in their look-alikes. The
// argument must be the result of ListOrganisations.
func (x LookAlikeIndex) PendingEntriesWithLookAlikes(organisations []*Entry) (pending []*Entry) {
	for _, e := range organisations {
		if e.Waits != "" {
			e.Alike = x.FindLookAlikes(e)
			pending = append(pending, e)
		}
	}
	return pending
}

// The CSV columns that "dcann org accredit" reads, in addition to the identifier.
const (
	HeadColumn     = "head"     // the operation that was reviewed
	DecisionColumn = "decision" // a Verdict, or empty; only "dcann org desk" writes this column
)

// WriteCSV writes entries as CSV for a spreadsheet. extraColumns lists the names of extra columns. The optional callback
// extraCells returns an entry's cells for those columns.
func WriteCSV(w io.Writer, entries []*Entry, extraColumns []string, extraCells func(*Entry) []string) error {
	if _, err := io.WriteString(w, table.BOM); err != nil {
		return err
	}

	out := table.NewWriter(w, "", []string{"since", "waits", "id", "name", "lei", "jurisdiction", "roles", "domain", "domain_check",
		"domain_detail", "contact", "look_alikes", "special_categories", "uses", HeadColumn}, extraColumns)
	out.Escape = func(cell string) string { return text.EscapeControls(strings.ReplaceAll(cell, "\n", " ")) }
	if err := out.WriteHeader(); err != nil {
		return err
	}

	for _, e := range entries {
		var alike, cells []string
		for _, other := range e.Alike {
			alike = append(alike, other.String())
		}
		if extraCells != nil {
			cells = extraCells(e)
		}

		if err := out.Write([]string{e.Since.String(), e.Waits, string(e.ID), e.Name, e.LEI, string(e.Jurisdiction), joinRoles(e.Roles),
			e.Domain, e.Check.Result, e.Check.Detail, e.Check.Contact, strings.Join(alike, "; "), strings.Join(e.Special, " "),
			strings.Join(e.Uses, " "), string(e.Head)}, cells); err != nil {
			return err
		}
	}
	return out.Flush()
}
