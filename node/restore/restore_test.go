package restore

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node/state"
)

// A restore works around overlapping and bad files. See history.write for the file notation.
func TestRestoreToleratesOverlappingAndDamagedFiles(t *testing.T) {
	h := newHistory(t)
	for _, test := range []struct {
		files, further string // "files" go into the destination, and "further" into a second directory
		until          time.Time
		index          uint64
		says           string
	}{
		{files: "0-3 3-4 0-4 4-6", index: 6, says: "change files: 1"},
		{files: "0-3 3-5 4-6", index: 6, says: "change files: 2"},
		{files: "0-3 3-4 4-5:truncated", further: "3-6", index: 6},
		{files: "0-3 3-4 0-4:truncated 4-6", index: 6, says: "trying another backup"},
		{files: "0-3 3-4 0-4:lost-key 4-6", index: 6, says: "trying another backup"},
		{files: "0-4 4-6 4-6:lost-key", index: 6, says: "Other files had its changes"},
		{files: "0-4 4-6 4-6:wrong-hash:encrypted", index: 6, says: "beginning anew with other"},
		{files: "0-3:encrypted 3-4 0-4 4-6", index: 6, says: "-3.backup.age"},
		{files: "0-3:encrypted 3-4:truncated 0-4 4-6", index: 6, says: "trying a later backup"},
		{files: "0-3 3-6", until: timeOf(4), index: 4, says: "--until lies within a file"},
		{files: "0-3 3-6 0-6", until: timeOf(5), index: 5, says: "takes an older one"},
		{files: "0-3 3-4", until: timeOf(6), index: 4, says: "end before --until"},
	} {
		t.Run(test.files, func(t *testing.T) {
			f := h.newRestore(t, test.files)
			f.Changes = []string{h.newRestore(t, test.further).Destination}
			f.Until = test.until

			h.expectState(t, f, test.index)
			if !strings.Contains(f.said, test.says) {
				t.Errorf("got the messages %q, want %q", f.said, test.says)
			}
		})
	}
}

// A restore never loses writes silently. It advises --until only if the later writes are really gone.
func TestRestoreRejectsBrokenChainOfChangeFiles(t *testing.T) {
	h := newHistory(t)
	for _, test := range []struct {
		files, cause string // the files are added to a good chain that ends at index 4
		advisesLoss  bool
	}{
		{"5-6", "have a gap", true},
		{"4-5:truncated", "damaged", true},
		{"4-5:foreign 5-6", "it is of another registry", true},
		{"4-5:renamed", "it was renamed", true},
		{"4-5:wrong-hash 5-6", "does not continue this backup", true},
		{"4-5:disguised", "not encrypted, although", true},
		{"4-5:lost-key", "nothing is lost", false},
		{"0-6:truncated", "No other backup", false},
	} {
		t.Run(test.files, func(t *testing.T) {
			f := h.newRestore(t, "0-3 3-4 "+test.files)
			_, err := f.Run(t.Context())
			cause, until, advised := strings.Cut(fmt.Sprint(err), "add --until ")
			if !strings.Contains(cause, test.cause) || advised != test.advisesLoss {
				t.Fatalf("got %v, want %q, and the advice --until: %t", err, test.cause, test.advisesLoss)
			}

			if advised {
				f.Until, err = time.Parse(time.RFC3339, until)
				check(t, err)
				h.expectState(t, f, 4)
				f.nameBackup()
				h.expectState(t, f, 4)
			}
		})
	}
}

func TestRestoreAppliesChangeFilesBesideNamedBackup(t *testing.T) {
	h := newHistory(t)
	for _, test := range []struct {
		files     string
		noChanges bool
		index     uint64 // 0 if the restore must fail
	}{
		{"0-3 3-4 4-6", false, 6},
		{"0-3 3-4 4-6", true, 3},
		{"0-3 4-6", false, 0},
		{"0-3 3-4:lost-key", false, 0},
		{"0-3 3-4:lost-key", true, 3},
		{"0-3:disguised", false, 3},
	} {
		f := h.newRestore(t, test.files)
		f.nameBackup()
		f.Changes = nil
		f.NoChanges = test.noChanges
		if test.index == 0 {
			expectRefusal(t, f, "add --no-changes")
		} else {
			h.expectState(t, f, test.index)
		}
	}
}

func TestChangeFileDirectoryCanBeOverridden(t *testing.T) {
	h := newHistory(t)
	f := h.newRestore(t, "0-3 3-6")
	f.nameBackup()
	f.Changes = []string{h.newRestore(t, "3-4").Destination}
	h.expectState(t, f, 4)
}

func TestRestorePlanFailsOnUndecryptableChangeFile(t *testing.T) {
	h := newHistory(t)
	for _, test := range []struct {
		files string
		until time.Time
		fails bool
	}{
		{files: "0-3 3-4:encrypted 4-6:lost-key", fails: true},
		{files: "0-3 3-4:disguised", fails: true},
		{files: "0-3 3-6:lost-key 3-4:encrypted 4-6:encrypted"},
		{files: "0-3 3-6:lost-key 3-4:encrypted", fails: true},
		{files: "0-3 3-4:encrypted 4-6:lost-key", until: timeOf(4)},
	} {
		f := h.newRestore(t, test.files)
		f.Until = test.until
		planErr := f.PrintPlan(t.Context())
		if _, err := f.Run(t.Context()); (planErr != nil) != test.fails || (err != nil) != test.fails {
			t.Errorf("%+v: the plan says %v, and the restore %v", test, planErr, err)
		}
	}
}

func TestRestoreWithKeyWarnsOncePerUnencryptedFile(t *testing.T) {
	h := newHistory(t)
	for _, named := range []bool{false, true} {
		f := h.newRestore(t, "0-3:encrypted 3-4 4-5")
		if named {
			f.nameBackup()
		}

		h.expectState(t, f, 5)
		for i, want := range []int{0, 1, 1} {
			if got := strings.Count(f.said, f.paths[i]+" is not encrypted"); got != want {
				t.Errorf("got %d warnings of %s, want %d: %s", got, f.paths[i], want, f.said)
			}
		}
	}
}

func TestRestoreWarnsOnceAboutSkippedPlaintextFiles(t *testing.T) {
	h := newHistory(t)
	f := h.newRestore(t, "0-1 1-2 2-3 0-3:encrypted 3-4:encrypted")

	h.expectState(t, f, 4)
	if strings.Count(f.said, "WARNING") != 1 || !strings.Contains(f.said, "does not plan to use: 3, such as") {
		t.Errorf("got the messages %q, want one warning of three files", f.said)
	}
}

func TestForkedOrUnrelatedTimelinesAreDetected(t *testing.T) {
	restored := timeOf(10)
	timelines := state.Timelines{{Name: [16]byte{1}}, {Name: [16]byte{2}, Number: uint64(restored.UnixMilli())}}
	lineage := TimelineIDs(timelines)

	for name, test := range map[string]struct {
		timeline backups.Timeline
		want     string
	}{
		"its own":              {backups.Timeline{ID: lineage[1], Last: timeOf(11)}, ""},
		"an earlier release's": {backups.Timeline{Last: timeOf(11)}, ""},
		"its parent has ended": {backups.Timeline{ID: lineage[0], Last: restored}, ""},
		"its parent went on":   {backups.Timeline{ID: lineage[0], Last: timeOf(11)}, "side by side"},
		"unrelated":            {backups.Timeline{ID: "0123456789ab", Last: timeOf(1)}, "does not continue"},
	} {
		got := DescribeTimelineConflict(timelines, []backups.Timeline{test.timeline})
		if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
