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

// seenFile is what a gate notes beside its journal: which store it had, and what it has seen committed there. The file is
// overwritten in place, and synced only at the start. Older content only detects less. Earlier releases know only the first line.
//
//	1 <journal's id> <store> <restored> <stamp>... <CRC-32 of that>
//	<written> <CRC-32 of the first line's CRC and that>
type seenFile struct {
	store    string // gateRow.id; empty if the file is missing or damaged
	restored int64  // the last restore that the gate knows of
	stamps   []int64

	// written is the time of the last write that a read-only gate would have refused, in microseconds. It rises with each
	// such write. It is 0 while the store has nothing to lose.
	written int64
}

// longAgo stands in seenFile.written for an unknown time.
const longAgo = 1

// seenSuffix makes the name of the seenFile from that of the journal.
const seenSuffix = ".seen"

// readSeen reads the file beside the journal with this path and id. The result is zero if there is no valid one.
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

// seen reads the journal's seenFile. Without one, an act in the journal still shows that the gate had customers.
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

// missingFrom reports whether a store is another one than the gate had, and lacks writes that no restore has declared lost.
func (f seenFile) missingFrom(own gateRow) bool {
	switch {
	case f.written == 0 || f.store == own.id():
		return false
	case f.store == "":
		return own.unused()
	case own.Migrated != 0:
		return f.written > own.Migrated
	}
	return own.Restored == 0 || f.written/1e6 > own.Restored
}

// ErrWrongStore says that a store, or the place of the files, lacks the data that the gate had. See Config.AcceptLoss.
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
