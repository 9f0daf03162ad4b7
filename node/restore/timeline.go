package restore

import (
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/node/state"
)

// This file relates the timelines in file names to a state's incarnations, which are its own timeline and its ancestors.

// TimelineOf returns the timeline ID in the names of an incarnation's files. See archive.ChangesHeader.Timeline.
func TimelineOf(timeline string) string {
	name, _ := hex.DecodeString(timeline) // invalid hex gives an ID that matches no registry
	return lastbackup.NewTimeline(string(name)).ID
}

// PresentTimeline returns the ID of a state's own timeline.
func PresentTimeline(timelines state.Timelines) string {
	name := timelines.Present().Name
	return TimelineOf(hex.EncodeToString(name[:]))
}

// Lineage returns the IDs of a state's timelines. Its own is the last.
func Lineage(timelines state.Timelines) (ids []string) {
	for _, i := range timelines {
		ids = append(ids, TimelineOf(hex.EncodeToString(i.Name[:])))
	}
	return ids
}

// Doubt explains why one of the given timelines, rather than the state's own, may be the production timeline. It returns ""
// if the state's timeline is a successor of them all.
func Doubt(incarnations state.Timelines, timelines []backups.Timeline) string {
	if len(incarnations) == 0 { // cluster version 1
		return ""
	}
	lineage := Lineage(incarnations)
	own := PresentTimeline(incarnations)

	for _, t := range slices.Backward(timelines) { // the latest is the likeliest
		i := slices.Index(lineage, t.ID)
		switch {
		case t.ID == "" || t.ID == own:
		case i < 0:
			return fmt.Sprintf("the timeline %s does not continue the timeline %s, as after a drill, a later restore or a second bootstrap",
				own, t.ID)
		case t.Last.After(time.UnixMilli(int64(incarnations[i+1].Epoch))):
			return fmt.Sprintf("%s: %s went on after %s had branched off", backups.SideBySide, t.ID, lineage[i+1])
		}
	}
	return ""
}
