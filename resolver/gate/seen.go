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

// markerFile is the small file *.seen beside the journal. It records which store the gate used, and what the gate saw
// committed there, so that the next start detects a wrong or rolled-back store.
//
// The file is overwritten in place, and synced only at startup. Stale content is safe: it only detects less. It has two
// lines, of which earlier releases know only the first:
//
//	1 <journal's id> <store> <restored> <stamp>... <CRC-32 of that>
//	<written> <CRC-32 of the first line's CRC and that>
type seenFile struct {
	store    string // gateRow.id; empty if the file is missing or damaged
	restored int64  // the time of the last restore that the gate knows of
	stamps   []int64

	// lastWrite is the time of the last write of customer data, which a read-only gate would have rejected, in microseconds.
	// It rises with each such write. It is 0 while the store has nothing to lose.
	written int64
}

// unknownTime is the value of markerFile.lastWrite if the store has data, but the time of its last write is unknown.
const longAgo = 1

// markerSuffix is appended to the journal's path to give the marker file's path.
const seenSuffix = ".seen"

// readMarker reads the marker file of the journal with this path and id. The result is zero if the file is missing or
// invalid.
func readSeen(path, journal string) (seen seenFile, _ error) {
	text, err := os.ReadFile(path + seenSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return seen, nil
	}

	first, rest, _ := strings.Cut(string(text), "\n")
	fields := strings.Fields(first)
	if len(fields) < 6 {
		return seen, err
	}
	sum := fields[len(fields)-1]
	fields = fields[:len(fields)-1]
	if fields[0] != "1" || fields[1] != journal || sum != checksum(strings.Join(fields, " ")) {
		return seen, err
	}

	number := func(text string) int64 {
		n, _ := strconv.ParseInt(text, 10, 64) // cannot fail, since the checksum is right
		return n
	}
	seen = seenFile{store: fields[2], restored: number(fields[3]), written: longAgo}
	for _, stamp := range fields[4:] {
		seen.stamps = append(seen.stamps, number(stamp))
	}

	if second := strings.Fields(rest); len(second) >= 2 && second[1] == checksum(sum+second[0]) {
		seen.written = number(second[0])
	}
	return seen, nil
}

func (f seenFile) encode(journal string) []byte {
	first := fmt.Sprintf("1 %s %s %d %s", journal, f.store, f.restored, strings.Trim(fmt.Sprint(f.stamps), "[]"))
	sum := checksum(first)
	written := strconv.FormatInt(f.written, 10)
	return fmt.Appendf(nil, "%s %s\n%s %s\n", first, sum, written, checksum(sum+written))
}

// marker reads the journal's marker file. If there is none, any entry in the journal still shows that the gate had
// customers.
func (j *journal) seen() (seenFile, error) {
	if j.file == nil {
		return seenFile{}, nil
	}
	seen, err := readSeen(j.file.Name(), j.id)
	if seen.store == "" && readActs(j.after(0), func(act) error { return errEnough }) == errEnough {
		seen.written = longAgo
	}
	return seen, err
}

// missingFrom reports whether the store with the row stored differs from the gate's last store, and lacks writes that no
// restore has declared lost.
func (f seenFile) missingFrom(own gateRow) bool {
	switch {
	case f.written == 0 || f.store == own.id(): // nothing to lose, or the same store
		return false
	case f.store == "": // no marker file, so only an empty store is known to be wrong
		return own.unused()
	case own.Migrated != 0:
		return f.written > own.Migrated
	}
	return own.Restored == 0 || f.written/1e6 > own.Restored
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
func (t *rows) acceptedLoss() (until int64) {
	t.get(keyLoss, &until)
	return until
}
