package verifycmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

func resolveMany(ctx context.Context, s *program.Session, args []string, flags lists.Flags, resolve lists.ResolveFunc, verified bool) error {
	l, err := lists.Open(s, args, flags)
	if err != nil {
		return err
	}
	defer l.Close()

	withoutStrands := 0
	counting := func(ctx context.Context, items []lists.Item, report func(lists.ItemResult) error) error {
		return resolve(ctx, items, func(found lists.ItemResult) error {
			if found.Shown != nil && render.HasNoPublicStrand(*found.Shown) {
				withoutStrands++
			}
			return report(found)
		})
	}

	err = lists.Run(ctx, s, l, flags.Out, lists.Job{
		Answer: counting, ResumeKey: fmt.Sprint(verified), SuccessVerb: "resolved", ReadOnly: true,
		Columns: []string{"dcann_endpoints", "dcann_withheld", "dcann_grant_keys", "dcann_proved_as_of"},
		Cells:   func(found lists.ItemResult) []string { return recordCells(found.Shown, verified) },
		Lines:   recordLines,
	})
	if withoutStrands > 0 && s.Output != "json" {
		s.Say("this run found %s without a public strand, and so without endpoints; %s",
			text.CountWithNoun(withoutStrands, "passport", "passports"), render.PrivateByDefaultNote)
	}
	return err
}

// unverifiedResolver returns a lists.ResolveFunc that queries a node in batches, and verifies nothing.
func unverifiedResolver(c *client.Client) lists.ResolveFunc {
	return func(ctx context.Context, items []lists.Item, report func(lists.ItemResult) error) error {
		return c.Resolve(ctx, idsOf(items), func(l wire.ResolveLine) error {
			return report(lists.ItemResult{ID: l.ID, Status: l.Status, Record: l.Record, Problem: l.Problem, Shown: l.Record})
		})
	}
}

func idsOf(items []lists.Item) []registry.ID {
	ids := make([]registry.ID, len(items))
	for i, it := range items {
		ids[i] = it.ID
	}
	return ids
}

// recordLines returns the text for a record in a list. It mentions proofs only if this command has verified them.
func recordLines(found lists.ItemResult) []string {
	r := found.Shown
	verified, _ := found.Record.(*resolver.Result)

	first := fmt.Sprintf("%s  %s %s", found.ID, render.FormatStatus(*r), r.Kind)
	var proofs map[registry.ID]resolver.Proof
	if verified != nil {
		proofs = verified.Proofs
		p := proving.ProofOfRecordOnly(verified)
		first += ", proved as of " + p.AsOf.String()
		if p.Quorum != "none" {
			first += " with quorum " + p.Quorum
		}
		first += text.PrefixIfNotEmpty(", restarted after ", p.Restarted)
		if p.ZoneStale {
			first += ", zoneStale"
		}
	} else {
		first += text.PrefixIfNotEmpty(", ", strings.Join(render.StalenessWarnings(r.Proof), "; "))
	}

	lines := []string{first}
	for _, s := range r.Strands {
		line := fmt.Sprintf("  %-12s %s", s.ID, render.FormatStrandEndpoints(s))
		if p, ok := proofs[s.Provider]; ok {
			line += ", provider proved as of " + p.AsOf.String()
		}
		lines = append(lines, line)
	}
	return lines
}

// recordCells returns the cells that -o csv adds for a record.
func recordCells(r *wire.Record, verified bool) []string {
	status := render.FormatStatus(*r)
	content := render.DecodeFieldsForDisplay(*r)
	asOf := ""

	var endpoints, withheld, keys, details []string
	for _, s := range r.Strands {
		for _, url := range s.Endpoint {
			endpoints = append(endpoints, s.ID+"="+url)
		}
		if s.Withheld != "" {
			withheld = append(withheld, s.ID+"="+string(s.Withheld))
		}
	}
	for _, e := range content.Endpoints {
		endpoints = append(endpoints, e.URL)
	}

	for _, k := range content.Keys {
		if k.Has(registry.UseGrant) && k.Retired == nil {
			keys = append(keys, k.ID+"="+string(k.Key))
		}
	}

	if r.Organisation != nil && r.Status == registry.Active {
		details = append(details, "organisation "+content.Name)
	}
	if r.To != "" {
		details = append(details, "moves to country "+string(r.To))
	}
	if p := r.Proof; p != nil && p.Stale {
		details = append(details, "stale, as of "+p.AsOf.String())
	}
	if p := r.Proof; p != nil && p.Restarted != "" {
		details = append(details, "restarted after "+p.Restarted)
	}
	if p := r.Proof; p != nil && p.ZoneStale {
		details = append(details, "zoneStale")
	}
	if verified {
		asOf = r.Proof.AsOf.String()
	}

	return []string{status, strings.Join(endpoints, " "), strings.Join(withheld, " "), strings.Join(keys, " "), asOf,
		strings.Join(details, ", ")}
}
