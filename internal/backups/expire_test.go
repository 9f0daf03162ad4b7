package backups

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Node n1 has a backup dated 3 January, and makes another. Node n2 has files from before and after 3 January.
func TestFilesOfRemovedNodeExpire(t *testing.T) {
	mayExpire := map[string]bool{
		"registry-xa-n1-20260103T000000Z-ID-30.backup":               false,
		"registry-xa-n2-20260101T000000Z-ID-10.backup":               true,
		"changes-registry-xa-n2-20260102T000000Z-ID-10-20-1.changes": true,
		"changes-registry-xa-n2-20260104T000000Z-ID-20-40-1.changes": false,
		"registry-xa-n2-20260104T000000Z-ID-40.backup":               false,
		"registry-xa-n2-20260101T000000Z-0123456789ab-10.backup":     false,
	}

	for name, test := range map[string]struct {
		keep    int
		members string
		failure error
		expires bool
	}{
		"removed":               {keep: 2, members: "registry-xa-n1", expires: true},
		"too few own backups":   {keep: 3, members: "registry-xa-n1"},
		"still a member":        {keep: 2, members: "registry-xa-n1 registry-xa-n2"},
		"this node was removed": {keep: 2, members: "registry-xa-n3"},
		"members are unknown":   {keep: 2, failure: errors.New("no answer")},
	} {
		dir := t.TempDir()
		pathOf := func(file string) string { return filepath.Join(dir, strings.Replace(file, "ID", ownTimeline.ID, 1)) }
		for file := range mayExpire {
			check(t, os.WriteFile(pathOf(file), nil, 0o600))
		}

		from := sourceWith(BackupMetadata{Series: "registry-xa-n1", Timeline: ownTimeline, Index: 50}, writeRows)
		from.Members = func() ([]string, error) { return strings.Fields(test.members), test.failure }
		check(t, save(Output{Dir: dir, Keep: test.keep}, from))

		for file, old := range mayExpire {
			if gone := !exists(pathOf(file)); gone != (old && test.expires) {
				t.Errorf("%s: %s is gone: %t: expected the opposite", name, file, gone)
			}
		}
	}
}

func TestRetentionKeepsBackupFromBeforeNodeRollback(t *testing.T) {
	dir := t.TempDir()
	further := filepath.Join(dir, "registry-xa-n1-20260103T000000Z-"+ownTimeline.ID+"-30.backup")
	check(t, os.WriteFile(further, nil, 0o600))

	from := sourceWith(BackupMetadata{Series: "registry-xa-n1", Timeline: ownTimeline, Index: 17}, writeRows)
	var messages strings.Builder
	check(t, save(Output{Env: envWith(fifthOfJanuary, &messages), Dir: dir, Keep: 1}, from))
	if advice := "it has lost writes: stop it, and run dcann restore"; !strings.Contains(messages.String(), advice) {
		t.Errorf("the backup says %q, want the advice %q", &messages, advice)
	}

	in := Input{Env: quiet}
	defer in.Close()
	catalog, err := in.ListBackups(t.Context(), dir)
	check(t, err)
	plan, err := catalog.PlanRestore(RestoreTarget{})
	check(t, err)
	if plan.Backups[0].Path() != further || !strings.Contains(fmt.Sprint(plan.Warnings), "rolled back") {
		t.Errorf("a restore takes %s, and warns %q: expected %s, and a warning", plan.Backups[0].Name, plan.Warnings, further)
	}
}

// The backup fails, so any missing file was removed by the retention step that precedes it. Two backups stay despite --keep 1.
func TestLoweredRetentionIsAppliedBeforeBackup(t *testing.T) {
	dir := t.TempDir()
	pathOf := func(file string) string { return filepath.Join(dir, strings.Replace(file, "ID", ownTimeline.ID, 1)) }
	expires := map[string]bool{
		"registry-xa-n1-20260101T000000Z-ID-10.backup":               true,
		"changes-registry-xa-n1-20260101T120000Z-ID-10-15-1.changes": true,
		"registry-xa-n1-20260102T000000Z-ID-20.backup":               false,
		"changes-registry-xa-n1-20260102T120000Z-ID-15-25-1.changes": false,
		"registry-xa-n1-20260102T180000Z-ID-30.backup":               false,
		"registry-xa-n1-20260103T000000Z-ID-90.backup":               false, // holds writes that the node has lost
	}
	for file := range expires {
		check(t, os.WriteFile(pathOf(file), nil, 0o600))
	}

	failure := errors.New("the node has stopped")
	from := sourceWith(BackupMetadata{Series: "registry-xa-n1", Timeline: ownTimeline, Index: 50}, func(io.Writer) error { return failure })
	from.Members = func() ([]string, error) { return []string{"registry-xa-n1"}, nil }
	if err := save(Output{Dir: dir, Keep: 1}, from); !errors.Is(err, failure) {
		t.Fatalf("got %v: expected the source's failure", err)
	}

	for file, want := range expires {
		if gone := !exists(pathOf(file)); gone != want {
			t.Errorf("%s is gone: %t: expected the opposite", file, gone)
		}
	}
}

func TestDiskFullErrorMentionsUnfinishedBackups(t *testing.T) {
	out := Output{Dir: t.TempDir(), MinFree: 1 << 62}
	if text := fmt.Sprint(save(out, sourceOf([]byte("rows"), Good, nil))); strings.Contains(text, PartialFileInfix) {
		t.Errorf("an empty directory: got %q, want no mention of unfinished files", text)
	}

	check(t, os.WriteFile(filepath.Join(out.Dir, "registry"+PartialFileInfix+"1"), nil, 0o600))
	if text := fmt.Sprint(save(out, sourceOf([]byte("rows"), Good, nil))); !strings.Contains(text, PartialFileInfix) {
		t.Errorf("after a killed backup: got %q, want the pattern of the unfinished files", text)
	}
}

func TestDiskFullErrorExplainsMinimumOfTwoBackups(t *testing.T) {
	for keep, want := range map[int]bool{0: false, 1: true, 2: false} {
		err := save(Output{Dir: t.TempDir(), Keep: keep, MinFree: 1 << 62}, sourceOf([]byte("rows"), Good, nil))
		text := fmt.Sprint(err)
		if !strings.Contains(text, "is too full") || strings.Contains(text, "two newest backups always stay") != want {
			t.Errorf("--keep %d: got %v, want a full disk, and the rule of two backups: %t", keep, err, want)
		}
	}
}
