package merkle

import "encoding/binary"

// Row is a subject's stored row: a list of versions, newest first. It holds the newest opening, and the older openings that older
// maps still need. A version consists of a log size (8 bytes) and an opening (41 bytes). The opening applies from that log size
// on. An empty Row has no versions.
type Row []byte

const versionSize = 8 + openingSize

// OpeningAt returns the subject's opening in the map of the first logSize leaves. The result is the zero Opening if the subject had no
// leaf yet. The row must still hold the version for logSize: see WithOpening.
func (r Row) OpeningAt(logSize int64) Opening {
	for ; len(r) >= versionSize; r = r[versionSize:] {
		if r.size() <= logSize {
			return openingOf(r[8:])
		}
	}
	return Opening{}
}

// size returns the log size of the row's newest version.
func (r Row) size() int64 { return int64(binary.BigEndian.Uint64(r)) }

// WithOpening returns a new row in which o is the opening from logSize on. keptLogSizes are the log sizes of the older maps that
// must still serve proofs. WithOpening drops the versions that none of these maps needs.
func (r Row) WithOpening(logSize int64, o Opening, keptLogSizes ...int64) Row {
	row := make(Row, 0, (1+len(keptLogSizes))*versionSize)
	row = o.append(binary.BigEndian.AppendUint64(row, uint64(logSize)))
	for ; len(r) >= versionSize; r = r[versionSize:] {
		for _, k := range keptLogSizes {
			if r.size() <= k && k < logSize {
				row = append(row, r[:versionSize]...)
				break
			}
		}
		logSize = r.size()
	}
	return row
}

// check returns an error if the row is empty, or does not consist of whole versions.
func (r Row) check(k Key) error {
	if len(r) == 0 || len(r)%versionSize != 0 {
		return errorf(Damaged, "the Merkle map's stored row for %x has %d bytes, expected a multiple of %d",
			k, len(r), versionSize)
	}
	return nil
}
