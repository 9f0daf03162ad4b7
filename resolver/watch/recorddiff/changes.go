// Package recorddiff computes how an identifier's lookup result differs from the previous one, and stores the last results in a
// file. An outage is not reported as a change, because it says nothing about the record.
//
// Start reading at Compare. store.go implements the file.
package recorddiff

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Change is one difference between two lookup results.
type Change struct {
	What string `json:"what"`          // such as status, strand or key
	Name string `json:"name,omitzero"` // the ID of the strand or key
	Was  string `json:"was,omitzero"`  // empty if the item was added
	Now  string `json:"now,omitzero"`  // empty if the item was removed
}

func (c Change) String() string {
	what := strings.TrimSpace(c.What + " " + c.Name)
	switch {
	case c.Was == "":
		return fmt.Sprintf("%s is new: %s", what, c.Now)
	case c.Now == "":
		return fmt.Sprintf("%s is gone: it was %s", what, c.Was)
	}
	return fmt.Sprintf("%s: %s -> %s", what, c.Was, c.Now)
}

// Facts is a lookup result flattened into comparable strings, without volatile parts such as the proof's time. Each map key is
// Change.What, followed by a space and Change.Name if there is one.
type Facts map[string]string

// Status returns the record's status, or the reason why there is no record.
func (f Facts) Status() string { return f["status"] }

// unknown is the value of a fact that cannot be determined during an outage.
const unknown = "?"

// FactsOfLookupError returns the facts that a lookup error implies, or nil if the error says nothing about the record.
func FactsOfLookupError(refusal *registry.Error) Facts {
	switch refusal.Kind {
	case registry.NotFound, registry.Gone:
		return Facts{"status": string(refusal.Kind)}
	case registry.InTransit:
		return Facts{"status": string(registry.Moved), "moving-to": string(refusal.Country)}.present()
	case registry.Suspended:
		return Facts{"status": string(registry.CountrySuspended)}
	case registry.Misdirected:
		return Facts{"status": untrusted}
	}
	return nil
}

// untrusted is the status of a record in a country for which the client trusts no registry.
const untrusted = "country-untrusted"

// FactsOfRecord returns the facts of a record, or nil if it is a stale result served during an outage.
func FactsOfRecord(r *wire.Record) Facts {
	f := Facts{"status": string(r.Status), "moving-to": string(r.To)}
	if r.Proof != nil && r.Proof.Stale {
		return nil
	}
	if r.Status != registry.Active {
		return f.present()
	}

	if r.Proof != nil {
		country, _ := proof.SplitOrigin(r.Proof.Origin)
		f["country"] = string(country)
	}
	f["operation"] = fmt.Sprintf("%d (%s)", r.Seq, r.Head)
	if o := r.Organisation; o != nil {
		f["standing"] = string(o.Status)
		f["epoch"] = fmt.Sprint(o.Epoch)
		f["accredited-uses"] = usesText(r.AccreditedUses)
	}
	f.addContent(r.Record)

	for _, s := range r.Strands {
		f["strand "+s.ID] = strings.Join(s.Endpoint, " ")
		if s.Withheld == registry.CountryUnreachable {
			f["strand "+s.ID] = unknown
		} else if s.Withheld != "" {
			f["strand "+s.ID] = "withheld (" + string(s.Withheld) + ")"
		}
		f["strand-provider "+s.ID] = string(s.Provider)
		f["strand-path "+s.ID] = s.Path
		f["strand-classes "+s.ID] = strings.Join(s.Class, " ")
		f["strand-tags "+s.ID] = strings.Join(s.Tags, " ")
	}
	return f.present()
}

// addContent adds the facts of a signed record.
func (f Facts) addContent(signed []byte) {
	var c struct {
		Rotation     []string            `json:"rotation"`
		Keys         []registry.Key      `json:"keys"`
		Name         string              `json:"name"`
		LEI          string              `json:"lei"`
		Jurisdiction string              `json:"jurisdiction"`
		Domain       string              `json:"domain"`
		Roles        []string            `json:"roles"`
		Endpoints    []registry.Endpoint `json:"endpoints"`
	}
	// Ignore decoding errors. A change in a part that cannot be decoded is still reported as a new operation.
	_ = wire.Decode(signed, &c)

	f["rotation-keys"] = strings.Join(c.Rotation, " ")
	f["roles"] = strings.Join(c.Roles, " ")
	f["name"] = c.Name
	f["lei"] = c.LEI
	f["jurisdiction"] = c.Jurisdiction
	f["domain"] = c.Domain
	for _, e := range c.Endpoints {
		f["endpoints"] = strings.TrimSpace(f["endpoints"] + " " + e.URL)
	}

	for _, k := range c.Keys {
		f["key "+k.ID] = fmt.Sprintf("%s %s", k.Key, k.Use)
		if k.Retired != nil {
			f["key "+k.ID] += " retired"
		}
	}
}

func usesText(uses []registry.Purpose) string {
	if len(uses) == 0 {
		return ""
	}
	text, _ := wire.Encode(uses) // cannot fail: the uses were decoded from JSON
	return string(text)
}

func (f Facts) present() Facts {
	maps.DeleteFunc(f, func(_, value string) bool { return value == "" })
	return f
}

// Compare returns the changes between two lookup results. It also returns the facts to store for the next comparison. For an
// identifier's first result, the previous facts are nil, and there are no changes.
//
// If the record is not active, only the change of status is reported. Unless the record is erased, its other facts are kept. A
// record that becomes active again is therefore compared with its earlier content.
func Compare(previous, current Facts) (changes []Change, toStore Facts) {
	toStore = maps.Clone(current)
	if previous == nil {
		return nil, toStore
	}

	status := current.Status()
	erased := status == string(registry.Erased) || status == string(registry.Gone)
	mayReturn := status != string(registry.Active) && !erased

	names := slices.AppendSeq(slices.Collect(maps.Keys(previous)), maps.Keys(current))
	slices.Sort(names)
	for _, fact := range slices.Compact(names) {
		before := previous[fact]
		after := current[fact]
		hiddenByOutage := after == unknown && before != ""
		awayForNow := after == "" && mayReturn && fact != "moving-to"
		goneWithRecord := after == "" && status != string(registry.Active)
		switch {
		case hiddenByOutage, awayForNow:
			toStore[fact] = before
		case after == unknown: // a new strand during an outage: report it once its endpoint is known
			delete(toStore, fact)
		case before == after, before == unknown, goneWithRecord: // nothing to report
		default:
			what, name, _ := strings.Cut(fact, " ")
			changes = append(changes, Change{what, name, before, after})
		}
	}

	if len(changes) > 1 { // drop the "operation" change, because the other changes say what the operation did
		changes = slices.DeleteFunc(changes, func(c Change) bool { return c.What == "operation" })
	}
	return changes, toStore
}
