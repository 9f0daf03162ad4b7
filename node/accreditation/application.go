package accreditation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/walletdir"
	"github.com/dcann/dcann/registry/wire"
)

// Application holds the details that an organisation wants accredited. They come from its verified history.
type Application struct {
	Head          *registry.Operation // the newest operation, or an update that the organisation handed to the operator
	Accreditation wire.AccreditationStatus

	handedIn   bool               // true if Head was handed to the operator, and the registry does not have it yet
	updated    wire.Time          // when the registry accepted the organisation's newest operation
	uses       []registry.Purpose // the uses that are currently accredited
	accredited *registry.Record   // the last accredited record; nil if there is none, or if it could not be fetched
	records    []*registry.Record // all versions of the record, with the current one last
	unknown    error              // the error from fetching the last accredited record
}

// FetchApplication reads an organisation's application from the registry. It fails if the organisation is closed or revoked. The
// client should use linearizable reads.
func FetchApplication(ctx context.Context, c *client.Client, id registry.ID) (*Application, error) {
	asked, _, err := fetchApplication(ctx, c, id)
	return asked, err
}

func fetchApplication(ctx context.Context, c *client.Client, id registry.ID) (*Application, *registry.Replay, error) {
	history, _, err := c.Replay(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	if err := input.CheckRecordKind(history, registry.Organisation); err != nil {
		return nil, nil, err
	}

	shown, err := c.Record(ctx, id)
	operations := history.Operations()
	head := operations[len(operations)-1].Operation
	switch {
	case err != nil:
		return nil, nil, err
	case head.Record == nil || shown.Organisation == nil || shown.Status != registry.Active:
		return nil, nil, registry.Errorf(registry.Gone, "the record of organisation %s is %s, so it cannot be accredited",
			id, shown.Status)
	case shown.Organisation.Status == registry.OrgRevoked:
		return nil, nil, registry.Errorf(registry.Conflict, "the accreditation of %s is revoked, which is final: "+
			"the organisation cannot be accredited again", id)
	}

	asked := &Application{Head: head, Accreditation: *shown.Organisation, updated: shown.Updated, uses: shown.AccreditedUses,
		records: walletdir.RecordsFromOperations(history.Operations())}
	if !IsApplicant(asked.Accreditation) {
		asked.accredited, asked.unknown = lastAccredited(ctx, c, history)
	}
	return asked, history, nil
}

// IsUnsubmittedUpdate reports whether the application is an update that the registry does not have yet.
func (p *Application) IsUnsubmittedUpdate() bool { return p.handedIn }

// IsDomainUnchanged reports whether the application has the domain that its last accreditation confirmed.
func (p *Application) IsDomainUnchanged() bool {
	return p.accredited != nil && p.accredited.Domain == p.Head.Record.Domain
}

// statusesWait is how long to wait for the registry to publish an organisation's newest statuses.
const statusesWait = 10 * time.Second

// lastAccredited returns the version of the record that the most recent "active" status confirmed, or nil if there is none. It
// fetches a bundle, because only bundles include the signed statuses.
func lastAccredited(ctx context.Context, c *client.Client, history *registry.Replay) (last *registry.Record, _ error) {
	ctx, cancel := context.WithTimeout(ctx, statusesWait)
	defer cancel()
	bundle, _, err := c.Bundle(ctx, history.Lineage().ID, proof.Query{}, true)
	if err != nil || bundle.Record == nil {
		return nil, err
	}

	records := map[registry.OpID]*registry.Record{}
	for _, accepted := range history.Operations() {
		records[accepted.Operation.Name] = accepted.Operation.Record
	}

	for _, entry := range bundle.Record.Entries {
		if s, err := registry.ReplayStatus([]byte(entry.JWS)); err == nil && s.Status == registry.OrgActive {
			last = records[s.Head]
		}
	}
	return last, nil
}

// AsQueueEntry returns the application as a queue entry, without the results of the domain and look-alike checks.
func (p *Application) AsQueueEntry() *Entry {
	shown := wire.Record{ID: p.Head.ID, Head: p.Head.Name, Seq: p.Head.Seq, Updated: p.updated,
		Organisation: &p.Accreditation, AccreditedUses: p.uses}
	return newEntry(shown, p.Head.Record)
}

// ApplicationDetail is one item of an application that an approval confirms, such as the name or a use.
type ApplicationDetail struct {
	Name, Value string
	Use         *registry.Purpose // set if the detail is a use
	Change      string            // describes how the value has changed; empty if it has not
}

// Details returns the items that an approval would confirm.
func (p *Application) Details() []ApplicationDetail {
	return compare(cmp.Or(p.accredited, p.Head.Record), p.Head.Record)
}

// ChangesSince returns the details that have changed since an earlier decision.
func (p *Application) ChangesSince(earlier Decision) ([]ApplicationDetail, error) {
	then, err := registry.ReplayOperation([]byte(earlier.Operation))
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(compare(then.Record, p.Head.Record), func(d ApplicationDetail) bool { return d.Change == "" }), nil
}

func compare(was, record *registry.Record) (all []ApplicationDetail) {
	before := identityOf(was)
	for i, now := range identityOf(record) {
		if now != before[i] {
			now.Change = "CHANGED, was " + before[i].Value
		}
		all = append(all, now)
	}

	for _, use := range record.Uses {
		d := ApplicationDetail{Name: "use", Value: input.FormatUse(use), Use: &use}
		if !slices.ContainsFunc(was.Uses, use.Equal) {
			d.Change = "NEW"
		}
		all = append(all, d)
	}

	for _, use := range was.Uses {
		if !slices.ContainsFunc(record.Uses, use.Equal) {
			all = append(all, ApplicationDetail{"no longer", input.FormatUse(use), &use, "DROPPED"})
		}
	}

	for _, e := range record.Endpoints {
		all = append(all, ApplicationDetail{Name: "endpoint", Value: e.URL + " (it can change without you)"})
	}
	return all
}

// lines returns Details as text.
func (p *Application) lines() (lines []string) {
	for _, d := range p.Details() {
		lines = append(lines, line(d.Name, d.Value+text.PrefixIfNotEmpty("  <- ", d.Change)))
	}
	return lines
}

// The function line formats a name and a value as one indented row of a description.
func line(name, value string) string { return fmt.Sprintf("  %-12s  %s", name, unredacted(value)) }

// The function unredacted escapes a value that looks like a URL with a password, so that outbound.RedactURLsInText does not hide
// the value. The signer must see everything that is signed.
func unredacted(value string) string {
	if outbound.RedactURLsInText(value) == value {
		return value
	}
	return strings.ReplaceAll(value, "://", `:\x2f/`)
}

// IsFirstApplication reports whether the organisation is pending, and has never been accredited.
func (p *Application) IsFirstApplication() bool {
	return p.Accreditation.Status == registry.OrgPending && p.unknown == nil && p.accredited == nil
}

// Summary returns the details that an approval would confirm, as one line.
func (p *Application) Summary() string {
	var parts []string
	for _, d := range p.Details() {
		if d.Value != "none" && d.Name != "endpoint" {
			parts = append(parts, d.Name+" "+unredacted(d.Value))
		}
	}
	return strings.Join(parts, "; ")
}

// DescribeApproval lists the details that an approval would confirm, and flags those that have changed. newEpoch is the value of
// --epoch.
func (p *Application) DescribeApproval(newEpoch uint64) []string {
	lines := []string{fmt.Sprintf("%s is %s%s", p.Head.ID, p.Accreditation.Status, text.PrefixIfNotEmpty(": ", p.Accreditation.Reason))}
	lines = append(lines, p.lines()...)
	if p.handedIn {
		lines = append(lines, describeHandedIn(p.Head))
	}
	if past := p.ExplainNoChanges(); past != "" {
		lines = append(lines, past)
	}
	if p.Accreditation.Epoch > 0 && newEpoch > p.Accreditation.Epoch {
		lines = append(lines, epochRises(newEpoch))
	}
	return lines
}

func epochRises(to uint64) string {
	return fmt.Sprintf("the epoch rises to %d: the permissions that people gave to it end", to)
}

// ExplainNoChanges explains why Details shows no changes. There are three possible reasons: the last accreditation is unknown,
// the organisation was never accredited, or nothing has changed since the last accreditation. It returns "" if Details does show
// a change.
func (p *Application) ExplainNoChanges() string {
	switch {
	case p.unknown != nil:
		return fmt.Sprintf("WARNING: what has changed since its last accreditation is not known: %v", p.unknown)
	case p.accredited == nil:
		return "it has never been accredited"
	case !slices.ContainsFunc(p.Details(), func(d ApplicationDetail) bool { return d.Change != "" }):
		return "nothing of this has changed since its last accreditation"
	}
	return ""
}

// MayHaveNewOwner reports whether the organisation's name, LEI or jurisdiction has changed since its last accreditation. It also
// returns true if such a change cannot be ruled out. The application must then not be approved until the operator has stated
// whether the owner is the same.
func (p *Application) MayHaveNewOwner() bool {
	switch {
	case p.accredited != nil:
		return !sameLegalIdentity(p.accredited, p.Head.Record)
	case p.unknown == nil: // the organisation has never been accredited
		return false
	case p.Accreditation.Status == registry.OrgActive: // an active organisation's current record is accredited
		return !sameLegalIdentity(p.records[len(p.records)-1], p.Head.Record)
	}
	return hasOtherIdentity(p.records, p.Head.Record)
}

// DescribeIdentityChange explains why MayHaveNewOwner is true.
func (p *Application) DescribeIdentityChange() string {
	if p.accredited == nil {
		return "the organisation's name, LEI or jurisdiction may have changed since its last accreditation"
	}
	return fmt.Sprintf("the organisation's name, LEI or jurisdiction has changed since it was accredited as %q", p.accredited.Name)
}

// HasChangedLegalIdentity reports whether an organisation has ever had a different name, LEI or jurisdiction than it has now.
func HasChangedLegalIdentity(history *registry.Replay) bool {
	return hasOtherIdentity(walletdir.RecordsFromOperations(history.Operations()), history.InForce())
}

func hasOtherIdentity(records []*registry.Record, now *registry.Record) bool {
	return slices.ContainsFunc(records, func(was *registry.Record) bool { return !sameLegalIdentity(was, now) })
}

func sameLegalIdentity(a, b *registry.Record) bool {
	return a.Name == b.Name && a.LEI == b.LEI && a.Jurisdiction == b.Jurisdiction
}

// CheckNameIsNotDeceptive rejects a deceptive name. A registry can hold such names, because earlier cluster versions accepted
// them.
func CheckNameIsNotDeceptive(name string) error {
	if err := names.CheckNotDeceptive(name); err != nil {
		return fmt.Errorf("the name %q could deceive: %w; "+
			"accredit the organisation once it has changed its name (dcann org update --name)", name, err)
	}
	return nil
}

// identityOf returns the details of an organisation's identity. Changing any of them makes the organisation pending.
func identityOf(r *registry.Record) []ApplicationDetail {
	return []ApplicationDetail{{Name: "name", Value: fmt.Sprintf("%q", r.Name)}, {Name: "LEI", Value: cmp.Or(r.LEI, "none")},
		{Name: "jurisdiction", Value: string(r.Jurisdiction)}, {Name: "roles", Value: joinRoles(r.Roles)},
		{Name: "domain", Value: cmp.Or(r.Domain, "none")}}
}

func joinRoles(roles []registry.Role) string {
	var texts []string
	for _, role := range slices.Sorted(slices.Values(roles)) {
		texts = append(texts, string(role))
	}
	return strings.Join(texts, ", ")
}
