package gatebackups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
)

// This file stores the next change file of a gate's revocation journal.

// wholeEvery is the longest interval between complete copies of a journal. It limits how many change files BackUpJournalChanges
// must list. That matters for a gate that makes no nightly backups, such as the second gate on a shared store.
const wholeEvery = 26 * time.Hour

// JournalSource describes the live revocation journal that BackUpJournalChanges reads.
type JournalSource struct {
	File    *os.File
	Origin  backups.JournalOrigin
	Country registry.Country // the provider's country

	// Compare asks the running gate to compare its journal with the stored change files, to detect a rollback (see
	// backups.BackupSource). It is nil if the gate is stopped.
	Compare func(path string) error

	// Stopped means that the gate is not responding. A change file is then stored only if the journal has grown. Otherwise a
	// forgotten backup timer would keep adding files to the stopped gate's timeline, making it overlap with the next timeline.
	Stopped bool

	// Incomplete means that File may lack entries that the gate has acknowledged. A change file is then stored only if the
	// journal has grown. The new change file gets the time of the previous one.
	Incomplete bool

	// Whole requests a complete copy of the journal, which depends on no earlier change file.
	Whole bool
}

// ErrNoEarlierJournalCopy is returned if JournalSource.Stopped or Incomplete is set, and the timeline has no earlier copy of the
// journal.
var ErrNoEarlierJournalCopy = errors.New("the first copy of a journal needs its running gate")

// saver holds the state of one BackUpJournalChanges call.
type saver struct {
	*backups.Output
	to backups.Destination
}

// BackUpJournalChanges stores the part of a revocation journal that is not yet at the backup destination. It returns the path of
// the new change file, or "" if it wrote none.
func BackUpJournalChanges(ctx context.Context, output *backups.Output, journal JournalSource) (string, error) {
	retry := backups.ShortRetry
	if journal.Whole { // a complete copy is part of a full backup
		retry = backups.LongRetry
	}
	to, err := output.OpenDestination(backups.BackupSource{Compare: journal.Compare}, journal.Country, retry)
	if err != nil {
		return "", err
	}
	defer to.Close()

	s := saver{output, to}
	stored, err := s.recentChangeFiles(ctx, journal.Origin)
	if err != nil {
		return "", err
	}
	// Ignore a failure of this check. Even a gate that was rolled back or is unavailable may have new revocations to back up.
	_ = to.CheckServerForRollback(backups.FilesOf(stored))

	onlyGrowth := journal.Stopped || journal.Incomplete
	if onlyGrowth && len(stored) == 0 {
		return "", ErrNoEarlierJournalCopy
	}
	if err := s.warnOfRollback(ctx, journal, stored); err != nil {
		return "", err
	}

	next, err := s.nextChangeFile(journal, stored)
	if err != nil {
		return "", err
	}
	if onlyGrowth && next.End == next.Previous {
		return "", nil
	}
	return s.putChangeFile(ctx, next, journal.File, stored)
}

// recentChangeFiles lists only a journal's last complete copy and the change files after it, so the number of requests does not
// grow with the retention period. If origin has no timeline, it uses the timeline of the last complete copy.
func (s saver) recentChangeFiles(ctx context.Context, origin backups.JournalOrigin) ([]changeFile, error) {
	wholes, err := s.to.ListFiles(ctx, backups.FullJournalCopyPrefix(origin.Journal), "")
	if err != nil {
		return nil, err
	}
	now := s.Now()
	own := backups.FilterJournalChangeFiles(backups.ParseJournalChangeFiles(wholes), func(p changeFile) bool {
		return !p.Time.After(now) && (origin.Timeline == "" || p.JournalOrigin == origin)
	})
	if len(own) == 0 {
		return nil, nil
	}

	base := own[len(own)-1]
	first := changeFile{JournalOrigin: base.JournalOrigin, Time: base.Time}
	files, err := s.to.ListFiles(ctx, first.NamePrefixWithoutTime(), first.NamePrefixWithTime())
	later := backups.FilterJournalChangeFiles(backups.ParseJournalChangeFiles(files), func(p changeFile) bool { return p.JournalOrigin == base.JournalOrigin })
	return append([]changeFile{base}, later...), err
}

// nextChangeFile describes the next change file to store. The file starts at the last stored position that is restorable and
// still matches the live journal.
func (s saver) nextChangeFile(from JournalSource, stored []changeFile) (changeFile, error) {
	// Read the clock before calling Stat, so that the change file includes all entries up to its time.
	next := changeFile{JournalOrigin: from.Origin, Time: s.Now()}
	if from.Incomplete {
		next.Time = stored[len(stored)-1].Time
	}

	info, err := from.File.Stat()
	if err != nil {
		return changeFile{}, err
	}
	next.End, err = positionAt(from.File, info.Size())
	if err != nil {
		return changeFile{}, fmt.Errorf("cannot read the journal: %w", err)
	}

	for _, p := range linkChangeFiles(stored).changeFiles {
		further := next.Previous.Offset < p.End.Offset && p.End.Offset <= next.End.Offset
		if further && isIn(p.End, from.File) {
			next.Previous = p.End
		}
	}
	if len(stored) > 0 {
		s.warnOfGap(stored[len(stored)-1], next, from.File)
	}

	next.Whole = from.Whole || next.Previous.Offset == 0 || next.Time.Sub(stored[0].Time) > wholeEvery
	return next, nil
}

// warnOfRollback warns if the live journal lacks entries that its last change file has. If the current timeline has no change
// files yet, it compares the journal with the last change file of the previous timeline.
func (s saver) warnOfRollback(ctx context.Context, from JournalSource, stored []changeFile) (err error) {
	if len(stored) == 0 {
		stored, err = s.recentChangeFiles(ctx, backups.JournalOrigin{Journal: from.Origin.Journal})
	}
	if err != nil || len(stored) == 0 {
		return err
	}

	if last := stored[len(stored)-1]; !isIn(last.End, from.File) {
		s.Say("WARNING: %s lacks entries that its last copy has. Unless one of the two is from a test restore, the journal was "+
			"rolled back. If the database was too, revoked grants may work now: back up with --stale --to FILE, stop the gate, "+
			"and restore it with --replay %s", from.File.Name(), text.ShellQuote(last.Path()))
	}
	return nil
}

func (s saver) warnOfGap(last, next changeFile, journal *os.File) {
	if next.Previous.Offset < last.End.Offset && isIn(last.End, journal) {
		s.Say("WARNING: a change file of the journal in %s is missing or truncated. Its entries are copied again", s.Dir)
	}
}

func (s saver) putChangeFile(ctx context.Context, p changeFile, journal io.ReaderAt, stored []changeFile) (string, error) {
	copyTo := func(w io.Writer) error {
		if _, err := io.CopyN(w, io.NewSectionReader(journal, p.End.Offset-p.JournalBytes(), p.JournalBytes()), p.JournalBytes()); err != nil {
			return fmt.Errorf("cannot read the journal: %w", err)
		}
		return nil
	}

	// Encrypt once just to measure the size, because the file's name includes the size, and a bucket needs the name before the
	// upload.
	size, err := s.to.MeasureStoredSize(copyTo)
	if err != nil {
		return "", err
	}
	p.Size = size

	name := p.StorageName(s.to.IsEncrypted())
	if i := slices.IndexFunc(stored, func(other changeFile) bool { return other.Name == name }); i >= 0 {
		if stored[i].Damaged {
			return "", fmt.Errorf("%s was truncated within a second: check its disk, and run the command again", stored[i].Path())
		}
		return "", nil
	}

	path, err := s.to.WriteNewFile(ctx, name, copyTo)
	if anotherRunWasFaster := errors.Is(err, fs.ErrExist); err != nil && !anotherRunWasFaster {
		return "", err
	}
	return path, nil
}
