package node

import (
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

func TestClusterStatusShowsOverdueOrMissingBackup(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_800_000_000, 0)
	aged := func(age time.Duration) *peerrpc.BackupTimes { return &peerrpc.BackupTimes{Full: now.Add(-age).Unix()} }
	none := new(peerrpc.BackupTimes)

	for name, tt := range map[string]struct {
		country             string
		n1, n2              *peerrpc.BackupTimes // nil if the member does not report
		last, warning, note string
	}{
		"one is recent":    {country: "fr", n1: aged(99 * time.Hour), n2: aged(30 * time.Hour), last: "n2"},
		"one has none":     {country: "fr", n1: aged(time.Hour), n2: none, last: "n1"},
		"all are old":      {country: "fr", n1: aged(31 * time.Hour), n2: aged(32 * time.Hour), last: "n1", warning: "over 30 hours"},
		"one may be newer": {country: "fr", n1: aged(31 * time.Hour), last: "n1", note: "not reported theirs: n2"},
		"none":             {country: "fr", n1: none, n2: none, note: "no backup is known: take one"},
		"only changes":     {country: "fr", n1: &peerrpc.BackupTimes{Changes: now.Unix()}, n2: none, note: "no backup is known"},
		"none in a test":   {country: "xa", n1: none, n2: none},
		"old in a test":    {country: "xa", n1: none, n2: aged(31 * time.Hour), last: "n2"},
	} {
		o := wire.Overview{Country: tt.country, Nodes: []wire.NodeStatus{{Name: "n1"}, {Name: "n2"}}}
		addBackups(&o, map[string]peerrpc.NodeProfile{"n1": {Backups: tt.n1}, "n2": {Backups: tt.n2}}, now)

		last := ""
		if o.LastBackup != nil {
			last = o.LastBackup.Node
		}
		says := func(got []string, want string) bool {
			return (len(got) == 0) == (want == "") && strings.Contains(strings.Join(got, "\n"), want)
		}
		if last != tt.last || !says(o.Warnings, tt.warning) || !says(o.Notes, tt.note) {
			t.Errorf("%s: got the backup of %q, the warnings %q and the notes %q, want %q, %q and %q",
				name, last, o.Warnings, o.Notes, tt.last, tt.warning, tt.note)
		}
	}
}
