package begin

import (
	"crypto/rand"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/calls"
)

var keyRestored = []byte("dcann-restored")

// restoreRecord is the record that a node restored from a backup keeps beside its log.
//
// Such a node has forgotten what it acknowledged after the backup. If the other nodes of its registry still
// run, its vote must not count. So it starts Raft only together with nodes that were restored from the same
// backup and have not run since (DESIGN 9, bootstrap-expect).
type restoreRecord struct {
	Index uint64 `cbor:"1,keyasint"` // last Raft index in the backup
	Hash  string `cbor:"2,keyasint"` // hash of the state in the backup
	Life  []byte `cbor:"3,keyasint"` // the restore ID: random, and new for each restore of each node

	// With holds the Life of every node that this one begins with, itself included. It is nil until the node
	// may run Raft.
	With map[string][]byte `cbor:"4,keyasint,omitempty"`

	// Position is the journal position that follows the backup. From there on the histories differ.
	Position uint64 `cbor:"5,keyasint,omitempty"`
}

// lifeBytes is the length of restoreRecord.Life in bytes.
const lifeBytes = 16

// restoreRecord reads the record. It is nil if this node was not restored.
func (d *Data) restoreRecord() (*restoreRecord, error) {
	return kept[restoreRecord](d, keyRestored, "what this node keeps of having been restored")
}

// recordRestoredMembers records the nodes that this node begins with. It must be called before Raft runs.
func (d *Data) recordRestoredMembers(r *restoreRecord, with map[string][]byte) error {
	r.With = with
	data, err := calls.Encode(r)
	if err != nil {
		return err
	}
	return d.Log.Set(keyRestored, data)
}

// startRestoredAlone lets a restored node go on without the others.
func (d *Data) startRestoredAlone() error {
	mine, err := d.restoreRecord()
	if err != nil || mine == nil || mine.With != nil {
		return err
	}
	return d.recordRestoredMembers(mine, map[string][]byte{d.node: mine.Life})
}

// writeRestoreRecord writes the record into a new log.
func writeRestoreRecord(log raft.StableStore, h archive.Header) error {
	r := restoreRecord{Index: h.Index, Position: h.Position, Hash: h.StateHash, Life: make([]byte, lifeBytes)}
	_, _ = rand.Read(r.Life) // never fails
	data, err := calls.Encode(r)
	if err != nil {
		return err
	}
	return log.Set(keyRestored, data)
}
