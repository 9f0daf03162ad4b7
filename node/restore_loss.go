package node

// This file determines how many log entries were lost in a restore or a recovery. "dcann cluster status" shows the result. The
// registry cannot know that number itself, so it asks its witnesses. Each witness still serves the last checkpoint that it
// cosigned on the previous timeline.

import (
	"cmp"
	"context"
	"net/http"
	"sync"

	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// restoreLoss queries the witnesses about the previous timeline's log. It returns nil if there is no such log.
func (n *Node) restoreLoss(ctx context.Context, store *state.Store) *wire.RestoreLoss {
	former := store.Log().EarlierTimelineCheckpoints()
	if len(former) == 0 {
		return nil
	}
	last, err := proof.ParseCheckpoint(former[len(former)-1])
	if err != nil {
		return nil // cannot happen, because the store has already parsed the checkpoint
	}

	loss := &wire.RestoreLoss{Log: last.Origin}
	trust, transport := n.witnessesOf(n.Country())
	if trust == nil {
		return loss
	}
	witness, seen := longestCosigned(ctx, trust.Witnesses(last.Origin), transport, last.Origin)
	if seen.Size < last.Size { // no witness responded, or all witnesses had fallen behind the log
		return loss
	}

	loss.Witness = witness
	loss.Lost = new(int64(0))
	if store.Log().CheckRoot(seen.Size, seen.Root) != nil {
		timelines := store.Timelines()
		_, timelineNumber := proof.SplitOrigin(last.Origin) // 0 for the first timeline's log
		shared, _, _ := timelines.SharedHistoryEnd(cmp.Or(timelineNumber, timelines[0].Number))
		*loss.Lost = max(0, seen.Size-max(int64(shared), last.Size))
	}
	return loss
}

// longestCosigned queries the witnesses for the log with the given origin. A checkpoint counts only if the witness that serves it
// has cosigned it. The function returns the largest such checkpoint, and the name of its witness. If there is none, the returned
// checkpoint has size 0.
func longestCosigned(ctx context.Context, witnesses []proof.Witness, transport http.RoundTripper,
	origin string) (name string, longest proof.Checkpoint) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	notes := make([]string, len(witnesses))
	var asking sync.WaitGroup
	for i, w := range witnesses {
		asking.Go(func() { notes[i], _ = client.Witness{URL: w.URL, Transport: transport}.Latest(ctx, origin) })
	}
	asking.Wait()

	for i, w := range witnesses {
		c, err := proof.ParseCheckpoint(notes[i])
		_, _, cosigned := w.Cosignature(notes[i])
		if err == nil && cosigned && c.Origin == origin && c.Size > longest.Size {
			name = w.Name
			longest = c
		}
	}
	return name, longest
}
