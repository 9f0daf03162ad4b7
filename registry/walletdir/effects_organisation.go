package walletdir

import (
	"cmp"
	"encoding/json/v2"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// The method thefts returns the keys that op lists as stolen. An organisation declares a theft by backdating a key's retirement,
// so that the retirement time precedes the operation's iat. Later operations repeat the retirement time. The method therefore
// compares that time only with the iat of the first operation that lists the retirement.
func (inv *StrandInventory) thefts(op registry.Content) (stolen []jws.Multikey) {
	if op.Record.Kind != registry.Organisation {
		return nil
	}

	for _, k := range op.Record.Keys {
		if k.Retired == nil {
			continue
		}
		declared := op.Iat
		for _, o := range inv.History.Operations() {
			if !o.Undone && hasRetirement(o.Operation.Record, k) {
				declared = o.Operation.Iat
				break
			}
		}
		if *k.Retired < declared {
			stolen = append(stolen, k.Key)
		}
	}
	return stolen
}

// hasRetirement reports whether r lists the retired key k with the same time. r may be nil.
func hasRetirement(r *registry.Record, k registry.Key) bool {
	return r != nil && slices.ContainsFunc(r.Keys, func(listed registry.Key) bool {
		return listed.Key == k.Key && listed.Retired != nil && *listed.Retired == *k.Retired
	})
}

// The function voided describes what the theft of a key invalidates. The "since" parameter is the Unix time of the theft, or 0 if
// that is unknown.
func voided(r *registry.Record, since int64) string {
	text := "this invalidates everything it has ever signed"
	if since > 0 {
		text = "this invalidates everything it has signed since " + stamp(time.Unix(since, 0))
	}
	if r.HasRole(registry.RoleProvider) {
		text += ", including acceptances, so those strands have no endpoint until another key accepts them"
	}
	return text
}

func endpointText(at registry.Endpoint) string {
	return strings.TrimSuffix(at.URL+" ("+at.Protocol+")", " ("+registry.ProtocolHTTP+")")
}

// identityEffect returns the effect to report if op changes the organisation's identity.
func (inv *StrandInventory) identityEffect(op registry.Content) OperationEffect {
	returnsTo := func(o registry.Accepted) bool {
		return o.Operation.Seq < op.Seq && o.Operation.Record != nil && o.Operation.Record.SameIdentity(op.Record)
	}

	last, _ := inv.History.Accreditation()
	known := last.Status == registry.OrgActive // a history fetched for signing has no accreditation
	switch {
	case known && returnsTo(inv.History.Operations()[last.Seq]):
		return OperationEffect{Text: "identity changed back to the accredited one"}
	case !known && slices.ContainsFunc(inv.History.Operations(), returnsTo):
		return OperationEffect{Text: identityReturned, Loss: true}
	}
	return OperationEffect{Text: identityChanged, Loss: true}
}

const (
	identityChanged = "identity changed: the organisation is not active until the new identity is accredited; meanwhile, " +
		"grants to it are paused, and the strands in its vault show no endpoints"
	identityReturned = "identity changed back to an earlier one: if that one is still accredited, the organisation is active at once"
)

func (e *OperationEffects) organisation(before, after *registry.Record, identity OperationEffect, country func(registry.Country) string) {
	member := func(name string, of func(*registry.Record) string) {
		switch was, is := of(before), of(after); {
		case was == is:
		case was == "":
			e.add(false, "%s set to %s", name, is)
		default:
			e.add(false, "%s changed from %s to %s", name, was, cmp.Or(is, "none"))
		}
	}

	member("name", func(r *registry.Record) string { return r.Name })
	member("jurisdiction", func(r *registry.Record) string { return country(r.Jurisdiction) })
	member("roles", func(r *registry.Record) string { return joined(unique(r.Roles)) })
	member("domain", func(r *registry.Record) string { return r.Domain })
	member("LEI", func(r *registry.Record) string { return r.LEI })
	if before.Kind != "" && !before.SameIdentity(after) {
		*e = append(*e, identity)
	}

	member("endpoints", func(r *registry.Record) string {
		var urls []string
		for _, at := range r.Endpoints {
			urls = append(urls, endpointText(at))
		}
		return joined(urls)
	})
	for _, at := range without(before.Endpoints, after.Endpoints) {
		e.add(true, "endpoint %s removed: strands no longer resolve to it", endpointText(at))
	}

	for _, u := range before.Uses {
		if !slices.ContainsFunc(after.Uses, u.Equal) {
			e.add(true, "data use removed: %s for %s", terms(u.Class), terms(u.Purpose))
		}
	}
	for _, u := range after.Uses {
		if !slices.ContainsFunc(before.Uses, u.Equal) {
			e.add(false, "data use added: %s for %s%s", terms(u.Class), terms(u.Purpose), boundsOf(u))
		}
	}
}

func boundsOf(u registry.Purpose) string {
	if u.Max == nil {
		return ""
	}
	text, _ := json.Marshal(u.Max) // cannot fail, since the value was parsed from JSON
	return ", with the bounds " + string(text)
}
