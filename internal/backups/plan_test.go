package backups

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// catalogOf builds a catalog from space-separated words. The word "a3" stands for a backup of timeline aaaaaaaaaaaa on 3 January.
// A suffix such as ".empty" sets the backup's health, and the suffix "+" makes the word stand for a change file.
func catalogOf(words string) Catalog {
	var files []File
	for word := range strings.FieldsSeq(words) {
		name := fmt.Sprintf("gate-x-2026010%cT000000Z-%s", word[1], strings.Repeat(word[:1], 12))
		if word[2:] == "+" {
			name = "changes-" + name + "-1-2-1.changes"
		} else {
			name += word[2:] + ".backup"
		}
		files = append(files, File{Name: name, store: new(directory)})
	}
	return Catalog{Backups: parseBackups(files), Changes: parseChanges(files)}
}

func TestPlanRestoreSelectsTimelineAndBackup(t *testing.T) {
	january := func(day int) time.Time { return time.Date(2026, 1, day, 12, 0, 0, 0, time.UTC) }

	for name, test := range map[string]struct {
		files           string
		target          RestoreTarget
		want, wantError string
	}{
		"one timeline":              {files: "a1 a2 a3+", want: "a2"},
		"after a restore":           {files: "a1 a2+ b3", want: "b3"},
		"a drill in between":        {files: "a1 b2 a3+", wantError: "side by side"},
		"a drill that goes on":      {files: "a1 b2 a3+ b4", wantError: "side by side"},
		"named beside a drill":      {files: "a1 b2 a3+", target: RestoreTarget{Timeline: "aaaaaaaaaaaa"}, want: "a1"},
		"until before a drill":      {files: "a1 b2 a3+", target: RestoreTarget{Until: january(1)}, want: "a1"},
		"until after abandonment":   {files: "a1 b5", target: RestoreTarget{Until: january(3)}, wantError: "--timeline"},
		"until before all":          {files: "a2", target: RestoreTarget{Until: january(1)}, wantError: "from before --until"},
		"a server that ran empty":   {files: "a1 b2.empty", want: "a1"},
		"only empty":                {files: "b2.empty", want: "b2.empty"},
		"dated in the future":       {files: "a1 a9", want: "a1"},
		"the latest has no backup":  {files: "a1 b2+", wantError: "no full backup"},
		"an unknown timeline":       {files: "a1", target: RestoreTarget{Timeline: "c"}, wantError: "aaaaaaaaaaaa"},
		"nothing to restore at all": {wantError: "no backup"},
	} {
		t.Run(name, func(t *testing.T) {
			test.target.Now = january(7)
			plan, err := catalogOf(test.files).PlanRestore(test.target)

			if test.wantError != "" {
				if !strings.Contains(fmt.Sprint(err), test.wantError) {
					t.Errorf("got %v, want an error with %q", err, test.wantError)
				}
				return
			}
			check(t, err)
			if got, want := plan.Backups[0].Name, catalogOf(test.want).Backups[0].Name; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}
