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

// This file relates the timeline IDs in file names to a state's own timeline and its ancestors.

// TimelineIDFromHex converts a timeline's hex name (archive.ChangeFileHeader.Timeline) to the ID that appears in its file names.
func TimelineIDFromHex(timelineHex string) string {
	name, _ := hex.DecodeString(timelineHex) // invalid hex gives an ID that matches no registry
	return lastbackup.NewTimeline(string(name)).ID
}

// CurrentTimelineID returns the ID of a state's current timeline.
func CurrentTimelineID(timelines state.Timelines) string {
	name := timelines.Current().Name
	return TimelineIDFromHex(hex.EncodeToString(name[:]))
}

// TimelineIDs returns the IDs of a state's timelines, oldest first. The last is the current timeline.
func TimelineIDs(timelines state.Timelines) (ids []string) {
	for _, t := range timelines {
		ids = append(ids, TimelineIDFromHex(hex.EncodeToString(t.Name[:])))
	}
	return ids
}

// DescribeTimelineConflict returns "" if the state's timeline descends from all the stored timelines. Otherwise it returns a
// message that explains why one of the stored timelines may be the one in production.
func DescribeTimelineConflict(timelines state.Timelines, stored []backups.Timeline) string {
	if len(timelines) == 0 { // cluster version 1 has no timelines
		return ""
	}
	lineage := TimelineIDs(timelines)
	own := CurrentTimelineID(timelines)

	for _, t := range slices.Backward(stored) { // check the newest first, because it is the most likely to conflict
		i := slices.Index(lineage, t.ID)
		switch {
		case t.ID == "" || t.ID == own:
		case i < 0:
			return fmt.Sprintf("the timeline %s does not continue the timeline %s, "+
				"as after a test restore, a later restore or a second bootstrap",
				own, t.ID)
		case t.Last.After(time.UnixMilli(int64(timelines[i+1].Number))):
			return fmt.Sprintf("%s: %s went on after %s had branched off", backups.ReasonOverlappingTimelines, t.ID, lineage[i+1])
		}
	}
	return ""
}
