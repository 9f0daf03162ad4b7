package orgcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// application is what an organisation asks to have accredited.
type application struct {
	id       registry.ID
	head     registry.OpID
	record   *registry.Record
	standing wire.Standing

	accredited *registry.Record // as the last active status confirmed it; nil if there was none, or if unknown is set
	unknown    error            // why accredited could not be fetched
}

func fetchApplication(ctx context.Context, s *cli.Session, id registry.ID) (*application, error) {
	c, err := s.Network().ClientThatReads(wire.Linearizable)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	history, _, err := c.Replay(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := signing.Expect(history, registry.Organisation); err != nil {
		return nil, err
	}
	shown, err := c.Record(ctx, id)
	switch {
	case err != nil:
		return nil, err
	case history.InForce() == nil || shown.Organisation == nil || shown.Status != registry.Active:
		return nil, registry.Errorf(registry.Gone, "%s is %s, so it cannot be accredited", id, shown.Status)
	case shown.Organisation.Status == registry.OrgRevoked:
		return nil, registry.Errorf(registry.Conflict, "%s is revoked, which is final", id)
	}
	asked := &application{id: id, head: history.Lineage().Head, record: history.InForce(), standing: *shown.Organisation}
	if asked.standing.Epoch > 0 {
		asked.accredited, asked.unknown = lastAccredited(ctx, c, history)
	}
	return asked, nil
}

// statusesWait is how long the registry may take to publish its newest statuses.
const statusesWait = 10 * time.Second

// lastAccredited returns the record that the last active status has confirmed, or nil. Only bundles have statuses.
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

// describe says what an active status would confirm, and marks what has changed. epoch is that of --epoch.
func (p *application) describe(epoch uint64) []string {
	lines := []string{fmt.Sprintf("%s is %s%s", p.id, p.standing.Status, render.After(": ", p.standing.Reason))}
	changed := false
	add := func(name, value, change string) {
		changed = changed || change != ""
		lines = append(lines, fmt.Sprintf("  %-12s  %s%s", name, value, render.After("  <- ", change)))
	}
	was := p.accredited
	if was == nil {
		was = p.record
	}
	before := identityOf(was)
	for i, now := range identityOf(p.record) {
		change := ""
		if now != before[i] {
			change = "CHANGED, was " + before[i][1]
		}
		add(now[0], now[1], change)
	}
	for _, use := range p.record.Uses {
		change := ""
		if !slices.ContainsFunc(was.Uses, use.Equal) {
			change = "NEW"
		}
		add("use", render.FormatUse(use), change)
	}
	for _, use := range was.Uses {
		if !slices.ContainsFunc(p.record.Uses, use.Equal) {
			add("no longer", render.FormatUse(use), "DROPPED")
		}
	}
	for _, e := range p.record.Endpoints {
		add("endpoint", e.URL+" (it can change without you)", "")
	}
	return append(lines, p.summary(changed, epoch)...)
}

func (p *application) summary(changed bool, epoch uint64) (lines []string) {
	switch was := p.accredited; {
	case p.unknown != nil:
		lines = append(lines, fmt.Sprintf("WARNING: what has changed since its last accreditation is not known: %v", p.unknown))
	case was == nil:
		lines = append(lines, "it has never been accredited")
	case !changed:
		lines = append(lines, "nothing of this has changed since its last accreditation")
	case epoch <= p.standing.Epoch && (was.Name != p.record.Name || was.LEI != p.record.LEI || was.Jurisdiction != p.record.Jurisdiction):
		lines = append(lines, fmt.Sprintf("if it is another legal entity now, as after a sale, add --epoch %d", p.standing.Epoch+1))
	}
	if p.standing.Epoch > 0 && epoch > p.standing.Epoch {
		lines = append(lines, fmt.Sprintf("the epoch rises to %d: the permissions that people gave to it end", epoch))
	}
	return lines
}

// identityOf returns the names and values of the details that make an organisation pending when they change.
func identityOf(r *registry.Record) [][2]string {
	var roles []string
	for _, role := range slices.Sorted(slices.Values(r.Roles)) {
		roles = append(roles, string(role))
	}
	return [][2]string{{"name", fmt.Sprintf("%q", r.Name)}, {"LEI", orNone(r.LEI)}, {"jurisdiction", string(r.Jurisdiction)},
		{"roles", strings.Join(roles, ", ")}, {"domain", orNone(r.Domain)}}
}
