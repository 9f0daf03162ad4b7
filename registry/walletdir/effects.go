package walletdir

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/jws"
)

// OperationEffect describes one change that an operation makes.
type OperationEffect struct {
	Text string
	Loss bool // the change removes something
}

// OperationEffects lists all changes that an operation makes.
type OperationEffects []OperationEffect

func (e *OperationEffects) add(loss bool, format string, args ...any) {
	*e = append(*e, OperationEffect{fmt.Sprintf(format, args...), loss})
}

// HasRemoval reports whether any effect removes something.
func (e OperationEffects) HasRemoval() bool {
	return slices.ContainsFunc(e, func(e OperationEffect) bool { return e.Loss })
}

// HasUnknownStrand reports whether an effect concerns an unknown strand, which StrandInventory.FetchPrivateStrands might identify.
func (e OperationEffects) HasUnknownStrand() bool {
	return slices.ContainsFunc(e, func(e OperationEffect) bool { return e.Text == unnamedChange || e.Text == unnamedLoss })
}

const (
	unnamedChange = "a private strand added, changed or removed, whose name this device does not know"
	unnamedLoss   = "digests removed that this device cannot tell from private strands"
)

// Descriptions returns the description of each effect, or "nothing changed".
func (e OperationEffects) Descriptions() (texts []string) {
	for _, effect := range e {
		texts = append(texts, effect.Text)
	}
	if texts == nil {
		return []string{"nothing changed"}
	}
	return texts
}

// EffectsOf returns the effects of the operation with this sequence number.
func (inv *StrandInventory) EffectsOf(operationSeq uint64) OperationEffects {
	before := new(registry.Record)
	for earlier := operationSeq; earlier > 0; earlier-- {
		if record := inv.History.Operation(earlier - 1).Operation.Record; record != nil {
			before = record
			break
		}
	}
	return inv.effects(before, inv.History.Operation(operationSeq).Operation.Content, false)
}

// EffectsOfUndoneOperation is like EffectsOf, for an operation that is being undone. It does not warn about the consequences of
// an identity change, because the undo ends those consequences.
func (inv *StrandInventory) EffectsOfUndoneOperation(operationSeq uint64) OperationEffects {
	e := inv.EffectsOf(operationSeq)
	for i := range e {
		if e[i].Text == identityChanged {
			e[i].Text = "identity changed"
		}
	}
	return e
}

// DescribeEffectsForNonOwner describes an operation's effects for a reader who does not own the record. It names no strand, and
// writes countries in upper case, as web pages do.
func DescribeEffectsForNonOwner(history *registry.Replay, operationSeq uint64) []string {
	e := (&StrandInventory{History: history, upperCase: true}).EffectsOf(operationSeq)
	for i := range e {
		switch e[i].Text {
		case unnamedChange:
			e[i].Text = "strands changed"
		case identityChanged, identityReturned: // the history does not say which identity was accredited at that time
			e[i].Text = "identity changed: only the accredited identity is active"
		}
	}
	return e.Descriptions()
}

// PreviewEffects returns the effects that a planned operation would have if it disclosed the given strands. For an
// organisation, planned.Iat must be set, because that time distinguishes a stolen key from a retired one.
func (inv *StrandInventory) PreviewEffects(planned registry.Content, strands ...registry.Disclosure) OperationEffects {
	inv.add(strands)
	return inv.effects(inv.History.InForce(), planned, inv.RegistryHasAllKnownStrands())
}

// The method effects describes how op changes the record "before". If the parameter "complete" is true, the inventory knows all
// of that record's strands, so any other digest is a decoy.
func (inv *StrandInventory) effects(before *registry.Record, op registry.Content, complete bool) (e OperationEffects) {
	l := inv.History.Lineage()
	switch op.Act {
	case registry.Create:
		e.add(false, "%s created", l.Kind)
	case registry.Deactivate:
		e.add(true, "%s deactivated: it no longer resolves to any endpoint, and its keys and grants are no longer valid", l.Kind)
		for _, d := range inv.among(before.Strands) {
			e.add(true, "strand %s at %s deactivated too", d.Strand.ID, inv.ProviderName(d.Strand))
		}
	case registry.Erase:
		e.add(true, "%s permanently erased, including its history and strands", l.Kind)
	case registry.Transfer:
		e.add(true, "move to country %s started: the passport cannot be changed until it arrives there", inv.country(op.To))
	case registry.Recover:
		all := inv.History.Operations()
		at := slices.IndexFunc(all, func(o registry.Accepted) bool { return o.Operation.Name == op.Undo })
		e.add(true, "operation %d undone, along with all later operations", at)
	}

	if op.Record == nil {
		return e
	}
	e.rotation(before.Rotation, op.Record.Rotation)
	e.listed(before, op.Record, inv.thefts(op))
	if l.Kind == registry.Organisation {
		e.organisation(before, op.Record, inv.identityEffect(op), inv.country)
		return e
	}
	return append(e, inv.strandEffects(before.Strands, op, complete)...)
}

func (inv *StrandInventory) country(c registry.Country) string {
	if inv.upperCase {
		return strings.ToUpper(string(c))
	}
	return string(c)
}

// The function "without" returns the elements of the first slice that the second slice lacks.
func without[T comparable](a, b []T) []T {
	return slices.DeleteFunc(slices.Clone(a), func(v T) bool { return slices.Contains(b, v) })
}

func (e *OperationEffects) rotation(before, after []jws.Multikey) {
	gone := without(before, after)
	added := without(after, before)
	for _, key := range gone {
		e.add(true, "rotation key %s removed", key)
	}
	reordered := !slices.Equal(without(before, gone), without(after, added))
	for i, key := range after {
		if slices.Contains(added, key) {
			e.add(false, "rotation key %s added at position %d of %d", key, i+1, len(after))
		} else if reordered {
			e.add(false, "rotation key %s moved from position %d to %d", key, slices.Index(before, key)+1, i+1)
		}
	}
}

// The method listed adds the effects of changes to a record's listed keys. The "stolen" parameter holds the keys that the new
// record declares stolen.
func (e *OperationEffects) listed(previous, next *registry.Record, stolen []jws.Multikey) {
	before := previous.Keys
	after := next.Keys
	find := func(list []registry.Key, k registry.Key) int {
		return slices.IndexFunc(list, func(o registry.Key) bool { return o.Key == k.Key && o.ID == k.ID })
	}

	for _, k := range before {
		if find(after, k) >= 0 {
			continue
		}
		loss := ""
		if k.Has(registry.UseGrant) {
			loss = ": the grants that it signed are no longer valid"
		}
		if previous.Kind == registry.Organisation && k.Retired == nil {
			loss = " while in use, so it counts as stolen: " + voided(previous, 0)
		}
		e.add(k.Retired == nil || loss != "", "key %s (%s) removed%s", k.ID, k.Key, loss)
	}

	for _, k := range after {
		at := find(before, k)
		isStolen := slices.Contains(stolen, k.Key)
		switch {
		case at < 0 && isStolen: // the key is listed again only to declare it stolen
		case at < 0:
			e.add(false, "key %s (%s) added (use: %s)", k.ID, k.Key, joined(k.Use))
		case !slices.Equal(k.Use, before[at].Use):
			e.add(len(without(before[at].Use, k.Use)) > 0, "key %s changed (use: %s)", k.ID, joined(k.Use))
		}

		switch wasRetired := at >= 0 && before[at].Retired != nil; {
		case isStolen && (!wasRetired || *before[at].Retired != *k.Retired):
			e.add(true, "key %s declared stolen: %s", k.ID, voided(next, *k.Retired))
		case k.Retired != nil && !wasRetired:
			e.add(false, "key %s retired: it can no longer sign", k.ID)
		case k.Retired == nil && wasRetired:
			e.add(false, "key %s no longer retired", k.ID)
		}
	}
}

func (inv *StrandInventory) strandEffects(before []registry.Digest, op registry.Content, complete bool) (e OperationEffects) {
	left := without(before, op.Record.Strands)
	came := without(op.Record.Strands, before)
	removed := inv.among(left)
	added := inv.among(came)
	named := func(list []registry.Disclosure, id string) int {
		return slices.IndexFunc(list, func(d registry.Disclosure) bool { return d.Strand.ID == id })
	}

	for _, d := range removed {
		if named(added, d.Strand.ID) < 0 {
			e.add(true, "strand %s at %s removed", d.Strand.ID, inv.ProviderName(d.Strand))
		}
	}
	for _, d := range added {
		s := d.Strand
		switch at := named(removed, s.ID); {
		case at < 0:
			e.add(false, "strand %s added at %s (%s)", s.ID, inv.ProviderName(s), describe(s))
		case removed[at].Strand.Provider != s.Provider:
			e.add(true, "strand %s moved from %s to %s (%s)", s.ID, inv.ProviderName(removed[at].Strand), inv.ProviderName(s), describe(s))
		default:
			e.add(removed[at].Strand.Path != s.Path, "strand %s at %s changed to (%s)", s.ID, inv.ProviderName(s), describe(s))
		}
	}

	// Adding or removing a known strand replaces one digest, and may also add decoys. Any further change to the digests must come
	// from unknown strands.
	explained := len(removed) + len(added)
	mayLose := len(left) > len(removed) && !complete
	switch {
	case op.Act == registry.Create, len(left)+len(came) == 0:
	case explained == 0 || min(len(left), len(came)) > explained:
		e.add(mayLose, unnamedChange)
	case mayLose && len(left) > len(came):
		e.add(true, unnamedLoss)
	}
	return e
}

func describe(s registry.Strand) string {
	parts := []string{string(s.Visibility)}
	if len(s.Class) > 0 {
		parts = append(parts, terms(s.Class))
	}
	if len(s.Tags) > 0 {
		parts = append(parts, "tags "+joined(s.Tags))
	}
	return strings.Join(parts, "; ")
}

// The function terms formats vocabulary terms as a list of their short names.
func terms(list []string) string {
	return strings.NewReplacer(dpv.PersonalDataPrefix, "", dpv.PurposePrefix, "").Replace(joined(list))
}

func joined[T ~string](list []T) string {
	texts := make([]string, len(list))
	for i, v := range list {
		texts[i] = string(v)
	}
	return strings.Join(texts, ", ")
}

func unique[T ~string](list []T) []T { return slices.Compact(slices.Sorted(slices.Values(list))) }

// ErrPromptDeclined means that the user declined a prompt.
var ErrPromptDeclined = errors.New("you said no, so nothing was done")
