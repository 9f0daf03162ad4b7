package render

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/decline"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// shownRecord holds the displayed fields of a signed record. The fields are not verified. A wallet must base its changes on the
// verified history instead (client.Replay).
type shownRecord struct {
	Rotation []jws.Multikey `json:"rotation"`
	Keys     []registry.Key `json:"keys"`
	Strands  []struct{}     `json:"strands"`

	Name         string              `json:"name"`
	LEI          string              `json:"lei"`
	Jurisdiction string              `json:"jurisdiction"`
	Roles        []string            `json:"roles"`
	Domain       string              `json:"domain"`
	Endpoints    []registry.Endpoint `json:"endpoints"`
	Uses         []registry.Purpose  `json:"uses"`
}

// DecodeFieldsForDisplay decodes the fields of a record that are displayed to users.
func DecodeFieldsForDisplay(r wire.Record) (s shownRecord) {
	if len(r.Record) > 0 {
		_ = wire.Decode(r.Record, &s) // unreadable parts are not shown
	}
	return s
}

// FetchAndPrintRecord parses recordID, gets the record by calling the "fetch" function, and prints the record.
func FetchAndPrintRecord(ctx context.Context, s *program.Session, recordID string,
	fetch func(*client.Client, context.Context, registry.ID) (wire.Record, error)) error {
	id, err := program.ParseID(recordID)
	if err != nil {
		return err
	}

	c, err := s.Network().RegistryClient()
	if err != nil {
		return err
	}
	defer c.Close()
	r, err := fetch(c, ctx, id)
	if err != nil {
		return err
	}
	return s.Show(r, func(w io.Writer) { WritePublicRecord(w, r) })
}

// StalenessWarnings returns the reasons why a resolver's response may be out of date. The proof may be nil, as it is in a node's
// response.
func StalenessWarnings(p *wire.Proof) (warnings []string) {
	if p == nil {
		return nil
	}
	if p.Stale {
		warnings = append(warnings, fmt.Sprintf("STALE as of %s: the resolver cannot reach its country", p.AsOf))
	}
	if p.Restarted != "" {
		warnings = append(warnings, "a restore has ended the registry's log "+p.Restarted+", and may have lost changes")
	}
	if p.ZoneStale {
		warnings = append(warnings, "the root zone was not confirmed for over a day (zoneStale)")
	}
	return warnings
}

// PrivateByDefaultNote is printed for a passport without public strands. The text is the same whether or not the holder has
// private strands.
const PrivateByDefaultNote = "strands are private by default: a lookup does not show whether there are any, and a grant leads to them"

// HasNoPublicStrand reports whether r is an active passport without a public strand.
func HasNoPublicStrand(r wire.Record) bool {
	return r.Kind == registry.Passport && r.Status == registry.Active && len(r.Strands) == 0
}

// WritePublicRecord is like WriteRecord, for a user who can see only public strands. If there are none, it adds PrivateByDefaultNote.
func WritePublicRecord(w io.Writer, r wire.Record) {
	WriteRecord(w, r)
	if HasNoPublicStrand(r) {
		_ = program.PrintLine(w, "  %-10s %s", "", PrivateByDefaultNote)
	}
}

// WriteRecord writes a record as text.
func WriteRecord(w io.Writer, r wire.Record) {
	_ = program.PrintLine(w, "%s", r.ID)
	line := func(name, format string, args ...any) {
		_ = program.PrintLine(w, "  %-10s %s", name, fmt.Sprintf(format, args...))
	}

	line("kind", "%s, %s", r.Kind, FormatStatus(r))
	if r.To != "" {
		line("moving", "to country %s", r.To)
	}
	for _, caveat := range StalenessWarnings(r.Proof) {
		line("WARNING", "%s", caveat)
	}
	if r.Head == "" { // an erased record has no further details
		return
	}

	line("head", "%s (operation %d)", r.Head, r.Seq)
	line("created", "%s, updated %s", r.Created, r.Updated)
	if r.FinalAt != 0 {
		line("recovery", "a stronger rotation key can undo changes until %s", r.FinalAt)
	}

	s := DecodeFieldsForDisplay(r)
	if o := r.Organisation; o != nil {
		line("status", "%s, epoch %d%s", FormatStatus(r), o.Epoch, text.PrefixIfNotEmpty(", ", o.Reason))
		if decline.HasReapplied(o.Status, o.Reason, r.Seq) {
			line("", "the record has changed since, so the application waits for a new decision")
		} else if decline.IsDecline(o.Status, o.Reason) {
			line("", "to apply again, correct the record with dcann org update")
		}
		line("name", "%s (%s)%s%s", s.Name, s.Jurisdiction, text.PrefixIfNotEmpty(", ", s.Domain), text.PrefixIfNotEmpty(", LEI ", s.LEI))
		line("roles", "%s", strings.Join(s.Roles, ", "))
	}
	for _, e := range s.Endpoints {
		line("endpoint", "%s (%s)", e.URL, e.Protocol)
	}
	for i, u := range s.Uses {
		status := "not accredited"
		if slices.ContainsFunc(r.AccreditedUses, u.Equal) {
			status = "accredited"
		}
		line(program.LabelIfFirstLine(i, "uses"), "%s (%s)", input.FormatUse(u), status)
	}

	for i, k := range s.Rotation {
		line(program.LabelIfFirstLine(i, "rotation"), "%d %s", i+1, k)
	}
	for i, k := range s.Keys {
		retired := ""
		if k.Retired != nil {
			retired = ", retired"
		}
		line(program.LabelIfFirstLine(i, "keys"), "%s %s (%s%s)", k.ID, k.Key, FormatKeyUses(k.Use), retired)
	}

	if r.Kind == registry.Passport && r.Record != nil {
		line("strands", "%d disclosed (the record has %d digests, including hidden strands and padding)", len(r.Strands), len(s.Strands))
	}
	var rows [][]string
	for _, strand := range r.Strands {
		rows = append(rows, []string{"    " + strand.ID, FormatStrandEndpoints(strand)},
			[]string{"", strings.Join(append(strand.Class, strand.Tags...), " ")})
	}
	program.PrintLabelledRows(w, 16, rows)
}

// FormatStrandEndpoints returns the endpoints of a strand, or the reason why they are withheld.
func FormatStrandEndpoints(s wire.Strand) string {
	if s.Withheld != "" {
		return fmt.Sprintf("withheld: %s (provider %s)", s.Withheld, s.Provider)
	}
	return strings.Join(s.Endpoint, " ")
}

// FormatOrganisationLine describes an organisation in one line.
func FormatOrganisationLine(r wire.Record) string {
	s := DecodeFieldsForDisplay(r)
	return fmt.Sprintf("%s  %-9s  %s  %s", r.ID, FormatStatus(r), s.Name, strings.Join(s.Roles, ","))
}

// FormatKeyUses joins the uses of a key with commas.
func FormatKeyUses(uses []registry.Use) string {
	texts := make([]string, len(uses))
	for i, u := range uses {
		texts[i] = string(u)
	}
	return strings.Join(texts, ", ")
}

// FormatStatus returns a record's status for display. If an organisation's record is active, it returns the accreditation status
// instead. An organisation therefore shows as active only while it is accredited.
func FormatStatus(r wire.Record) string {
	if r.Organisation != nil && r.Status == registry.Active {
		return string(r.Organisation.Status)
	}
	return string(r.Status)
}
