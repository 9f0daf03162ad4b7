package cosigner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dcann/dcann/federation/auditor"
	"github.com/dcann/dcann/registry/proof"
)

// reportLoss reports which entries a restore has lost, once for each log that began with a restore. Call it after a successful
// audit.
func (a *AuditRunner) reportLoss(ctx context.Context) {
	origin := a.auditor.Progress().Origin
	_, timeline := proof.SplitOrigin(origin)
	if timeline == 0 || origin == a.compared {
		return
	}

	loss, err := a.auditor.FindLostEntries(ctx, origin)
	if ctx.Err() != nil {
		return
	}
	a.compared = origin
	a.loss = loss

	if err != nil {
		a.env.Say("WARNING: %s: it is unknown what a restore has lost: %v", origin, err)
		return
	}
	a.env.Say("%s", describeLoss(origin, loss))
}

func describeLoss(origin string, loss auditor.LostEntries) string {
	if loss.Former == "" {
		return origin + ": it is unknown whether a restore has lost entries: this auditor has no earlier log of the country"
	}

	former := fmt.Sprintf("%s, which was audited up to %s", loss.Former, loss.Until)
	if len(loss.Entries) == 0 {
		return origin + " lacks no entry of " + former
	}

	var counts []string
	for _, t := range slices.Sorted(maps.Keys(loss.Entries)) {
		counts = append(counts, fmt.Sprintf("%d %s", loss.Entries[t], t))
	}
	return fmt.Sprintf("WARNING: %s lacks entries of %s: %s. Tell the registry's operator, and the board of its root zone",
		origin, former, strings.Join(counts, ", "))
}
