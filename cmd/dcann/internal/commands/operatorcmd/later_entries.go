package operatorcmd

import (
	"context"

	"github.com/dcann/dcann/node/archive"
)

// warnOfLaterEntries warns if the node's Raft log extends beyond its stale backup. A backup contains only the state, which can
// lag behind the Raft log. After a crash, a node applies the rest of its log only once it hears from a leader.
func (o *admin) warnOfLaterEntries(ctx context.Context, h archive.Header) {
	const advice = "If the majority is lost, keep this node's data, and use dcann cluster recover on it in place of a restore"

	if h.AsOf == nil { // the node has confirmed that its state is up to date
		return
	}

	overview, err := o.overview(ctx)
	if err != nil {
		o.app.Say("WARNING: cannot tell whether the Raft log of node %s has entries that the backup lacks: %v. %s",
			h.Node, err, advice)
		return
	}

	for _, n := range overview.Nodes {
		if n.Name == h.Node && n.Last > h.Index {
			o.app.Say("WARNING: the backup ends at index %d, but the Raft log of node %s reaches index %d, "+
				"and may have acknowledged writes that the backup lacks. %s", h.Index, h.Node, n.Last, advice)
		}
	}
}
