package gate

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"
)

// A gate must not start on a wrong store, or on one that has lost commits (a rollback), without noticing. So it keeps a few
// facts about its store outside of it, beside its journal (its own file of revocations and deletions). Among them are the
// stamps: counters in the store that each update raises. A store with lower stamps has lost commits.

// markerFile is the small file *.seen beside the journal. It records which store the gate used, and what the gate saw
// committed there, so that the next start detects a wrong or rolled-back store.
//
// The file is overwritten in place, and synced only at startup. Stale content raises no false alarm. The file has two
// lines, of which earlier releases know only the first:
//
//	1 <journal's id> <store> <restored> <stamp>... <CRC-32 of the preceding fields>
//	<lastWrite> <CRC-32 of the first line's CRC and lastWrite>
type markerFile struct {
	store    string // the store's id; empty if the file is missing or damaged
	restored int64  // the time of the last restore that the gate knows of
	stamps   []int64

	// lastWrite is the time of the last write of customer data, in Unix microseconds. Writes that a read-only gate allows,
	// such as revocations, do not count. It is 0 while the store has nothing to lose.
	lastWrite int64
}

// unknownTime is the value of markerFile.lastWrite if the store has data, but the time of its last write is unknown.
const unknownTime = 1

// markerSuffix is appended to the journal's path to give the marker file's path.
const markerSuffix = ".seen"

// readMarker reads the marker file of the journal with this path and id. The result is zero if the file is missing or
// invalid.
func readMarker(path, journal string) (marker markerFile, _ error) {
	text, err := os.ReadFile(path + markerSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return marker, nil
	}

	first, rest, _ := strings.Cut(string(text), "\n")
	fields := strings.Fields(first)
	const minFields = 6 // with one stamp
	if len(fields) < minFields {
		return marker, err
	}
	sum := fields[len(fields)-1]
	fields = fields[:len(fields)-1]
	if fields[0] != "1" || fields[1] != journal || sum != checksum(strings.Join(fields, " ")) {
		return marker, err
	}

	number := func(text string) int64 {
		n, _ := strconv.ParseInt(text, 10, 64) // cannot fail, since the checksum is right
		return n
	}
	marker = markerFile{store: fields[2], restored: number(fields[3]), lastWrite: unknownTime}
	for _, stamp := range fields[4:] {
		marker.stamps = append(marker.stamps, number(stamp))
	}

	if second := strings.Fields(rest); len(second) >= 2 && second[1] == checksum(sum+second[0]) {
		marker.lastWrite = number(second[0])
	}
	return marker, nil
}

func (f markerFile) encode(journal string) []byte {
	first := fmt.Sprintf("1 %s %s %d %s", journal, f.store, f.restored, strings.Trim(fmt.Sprint(f.stamps), "[]"))
	sum := checksum(first)
	written := strconv.FormatInt(f.lastWrite, 10)
	return fmt.Appendf(nil, "%s %s\n%s %s\n", first, sum, written, checksum(sum+written))
}

// marker reads the journal's marker file. If there is none, any entry in the journal still shows that the gate had
// customers.
func (j *journal) marker() (markerFile, error) {
	if j.file == nil {
		return markerFile{}, nil
	}
	marker, err := readMarker(j.file.Name(), j.id)
	stopAtFirst := func(journalEntry) error { return errStopIteration }
	if marker.store == "" && readEntries(j.after(0), stopAtFirst) == errStopIteration {
		marker.lastWrite = unknownTime
	}
	return marker, err
}

// missingFrom reports whether the gate's data is missing from the store that storeRow describes. That is so if it is another
// store than in the last run, and was not filled by a migration or a restore that came after the gate's last write.
func (f markerFile) missingFrom(storeRow gateRow) bool {
	switch {
	case f.lastWrite == 0 || f.store == storeRow.id(): // nothing to lose, or the same store
		return false
	case f.store == "": // no marker file, so only an empty store is known to be wrong
		return storeRow.unused()
	case storeRow.Migrated != 0: // the time of the last write that the migration copied
		return f.lastWrite > storeRow.Migrated
	}

	neverRestored := storeRow.Restored == 0
	writtenAfterRestore := time.UnixMicro(f.lastWrite).Unix() > storeRow.Restored
	return neverRestored || writtenAfterRestore
}

// ErrWrongStore says that the store, the files directory, the bucket or the upstream lacks data that the gate had. See
// Config.AcceptLoss.
var ErrWrongStore = errors.New("the gate's data is missing")

func wrongStore(now time.Time, format string, args ...any) error {
	return fmt.Errorf("%w: %s. To continue without that data, start the gate once with --accept-loss %s", ErrWrongStore,
		fmt.Sprintf(format, args...), now.UTC().Format(time.RFC3339))
}

var errStoreReplaced = fmt.Errorf("%w: the store was emptied or replaced while the gate ran. "+
	"Put the original store back or finish the restore, and then restart the gate", ErrWrongStore)

// acceptedLoss returns the latest Config.AcceptLoss of any gate on this store, or 0.
func (t *txn) acceptedLoss() (until int64) {
	t.get(keyLoss, &until)
	return until
}
