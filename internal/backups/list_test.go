package backups

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Today is 5 January 2026, and a backup dated later does not count. A file's name contains the country, the node, the time and
// the timeline ID. That ID changes when a database is restored or recreated.
func TestNewestGoodBackupIsSelected(t *testing.T) {
	const base = "registry-xa-n2-20260102T000000Z-aaaaaaaaaaaa-5.backup" // each case has this file and one other
	tests := []struct {
		name        string
		other       string
		wantOther   bool
		wantWarning string
		wantError   string
	}{
		{name: "later, of another node", other: "registry-xa-n1-20260103T000000Z-aaaaaaaaaaaa-9.backup.age", wantOther: true},
		{name: "extra", other: "registry-xa-n2-20260103T000000Z-aaaaaaaaaaaa-9.extra.backup", wantOther: true},
		{name: "stale", other: "registry-xa-n2-20260103T000000Z-aaaaaaaaaaaa.stale.backup"},
		{name: "later, but behind", other: "registry-xa-n1-20260103T000000Z-aaaaaaaaaaaa-4.backup"},
		{name: "in the future", other: "registry-xa-n2-20300101T000000Z-aaaaaaaaaaaa-9.backup"},
		{name: "new timeline", other: "registry-xa-n2-20260103T000000Z-bbbbbbbbbbbb-3.backup", wantOther: true, wantWarning: base},
		{name: "other country", other: "registry-xb-n2-20260103T000000Z-bbbbbbbbbbbb-3.backup", wantError: "backups of both"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			check(t, os.WriteFile(filepath.Join(dir, base), nil, 0o600))
			check(t, os.WriteFile(filepath.Join(dir, test.other), nil, 0o600))
			want := base
			if test.wantOther {
				want = test.other
			}

			var warnings strings.Builder
			env := envWith(fifthOfJanuary, &warnings)
			in := Input{Env: env}
			defer in.Close()
			catalog, err := in.ListBackups(t.Context(), dir)
			check(t, err)
			got, err := catalog.NewestBackupPath(env, "")

			unexpected := test.wantWarning == "" && warnings.Len() > 0
			if unexpected || !strings.Contains(warnings.String(), test.wantWarning) {
				t.Errorf("got the warning %q, want %q", &warnings, test.wantWarning)
			}

			if test.wantError != "" {
				if err == nil || !strings.Contains(err.Error(), test.wantError) {
					t.Errorf("got %q, %v, want an error with %q", got, err, test.wantError)
				}
				return
			}
			if err != nil || filepath.Base(got) != want {
				t.Errorf("got %q, %v, want %s", got, err, want)
			}
		})
	}
}

func TestTimelineDescriptionSaysIfAllFilesAreDeleted(t *testing.T) {
	deleted := Backup{File: File{version: "1"}}
	for want, all := range map[bool][]Backup{true: {deleted}, false: {deleted, {}}} {
		text := Catalog{Backups: all}.Timelines()[0].String()
		if strings.Contains(text, "all deleted") != want {
			t.Errorf("the timeline is %s: expected that it is called deleted: %t", text, want)
		}
	}
}
