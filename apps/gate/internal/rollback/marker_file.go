package rollback

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
)

// A gate must notice at startup if its store is the wrong one, or has lost commits (a rollback). The store alone cannot reveal
// that. So the gate keeps a few facts about the store in a separate marker file, and compares them with the store when it starts.

// LastRunMarker is the content of the marker file, *.seen, which is stored next to the revocation journal.
//
// The file is overwritten in place and synced only at startup, so after a crash it may lag behind the store. The lag raises no
// false alarm, because the gate rejects only a store that is behind the file.
//
// The file has two lines. Earlier releases read only the first:
//
//	1 <journal ID> <store ID> <restored> <stamp>... <CRC-32 of the preceding fields>
//	<LastWrite> <CRC-32 of the first line's CRC and LastWrite>
type LastRunMarker struct {
	store    string // the store's id; empty if the file is missing or damaged
	restored int64  // the time of the last restore that the gate knows of, in Unix seconds

	// stamps are the last committed values of counters in the store. Each update raises one counter; there are several so
	// that concurrent updates do not wait for one row. The Guard compares these values with the store's. If a counter
	// in the store is lower, the store has lost commits.
	stamps []int64

	// LastWrite is the time of the last write of customer data, in Unix microseconds. Writes that a read-only gate allows,
	// such as revocations, do not count. Two values are special:
	//   - 0: the store has no customer data, so there is nothing to lose;
	//   - UnknownLastWriteTime: the store has customer data, but the time of the last write is unknown.
	LastWrite int64
}

// UnknownLastWriteTime is the LastRunMarker.LastWrite value for a write at an unknown time. It is the smallest non-zero time, so any
// restore or migration is treated as later than the write.
const UnknownLastWriteTime = 1

// markerSuffix is appended to the journal's path to give the marker file's path.
const markerSuffix = ".seen"

// ReadMarkerFile reads the marker file of the journal with this path and ID. If the file is missing, damaged or belongs to
// another journal, it returns a zero LastRunMarker and no error. The only error is a failure to read the file.
func ReadMarkerFile(journalPath, journalID string) (marker LastRunMarker, _ error) {
	text, err := os.ReadFile(journalPath + markerSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return marker, nil
	}

	// If ReadFile failed, the text fails one of the next two checks, which then returns err. The same checks return a nil err for
	// a file that is readable but invalid.
	first, rest, _ := strings.Cut(string(text), "\n")
	fields := strings.Fields(first)
	const minFields = 6 // with one stamp
	if len(fields) < minFields {
		return marker, err
	}
	sum := fields[len(fields)-1]
	fields = fields[:len(fields)-1]
	if fields[0] != "1" || fields[1] != journalID || sum != journal.LineChecksum(strings.Join(fields, " ")) {
		return marker, err
	}

	number := func(text string) int64 {
		n, _ := strconv.ParseInt(text, 10, 64) // cannot fail, since the checksum is right
		return n
	}
	marker = LastRunMarker{store: fields[2], restored: number(fields[3]), LastWrite: UnknownLastWriteTime}
	for _, stamp := range fields[4:] {
		marker.stamps = append(marker.stamps, number(stamp))
	}

	// Without a valid second line, LastWrite stays UnknownLastWriteTime.
	if second := strings.Fields(rest); len(second) >= 2 && second[1] == journal.LineChecksum(sum+second[0]) {
		marker.LastWrite = number(second[0])
	}
	return marker, nil
}

func (f LastRunMarker) encode(journalID string) []byte {
	first := fmt.Sprintf("1 %s %s %d %s", journalID, f.store, f.restored, strings.Trim(fmt.Sprint(f.stamps), "[]"))
	sum := journal.LineChecksum(first)
	written := strconv.FormatInt(f.LastWrite, 10)
	return fmt.Appendf(nil, "%s %s\n%s %s\n", first, sum, written, journal.LineChecksum(sum+written))
}

// ReadOrInferMarker reads the journal's marker file. If that file is missing but the journal has entries, LastWrite is set
// to UnknownLastWriteTime. The entries prove that the gate has had customers.
func ReadOrInferMarker(j *journal.File) (LastRunMarker, error) {
	marker, err := ReadMarkerFile(j.Path(), j.ID())
	stopAtFirst := func(journal.Entry) error { return rows.ErrStopIteration }
	if marker.store == "" && journal.ReadEntries(j.LinesAfter(0), stopAtFirst) == rows.ErrStopIteration {
		marker.LastWrite = UnknownLastWriteTime
	}
	return marker, err
}

// IsDataMissingFrom reports whether the store described by storeRow lacks data that the gate wrote in its last run.
//
// A store with a new ID can still have the data, if it was migrated from the old store or restored from a backup. Such a store is
// accepted if the migration or restore happened after the gate's last write.
func (f LastRunMarker) IsDataMissingFrom(storeRow rows.StoreInfo) bool {
	switch {
	case f.LastWrite == 0 || f.store == storeRow.StoreID(): // there is no data to lose, or the store is the same
		return false
	case f.store == "": // without a marker file, only an empty store is certain to lack the data
		return storeRow.IsStoreUnused()
	case storeRow.Migrated != 0: // Migrated is the time of the last write that was copied, in microseconds like LastWrite
		return f.LastWrite > storeRow.Migrated
	}

	// Unlike Migrated, Restored is in Unix seconds.
	neverRestored := storeRow.Restored == 0
	writtenAfterRestore := time.UnixMicro(f.LastWrite).Unix() > storeRow.Restored
	return neverRestored || writtenAfterRestore
}
