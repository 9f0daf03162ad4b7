package backups

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/testkit"
)

const day = 24 * time.Hour

// machine simulates a server with its data directory, and the timer that backs it up.
type machine struct {
	t         *testing.T
	data, dir string
	timeline  lastbackup.Timeline
	offset    time.Duration // the error of the machine's clock
}

func (m *machine) now() time.Time { return time.Now().Add(m.offset) }

// backUp makes a backup, and returns its path and the command's messages. It runs the callback during the copy. If the callback
// returns an error, the backup fails.
func (m *machine) backUp(keep int, condition BackupHealth, meanwhile func() error) (path, messages string, _ error) {
	record := lastbackup.Open(m.data)
	header := http.Header{}
	m.timeline.SetHeader(header)
	from := sourceWith(BackupMetadata{Series: "a", Timeline: lastbackup.TimelineFromHeader(header), Condition: condition}, func(w io.Writer) error {
		fmt.Fprint(w, "rows")
		return meanwhile()
	})
	from.ReportStored = func() error { return record.Set(m.now()) }

	var said strings.Builder
	output := Output{Env: envWith(m.now, &said), Dir: m.dir, Keep: keep}
	saved, err := output.Save(m.t.Context(), from)
	return saved.File, said.String(), err
}

func (m *machine) mustBackUp(keep int) (messages string) {
	m.t.Helper()
	// Advance the clock, so that the backup need not sleep until it can use a new timestamp.
	m.offset += time.Second

	_, messages, err := m.backUp(keep, Good, func() error { return nil })
	check(m.t, err)
	return messages
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// retentionSimulation simulates two servers with the same name, which write nightly backups to one directory. It tracks which
// files must survive. A timeline begins when a database is created or restored, and ends when that database is lost.
type retentionSimulation struct {
	t        *testing.T
	random   *rand.Rand
	keep     int
	machines [2]*machine
	owners   map[string]string // the timeline of each file that should exist
	lastGood map[string]string // path of the last good backup, by timeline
	running  map[string]bool   // the timelines that are being backed up
}

func (n *retentionSimulation) newTimeline(m *machine) {
	m.timeline = lastbackup.NewTimeline(fmt.Sprint(n.random.Uint64()))
}

// injectAccident sometimes applies a random mishap to m, such as a lost disk or a wrong clock.
func (n *retentionSimulation) injectAccident(m, other *machine) {
	switch n.random.IntN(16) {
	case 0: // the disk is lost
		m.data = n.t.TempDir()
		n.newTimeline(m)
	case 1: // the database is restored
		n.newTimeline(m)
	case 2: // m switches to the other machine's database
		m.timeline = other.timeline
	case 3: // the clock is off by days
		m.offset = time.Duration(n.random.IntN(11)-5) * day
	case 4: // the clock is off by years
		m.offset = time.Duration(n.random.IntN(8000)-4000) * day
	case 5, 6, 7: // the clock is corrected
		m.offset = 0
	}
}

// backUp makes a backup with a random outcome. It checks that retention removed only files of timelines that are being backed up,
// and never a timeline's last good backup.
func (n *retentionSimulation) backUp(m *machine, meanwhile func()) {
	condition := []BackupHealth{Good, Good, Good, Good, Good, Empty, Stale, Damaged}[n.random.IntN(8)]
	var failure error
	if n.random.IntN(10) == 0 {
		failure = io.ErrUnexpectedEOF
	}

	defer func(before map[string]bool) { n.running = before }(maps.Clone(n.running))
	n.running[m.timeline.ID] = true

	path, _, err := m.backUp(n.keep, condition, func() error {
		meanwhile()
		return failure
	})
	if err != failure {
		n.t.Fatalf("%s: the backup ends with %v: expected %v", time.Now(), err, failure)
	}
	if err == nil {
		n.owners[path] = m.timeline.ID
		if condition == Good {
			n.lastGood[m.timeline.ID] = path
		}
	}

	for file, timeline := range n.owners {
		if exists(file) {
			continue
		}
		if !n.running[timeline] || !n.mayExpire(file) {
			n.t.Fatalf("%s: the backup %q has removed %s: expected it to stay", time.Now(), path, file)
		}
		delete(n.owners, file)
	}
}

// mayExpire reports whether retention may remove file. Only a timeline's last good backup is protected. Even that backup may be
// removed if at least --keep good backups have later dates, which happens when a wrong clock has dated older backups later.
func (n *retentionSimulation) mayExpire(file string) bool {
	later := 0
	for other, timeline := range n.owners {
		good := strings.HasSuffix(other, timeline+".backup")
		if timeline == n.owners[file] && good && other > file && exists(other) {
			later++
		}
	}
	return n.lastGood[n.owners[file]] != file || later >= n.keep
}

func TestRetentionKeepsLastGoodBackupOfEachTimeline(t *testing.T) {
	for seed := range 6 {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) { simulateRetention(t, seed) })
		})
	}
}

func simulateRetention(t *testing.T, seed int) {
	dir := t.TempDir()
	n := &retentionSimulation{t: t, random: rand.New(rand.NewPCG(uint64(seed), 0)), keep: 1 + seed%3,
		owners: map[string]string{}, lastGood: map[string]string{}, running: map[string]bool{}}
	for i := range n.machines {
		n.machines[i] = &machine{t: t, data: t.TempDir(), dir: dir}
		n.newTimeline(n.machines[i])
	}

	// Each night, the second machine's backup runs in the middle of the first one's.
	for range 50 {
		time.Sleep(day)
		i := n.random.IntN(2)
		first := n.machines[i]
		second := n.machines[1-i]
		n.injectAccident(first, second)
		n.backUp(first, func() { n.backUp(second, func() {}) })
	}

	if files, _ := filepath.Glob(dir + "/*"); !slices.Equal(files, slices.Sorted(maps.Keys(n.owners))) {
		t.Errorf("the directory has %q: expected only finished backups", files)
	}

	// Once the clock is later than every backup's date, an active timeline has exactly --keep backups.
	m := n.machines[0]
	m.offset = 5000 * day
	for range n.keep {
		m.mustBackUp(n.keep)
	}
	if files, _ := filepath.Glob(dir + "/*" + m.timeline.ID + "*"); len(files) != n.keep {
		t.Errorf("the living timeline has %q: expected %d backups", files, n.keep)
	}
}

// A backup without a timeline in its name may belong to another database, so only the operator may delete it.
func TestBackupWithoutTimelineIsKeptWithWarning(t *testing.T) {
	m := &machine{t: t, data: t.TempDir(), dir: t.TempDir(), timeline: ownTimeline}
	old := filepath.Join(m.dir, "a-19990101T000000Z.backup")
	check(t, os.WriteFile(old, nil, 0o600))

	m.mustBackUp(1)
	if messages := m.mustBackUp(1); !exists(old) || !strings.Contains(messages, old) {
		t.Errorf("the backup exists: %t, and the command says %q: expected the file, and its name", exists(old), messages)
	}
}

// The command normally advises the operator to remove an earlier timeline's backups. But if the server is empty, those backups
// may be the only copy of its data.
func TestBackupOfEmptyServerAdvisesRestoreNotCleanup(t *testing.T) {
	m := &machine{t: t, data: t.TempDir(), dir: t.TempDir(), timeline: ownTimeline}
	m.mustBackUp(1)

	m.timeline = lastbackup.NewTimeline("emptied")
	_, messages, err := m.backUp(1, Empty, func() error { return nil })
	check(t, err)
	if strings.Contains(messages, "rm --") || !strings.Contains(messages, "restore the newest good one") {
		t.Errorf("an empty backup says %q: expected the advice to restore, and no rm command", messages)
	}

	if messages := m.mustBackUp(1); !strings.Contains(messages, "rm --") {
		t.Errorf("a good backup says %q: expected an rm command", messages)
	}
}

func TestPruningIsSkippedIfTimelineIsUnknown(t *testing.T) {
	m := &machine{t: t, data: t.TempDir(), dir: t.TempDir()}
	m.mustBackUp(1)
	messages := m.mustBackUp(1)
	if files, _ := os.ReadDir(m.dir); len(files) != 2 || !strings.Contains(messages, "--keep has removed nothing") {
		t.Errorf("it leaves %v, and says %q: expected both backups and a warning", files, messages)
	}
}

func TestLastBackupMetricIgnoresFutureDate(t *testing.T) {
	m := &machine{t: t, data: t.TempDir(), dir: t.TempDir(), timeline: ownTimeline, offset: 400 * day}
	m.mustBackUp(1)
	if metric := lastbackup.Open(m.data).UnixSeconds(); metric != 0 {
		t.Errorf("the metric is %.0f: expected 0", metric)
	}

	m.offset = 0
	if messages := m.mustBackUp(1); !strings.Contains(messages, "is dated in the future") {
		t.Errorf("the next backup says %q: expected a warning", messages)
	}
	if lastbackup.Open(m.data).UnixSeconds() == 0 {
		t.Error("the metric is 0: expected the time of the next backup")
	}
}
