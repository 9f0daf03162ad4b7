package gatebackups

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/internal/text"
)

var (
	firstGate  = backups.JournalOrigin{Journal: "first", Owner: "gate-a", Timeline: "aaaaaaaaaaaa"}
	secondGate = backups.JournalOrigin{Journal: "second", Owner: "gate-a", Timeline: "aaaaaaaaaaaa"}
	laterGate  = backups.JournalOrigin{Journal: "later", Owner: "gate-a", Timeline: "bbbbbbbbbbbb"}
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newIdentity(t *testing.T) *age.X25519Identity {
	//lint:ignore SA1019 X25519 keys are supported
	identity, err := age.GenerateX25519Identity()
	check(t, err)
	return identity
}

func encryptTo(identity *age.X25519Identity) func() ([]age.Recipient, error) {
	return func() ([]age.Recipient, error) { return []age.Recipient{identity.Recipient()}, nil }
}

// sourceOf returns a backup source that imitates the given gate.
func sourceOf(gate backups.JournalOrigin) backups.BackupSource {
	result := backups.BackupMetadata{Series: gate.Owner, Timeline: lastbackup.Timeline{ID: gate.Timeline}}
	stream := backups.BackupStream{Closer: io.NopCloser(nil), Expected: result}
	stream.Copy = func(w io.Writer) (backups.BackupMetadata, error) {
		_, err := io.WriteString(w, "rows")
		return result, err
	}

	return backups.BackupSource{
		Open:               func() (backups.BackupStream, error) { return stream, nil },
		ReportStored:       func() error { return nil },
		ExpiredChangeFiles: ExpiredChangeFiles,
	}
}

// journalFixture backs up and restores fake revocation journals, in which each entry is a single digit. Each backup or copy
// advances the clock by a minute.
type journalFixture struct {
	t      *testing.T
	now    time.Time
	said   strings.Builder
	output backups.Output
	choice backups.RestoreSelector
	replay []string
}

func newJournalFixture(t *testing.T) *journalFixture {
	identity := newIdentity(t)
	f := &journalFixture{t: t, now: time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)}
	env := backups.Env{Now: func() time.Time { return f.now }, Say: log.New(&f.said, "", 0).Printf}
	f.output = backups.Output{Env: env, Dir: t.TempDir(), Recipients: encryptTo(identity)}
	readKey := func(string) ([]age.Identity, error) { return []age.Identity{identity}, nil }
	input := &backups.Input{Env: env, KeyFiles: []string{"key"}, ReadKeyFile: readKey}
	f.choice = backups.RestoreSelector{Input: input, Print: func(backups.PlanDescription) error { return nil }}
	t.Cleanup(f.choice.Close)
	return f
}

func (f *journalFixture) journal(of backups.JournalOrigin, entries string) *os.File {
	path := filepath.Join(f.t.TempDir(), "file")
	check(f.t, os.WriteFile(path, []byte("dcann-revocations 1 "+of.Journal+"\n"+entries), 0o600))
	file, err := os.Open(path)
	check(f.t, err)
	f.t.Cleanup(func() { _ = file.Close() })
	return file
}

// The method copy makes an incremental backup of a journal with the given entries, and returns the path of the new change file.
func (f *journalFixture) copy(of backups.JournalOrigin, entries string) string {
	return f.save(JournalSource{Origin: of}, entries)
}

func (f *journalFixture) save(from JournalSource, entries string) string {
	f.now = f.now.Add(time.Minute)
	from.File = f.journal(from.Origin, entries)
	path, err := BackUpJournalChanges(f.t.Context(), &f.output, from)
	check(f.t, err)
	return path
}

// backUp makes a full backup, and returns the path of the complete journal copy that is stored beside it.
func (f *journalFixture) backUp(of backups.JournalOrigin, entries string) (path string) {
	f.now = f.now.Add(time.Minute)
	whole := JournalSource{File: f.journal(of, entries), Origin: of, Whole: true}

	from := sourceOf(of)
	from.SaveJournal = func() (err error) {
		path, err = BackUpJournalChanges(f.t.Context(), &f.output, whole)
		return err
	}
	_, err := f.output.Save(f.t.Context(), from)
	check(f.t, err)
	return path
}

func (f *journalFixture) plan(gate RestoreOptions) (*RestorePlan, error) {
	f.choice.Destination = f.output.Dir
	plan, err := NewRestorePlan(f.t.Context(), &f.choice, gate)
	f.t.Cleanup(plan.Close)
	return plan, err
}

// The method restore makes a restore plan, and returns "ID HH:MM ENTRIES" for each journal copy that the plan would replay.
func (f *journalFixture) restore(live ...*os.File) (got []string, _ error) {
	gate := RestoreOptions{Provider: "a", Replay: slices.Clone(f.replay)}
	for _, journal := range live {
		gate.Replay = append(gate.Replay, journal.Name())
	}
	plan, err := f.plan(gate)
	if err != nil {
		return nil, err
	}

	for _, c := range plan.Copies {
		for _, version := range openCopy(f.t.Context(), f.choice.Input, c) {
			text, err := io.ReadAll(version)
			check(f.t, err)
			entries := strings.TrimPrefix(string(text), "dcann-revocations 1 "+c.ID+"\n")
			got = append(got, c.ID+c.Time.Format(" 15:04 ")+entries)
		}
	}
	return got, nil
}

func (f *journalFixture) expect(want ...string) {
	f.t.Helper()
	if got, err := f.restore(); err != nil || !slices.Equal(got, want) {
		f.t.Fatalf("the restore reads %q, %v: expected %q", got, err, want)
	}
}

func (f *journalFixture) expectRefusal(text string) {
	f.t.Helper()
	if got, err := f.restore(); err == nil || !strings.Contains(err.Error(), text) {
		f.t.Fatalf("the restore reads %q, %v: expected an error with %q", got, err, text)
	}
}

func (f *journalFixture) expectWarning(text string) {
	f.t.Helper()
	if !strings.Contains(f.said.String(), text) {
		f.t.Errorf("the messages are %q: expected %q", &f.said, text)
	}
	f.said.Reset()
}

func TestChangeFileContainsOnlyNewJournalEntries(t *testing.T) {
	f := newJournalFixture(t)
	old := strings.Repeat("1", 2*comparedBytes)
	f.backUp(firstGate, old)
	stored, err := os.ReadFile(f.copy(firstGate, old+"2"))
	check(t, err)
	if len(stored) > 300 || !backups.IsAgeEncrypted(stored) {
		t.Errorf("the piece is %q: expected one encrypted entry", stored)
	}

	f.copy(firstGate, old+"2")
	f.expect("first 00:03 " + old + "2")

	f.now = f.now.Add(wholeEvery)
	if path := f.copy(firstGate, old+"2"); !strings.Contains(path, "-whole-") {
		t.Errorf("after a day without a backup, the piece is %s: expected a whole copy", path)
	}
}

func TestJournalGapIsReportedAndRefilled(t *testing.T) {
	faults := map[string]func(string) error{
		"missing":   os.Remove,
		"truncated": func(path string) error { return os.Truncate(path, 190) },
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			f := newJournalFixture(t)
			whole := f.backUp(firstGate, "1")
			middle := f.copy(firstGate, "12")
			f.copy(firstGate, "123")

			check(t, fault(middle))
			f.expect("first 00:01 1")
			f.expectWarning("missing or damaged")
			f.copy(firstGate, "123")
			f.expectWarning("copied again")
			f.expect("first 00:04 123")

			check(t, fault(whole))
			f.expect("first 00:00 ") // the copy's time is zero, so --accept-journal-copy cannot mark it as complete
			f.copy(firstGate, "123")
			f.expect("first 00:05 123")
		})
	}
}

func TestRestoreSkipsDamagedFileButFailsOnWrongKey(t *testing.T) {
	f := newJournalFixture(t)
	f.backUp(firstGate, "1")
	f.copy(firstGate, "12")
	whole := f.backUp(firstGate, "12")
	f.copy(firstGate, "123")

	content, err := os.ReadFile(whole)
	check(t, err)
	content[len(content)-1]++
	check(t, os.WriteFile(whole, content, 0o600))
	f.expect("first 00:04 123")
	f.expectWarning("damaged")

	f.output.Recipients = encryptTo(newIdentity(t))
	f.copy(firstGate, "1234")
	f.expectRefusal("does not open")
}

// To simulate a change file that is unreadable but may be intact, the test encrypts one to a different key.
func TestRestoreUsesOtherChangeFilesIfOneIsUnreadable(t *testing.T) {
	f := newJournalFixture(t)
	f.backUp(firstGate, "1")
	middle := f.copy(firstGate, "12")
	f.output.Recipients = encryptTo(newIdentity(t))
	f.backUp(firstGate, "12")

	f.expect("first 00:03 12")
	f.expectWarning("trying other change files")

	// If the substitute file is damaged, the restore must fail rather than drop its entries.
	content, err := os.ReadFile(middle)
	check(t, err)
	content[len(content)-1]++
	check(t, os.WriteFile(middle, content, 0o600))
	f.expectRefusal("does not open")
}

func TestRestoreReplaysBothVersionsOfRolledBackJournal(t *testing.T) {
	f := newJournalFixture(t)
	f.backUp(firstGate, "1")
	f.copy(firstGate, "12")
	f.copy(firstGate, "13")
	f.expectWarning("rolled back")
	f.expect("first 00:03 13", "first 00:03 12")

	got, err := f.restore(f.journal(firstGate, "134"))
	if err != nil || !slices.Equal(got, []string{"first 00:03 12"}) {
		t.Errorf("beside the live journal, the restore reads %q, %v: expected only the version that it lacks", got, err)
	}
}

func TestJournalOfStoppedGateIsSavedOnlyIfItGrew(t *testing.T) {
	f := newJournalFixture(t)
	f.backUp(firstGate, "1")

	stopped := JournalSource{Origin: firstGate, Stopped: true}
	f.save(stopped, "12")
	f.save(stopped, "12") // the journal has not grown, so no change file is stored
	f.expect("first 00:02 12")
}

func TestRestoreAsksForTimelineIfJournalsAreAmbiguous(t *testing.T) {
	f := newJournalFixture(t)
	f.backUp(firstGate, "1")
	f.backUp(backups.JournalOrigin{Journal: "foreign", Owner: "gate-b", Timeline: "cccccccccccc"}, "9")

	// A timeline without a backup may come from a test restore or from a real restore. The operator must choose whether to replay
	// it, unless the restore is given that timeline's live journal.
	later := f.copy(laterGate, "2")
	f.expectRefusal("with --timeline aaaaaaaaaaaa to leave out")
	f.expectRefusal("with --timeline aaaaaaaaaaaa --replay " + text.ShellQuote(later))
	_, err := f.restore(f.journal(laterGate, "2"))
	check(t, err)

	f.choice.Timeline = firstGate.Timeline
	f.expect("first 00:01 1")
	f.replay = []string{later}
	f.expect("first 00:01 1", "later 00:03 2")
	f.choice.Timeline = ""
	f.replay = nil

	f.backUp(laterGate, "23")
	f.expectRefusal("--timeline")
	f.choice.Timeline = laterGate.Timeline
	f.expect("later 00:04 23")
	f.choice.Timeline = ""
	f.choice.Until = f.now.Add(-3 * time.Minute)
	f.expectRefusal("--replay")

	// A new change file shows that the first gate is still running. The other gate's timeline must therefore come from a test
	// restore.
	f.copy(firstGate, "14")
	f.expectRefusal("--replay")
	f.choice.Until = time.Time{}
	f.expectRefusal("side by side")
	f.choice.Timeline = firstGate.Timeline
	f.expect("first 00:05 14")
}

func TestJournalCopiesExpireWithBackups(t *testing.T) {
	f := newJournalFixture(t)
	f.output.Keep = 2
	f.copy(laterGate, "0") // this gate's timeline has no backup
	f.backUp(firstGate, "1")
	f.copy(firstGate, "12")
	kept := []string{
		f.copy(secondGate, "8"),
		f.copy(secondGate, "89"),
		f.backUp(firstGate, "123"),
		f.copy(firstGate, "1234"),
		f.backUp(firstGate, "12345"),
	}

	slices.Sort(kept)
	if got, _ := filepath.Glob(f.output.Dir + "/changes-*"); !slices.Equal(got, kept) {
		t.Errorf("the pieces are %q: expected %q", got, kept)
	}
	f.choice.Until = f.now.Add(-time.Minute)
	f.expect("first 00:08 12345", "second 00:05 89")
}

func TestIncompleteJournalIsNotReportedAsBackedUp(t *testing.T) {
	f := newJournalFixture(t)
	f.backUp(firstGate, "1")
	incomplete := JournalSource{Origin: firstGate, Incomplete: true}
	f.save(incomplete, "12")
	f.save(incomplete, "12")
	f.expect("first 00:01 12")

	f.copy(firstGate, "123")
	f.expect("first 00:04 123")
}

func TestPruningKeepsJournalEntriesLostInRollback(t *testing.T) {
	f := newJournalFixture(t)
	f.output.Keep = 1
	f.backUp(firstGate, "1")
	middle := f.copy(firstGate, "12")
	f.copy(firstGate, "123")
	f.backUp(firstGate, "14")
	f.expectWarning("revoked grants may work now")
	f.backUp(firstGate, "145")
	f.backUp(firstGate, "1456")
	f.expect("first 00:06 1456", "first 00:06 123")

	check(t, os.Remove(middle))
	f.expect("first 00:06 1456", "first 00:06 1")
	f.expectWarning("missing or damaged")
}

func TestRestoreWarnsIfNewTimelineLacksJournalEntries(t *testing.T) {
	f := newJournalFixture(t)
	lost := f.backUp(firstGate, "12")
	behind := firstGate
	behind.Timeline = laterGate.Timeline
	f.backUp(behind, "13")
	f.expectWarning("--replay " + text.ShellQuote(lost))

	f.replay = []string{lost}
	f.choice.Timeline = behind.Timeline
	f.expect("first 00:02 13", "first 00:02 12")
}

func TestRestoreSkipsUndecryptableJournalOfRetiredGate(t *testing.T) {
	f := newJournalFixture(t)
	current := f.output.Recipients
	f.output.Recipients = encryptTo(newIdentity(t))
	f.copy(secondGate, "8")
	f.output.Recipients = current
	f.backUp(firstGate, "1")
	f.expectRefusal("does not open")

	f.now = f.now.Add(retiredAfter)
	f.backUp(firstGate, "1")
	f.expect("first 01:03 1")
	f.expectWarning("left out")
}

func TestRestoreFromBucketPrefersEncryptedChangeFile(t *testing.T) {
	whole := changeFile{JournalOrigin: firstGate, Whole: true, End: position{Offset: 10}}
	bucket := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		const version = "<Version><Key>%s</Key><IsLatest>true</IsLatest></Version>"
		fmt.Fprintf(w, "<ListVersionsResult>"+version+version+"</ListVersionsResult>", whole.StorageName(false), whole.StorageName(true))
	}))
	defer bucket.Close()

	f := newJournalFixture(t)
	keys := filepath.Join(t.TempDir(), "credentials")
	check(t, os.WriteFile(keys, []byte("[default]\naws_access_key_id = key\naws_secret_access_key = only-for-this-test\n"), 0o600))
	f.choice.Bucket = s3.Options{Endpoint: bucket.URL, Region: "auto", SingleTry: true, CredentialsFile: keys}
	catalog, err := f.choice.ListBackups(t.Context(), "s3://backups")
	if err != nil || len(catalog.JournalChanges) != 2 {
		t.Fatalf("the bucket has the pieces %v, %v: expected two", catalog.JournalChanges, err)
	}

	for range 2 {
		slices.Reverse(catalog.JournalChanges)
		if got := linkChangeFiles(catalog.JournalChanges).ending[whole.End]; !got.IsEncrypted() {
			t.Errorf("a restore reads %q: expected the encrypted piece", got.Name)
		}
	}
}
