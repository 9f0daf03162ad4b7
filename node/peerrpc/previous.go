package peerrpc

// This file serves a rolling upgrade from 0.20.0, whose nodes have only words for what is now a field of Problem. It is the only
// place that reads the words of a node. Delete it when no upgrade from 0.20.0 is supported.

import (
	"cmp"
	"strings"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
)

// ShuttingDown is the sentence by which a node of 0.20.0 announces its planned stop, and recognises that of another node.
const ShuttingDown = "the node is shutting down: ask another"

// NoWitnessWarning returns the warning by which a node says that its registry has no witnesses. named is the warning that the
// node has named as such. A node of 0.20.0 names none.
func NoWitnessWarning(named string) string { return cmp.Or(named, "no witness is configured") }

// previousCauses are the words of 0.20.0 in an error of kind Unavailable. The first match decides.
var previousCauses = []struct {
	words string
	cause cause.Cause
}{
	{"outcome unknown", cause.OutcomeUnknown},
	{ShuttingDown, cause.Stopping},
	{"the registry's disk is nearly full", cause.DiskFull},
	{"too many writes are waiting", cause.Overloaded},
}

// fromPrevious fills the fields that a node of 0.20.0 does not send.
func fromPrevious(p Problem) *Problem {
	if public, private, found := strings.Cut(p.Detail, "; details: "); found {
		p.Detail = public
		p.Private = append([]string{private}, p.Private...)
	}

	switch {
	case p.Cause != "":
	case p.Kind == registry.Quota && p.Head != "":
		p.Cause = string(cause.StrandLimit)
	case p.Kind == registry.Quota:
		p.Cause = string(cause.RecordLimit)
	case p.Kind == registry.Unavailable:
		p.Planned = p.Planned || strings.Contains(p.Detail, ShuttingDown)
		for _, known := range previousCauses {
			if strings.Contains(p.Detail, known.words) {
				p.Cause = string(known.cause)
				break
			}
		}
	}
	return &p
}
