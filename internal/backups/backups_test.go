package backups

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/backups/lastbackup"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fifthOfJanuary() time.Time { return time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC) }

// envWith returns an Env whose Say writes to messages, and is safe for concurrent use.
func envWith(now func() time.Time, messages io.Writer) Env {
	return Env{Now: now, Say: log.New(messages, "", 0).Printf}
}

var quiet = envWith(time.Now, io.Discard)

// save makes a backup. Unless output has its own clock, the date is 5 January 2026.
func save(output Output, from BackupSource) error {
	if output.Now == nil {
		output.Env = envWith(fifthOfJanuary, io.Discard)
	}
	_, err := output.Save(context.Background(), from)
	return err
}

func encryptTo(identity *age.X25519Identity) func() ([]age.Recipient, error) {
	return func() ([]age.Recipient, error) { return []age.Recipient{identity.Recipient()}, nil }
}

var ownTimeline = lastbackup.NewTimeline("own")

// sourceOf returns a fake server that sends the given content, and then returns the given error, which may be nil.
func sourceOf(content []byte, condition BackupHealth, failure error) BackupSource {
	return sourceWith(BackupMetadata{Series: "a", Timeline: ownTimeline, Condition: condition}, func(w io.Writer) error {
		_, err := w.Write(content)
		return errors.Join(err, failure)
	})
}

// sourceWith returns a fake server. Like a gate, it announces the metadata before the content, but always with the condition
// Good.
func sourceWith(result BackupMetadata, copyTo func(io.Writer) error) BackupSource {
	stream := BackupStream{Closer: io.NopCloser(nil), Expected: result, Copy: func(w io.Writer) (BackupMetadata, error) { return result, copyTo(w) }}
	stream.Expected.Condition = Good
	return BackupSource{
		Open:         func() (BackupStream, error) { return stream, nil },
		ReportStored: func() error { return errors.New("the server has stopped meanwhile") },
	}
}

// recordFiles adds an in-memory manifest to the given source. As on a real node, a full backup and a change file may be recorded
// concurrently.
func recordFiles(from *NodeChangeSource) {
	var mu sync.Mutex
	sizes := lastbackup.FileSizes{}

	from.Manifest = func() (lastbackup.FileSizes, error) {
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(sizes), nil
	}
	from.Full.RecordFile = func(name string, size int64) error {
		mu.Lock()
		defer mu.Unlock()
		sizes[name] = append(sizes[name], size)
		return nil
	}
}

func writeRows(w io.Writer) error {
	_, err := io.WriteString(w, "rows")
	return err
}

func changesOf(r Range) ChangeStream {
	return ChangeStream{Closer: io.NopCloser(nil), Range: r, Copy: writeRows}
}

func newIdentity(t *testing.T) *age.X25519Identity {
	//lint:ignore SA1019 X25519 keys are supported
	identity, err := age.GenerateX25519Identity()
	check(t, err)
	return identity
}

func fileWith(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

// readBack decrypts a backup.
func readBack(t *testing.T, backup []byte, identity age.Identity) ([]byte, error) {
	in := Input{Stdin: bytes.NewReader(backup), keys: []age.Identity{identity}}
	r, err := in.Open(t.Context(), "-")
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

// --keep N keeps the newest N good backups, and a bad backup never causes a good one to be deleted. Each case makes a backup on
// day 5. The fields "before" and "after" list the backups in the directory by day. For a backup that is not good, they also give
// its condition.
func TestRetentionKeepsNewestGoodBackups(t *testing.T) {
	// pathsOf converts a list of days and conditions into paths, and adds unrelated files that retention must not touch.
	pathsOf := func(dir, days string) (paths []string) {
		names := []string{"a-20250101T000000Z.backup.saved", "a-b-20250101T000000Z.backup", "b-a-20250101T000000Z.backup", "a.backup"}
		for day := range strings.FieldsSeq(days) {
			names = append(names, "a-2026010"+day[:1]+"T000000Z-"+ownTimeline.ID+day[1:]+".backup")
		}
		for _, name := range slices.Sorted(slices.Values(names)) {
			paths = append(paths, filepath.Join(dir, name))
		}
		return paths
	}

	for name, test := range map[string]struct {
		keep          int
		before, after string
		condition     BackupHealth
		failure       error
		reported      bool // whether the backup must be reported to the server
	}{
		"good":     {keep: 2, before: "1 2 3", after: "3 5", condition: Good, reported: true},
		"keep all": {keep: 0, before: "1 2", after: "1 2 5", condition: Good, reported: true},
		"only good count": {
			keep:      2,
			before:    "1.damaged 2 3.empty 4.damaged",
			after:     "2 3.empty 4.damaged 5",
			condition: Good,
			reported:  true,
		},
		"a clock went back": {keep: 2, before: "1 2 8 9", after: "2 5 8 9", condition: Good, reported: true},
		"empty": {
			keep:      1,
			before:    "1 2.damaged 3.empty",
			after:     "1 2.damaged 5.empty",
			condition: Empty,
			reported:  true,
		},
		"damaged": {
			keep:      1,
			before:    "1 2.damaged",
			after:     "1 2.damaged 5.damaged",
			condition: Damaged,
			reported:  false,
		},
		"stale": {keep: 2, before: "1 2", after: "1 2 5.stale", condition: Stale, reported: false},
		"a lower --keep counts before the backup": {
			keep:    2,
			before:  "1 2 3.damaged 4 8",
			after:   "2 3.damaged 4 8",
			failure: syscall.ENOSPC,
		},
		"also at a server without customers": {
			keep:    1,
			before:  "1 2.empty 3.empty 4.empty",
			after:   "1 3.empty 4.empty",
			failure: syscall.ENOSPC,
		},
		"it fails its check": {
			keep:      2,
			before:    "1 2",
			after:     "1 2",
			condition: Good,
			failure:   io.ErrUnexpectedEOF,
			reported:  false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for _, path := range pathsOf(dir, test.before) {
				check(t, os.WriteFile(path, nil, 0o600))
			}

			reported := false
			from := sourceOf([]byte("rows"), test.condition, test.failure)
			from.ReportStored = func() error {
				reported = true
				return nil
			}

			err := save(Output{Dir: dir, Keep: test.keep}, from)
			if !errors.Is(err, test.failure) || reported != test.reported {
				t.Errorf("error %v, reported %t: expected %v, %t", err, reported, test.failure, test.reported)
			}

			if left, _ := filepath.Glob(dir + "/*"); !slices.Equal(left, pathsOf(dir, test.after)) {
				t.Errorf("it leaves %q: expected the days %s, and all other files", left, test.after)
			}
		})
	}
}

// A failed backup cannot be deleted if it was written to a pipe. Its encryption must stay unfinished instead, so that decrypting
// it fails.
func TestUnfinishedBackupCannotBeDecrypted(t *testing.T) {
	identity := newIdentity(t)

	var piped bytes.Buffer
	from := sourceOf(make([]byte, 200_000), Good, io.ErrUnexpectedEOF)
	if err := save(Output{To: "-", Stdout: &piped, Recipients: encryptTo(identity)}, from); err == nil {
		t.Fatal("a backup that fails its check succeeds")
	}

	// Truncate the backup inside the header, inside the nonce, inside a chunk, and after a chunk.
	for _, length := range []int{50, 170, 1000, piped.Len()} {
		_, err := readBack(t, piped.Bytes()[:length], identity)
		if err == nil || !strings.Contains(err.Error(), "damaged or cut off") {
			t.Errorf("the first %d bytes: %v: expected that they are cut off", length, err)
		}
	}
}

func liveHeap() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestEncryptionUsesConstantMemory(t *testing.T) {
	const size = 32 << 20
	identity := newIdentity(t)
	path := filepath.Join(t.TempDir(), "backup")
	block := make([]byte, 1<<16)

	before := liveHeap()
	expectNoGrowth := func(step string) {
		if grown := liveHeap() - before; grown > 1<<20 {
			t.Errorf("%s %d bytes holds %d bytes of memory: expected at most 1 MiB", step, size, grown)
		}
	}

	from := sourceWith(BackupMetadata{}, func(w io.Writer) error {
		for range size / len(block) {
			_, err := w.Write(block)
			check(t, err)
		}
		expectNoGrowth("encrypting")
		return nil
	})
	check(t, save(Output{To: path, Recipients: encryptTo(identity)}, from))

	in := Input{keys: []age.Identity{identity}}
	r, err := in.Open(t.Context(), path)
	check(t, err)
	defer r.Close()

	_, err = io.CopyN(io.Discard, r, size)
	check(t, err)
	expectNoGrowth("decrypting")
}
