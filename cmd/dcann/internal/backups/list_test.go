package backups

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// Newest picks the latest backup that lacks no data and is not dated after today, 5 January 2026. A file's name has the
// country, the node, the time, and the ID of the history, which changes when a database is restored or created anew.
func TestNewestPicksLastGoodBackup(t *testing.T) {
	const base = "registry-xa-n2-20260102T000000Z-aaaaaaaaaaaa-5.backup" // each case has this file and one other
	tests := []struct {
		name        string
		other       string
		wantOther   bool
		wantMessage string // in the warning or the error
	}{
		{name: "later, of another node", other: "registry-xa-n1-20260103T000000Z-aaaaaaaaaaaa-9.backup.age", wantOther: true},
		{name: "extra", other: "registry-xa-n2-20260103T000000Z-aaaaaaaaaaaa-9.extra.backup", wantOther: true},
		{name: "stale", other: "registry-xa-n2-20260103T000000Z-aaaaaaaaaaaa.stale.backup"},
		{name: "in the future", other: "registry-xa-n2-20300101T000000Z-aaaaaaaaaaaa-9.backup"},
		{name: "new history", other: "registry-xa-n2-20260103T000000Z-bbbbbbbbbbbb-3.backup", wantOther: true, wantMessage: base},
		{name: "other country", other: "registry-xb-n2-20260103T000000Z-bbbbbbbbbbbb-3.backup", wantMessage: "backups of both"},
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

			var messages strings.Builder
			now := func() time.Time { return time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC) }
			got, err := Newest(&cli.Session{Stderr: &messages, Now: now}, dir)

			if err != nil {
				messages.WriteString(err.Error())
			} else if filepath.Base(got) != want {
				t.Errorf("got %s, want %s", got, want)
			}
			unexpected := test.wantMessage == "" && messages.Len() > 0
			if unexpected || !strings.Contains(messages.String(), test.wantMessage) {
				t.Errorf("got the message %q, want %q", &messages, test.wantMessage)
			}
		})
	}
}
