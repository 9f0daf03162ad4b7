package startup

import (
	"crypto/rand"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
)

var keyRestored = []byte("dcann-restored")

// restoreRecord is what a node saves in Raft's stable store when the node is restored from a backup.
//
// A restored node has lost the writes that it acknowledged after the backup. If the other nodes of its cluster are still running,
// the restored node's vote must not count. The node therefore starts Raft only together with nodes that were restored from the
// same backup and have not run since.
type restoreRecord struct {
	Index     uint64 `cbor:"1,keyasint"` // last Raft index in the backup
	Hash      string `cbor:"2,keyasint"` // hash of the state in the backup
	RestoreID []byte `cbor:"3,keyasint"` // a random ID, which is new for each restore of each node

	// StartedWith lists the nodes that start the restored cluster together, this node included. It maps each node's name to its
	// RestoreID. It is nil while this node still waits for the others, and is set just before Raft starts.
	StartedWith map[string][]byte `cbor:"4,keyasint,omitempty"`

	// Position is the first position in the registry's log that the restored state lacks. The old and the new history differ from
	// there on.
	Position uint64 `cbor:"5,keyasint,omitempty"`

	// Edited is 0 unless the restore omitted a write. It then counts the Raft entries from the first omission up to and including
	// Index. These entries may differ from the original history.
	Edited uint64 `cbor:"6,keyasint,omitempty"`
}

// sameBackup reports whether the other record, which may be nil, describes the same restored state as r.
func (r *restoreRecord) sameBackup(other *restoreRecord) bool {
	return other != nil && other.Index == r.Index && other.Hash == r.Hash
}

// restoreIDBytes is the length of restoreRecord.RestoreID in bytes.
const restoreIDBytes = 16

// restoreRecord reads the stored restore record. It returns nil if this node was not restored.
func (d *NodeStorage) restoreRecord() (*restoreRecord, error) {
	return readRecord[restoreRecord](d, keyRestored, "what this node keeps of having been restored")
}

// recordRestoredMembers sets r.StartedWith and stores r. It must be called before Raft starts.
func (d *NodeStorage) recordRestoredMembers(r *restoreRecord, with map[string][]byte) error {
	r.StartedWith = with
	data, err := peerrpc.Encode(r)
	if err != nil {
		return err
	}
	return d.Log.Set(keyRestored, data)
}

// startRestoredAlone lets a restored node start without waiting for other nodes. On any other node it does nothing.
func (d *NodeStorage) startRestoredAlone() error {
	record, err := d.restoreRecord()
	if err != nil || record == nil || record.StartedWith != nil {
		return err
	}
	return d.recordRestoredMembers(record, map[string][]byte{d.node: record.RestoreID})
}

// writeRestoreRecord writes a restoreRecord for the backup h into a new Raft log.
func writeRestoreRecord(log raft.StableStore, h archive.Header, shared *fsm.HistoryPrefix) error {
	r := restoreRecord{Index: h.Index, Position: h.Position, Hash: h.StateHash, RestoreID: make([]byte, restoreIDBytes)}
	if shared != nil {
		r.Position = shared.Position
		r.Edited = h.Index - shared.Index
	}

	_, _ = rand.Read(r.RestoreID) // never fails
	data, err := peerrpc.Encode(r)
	if err != nil {
		return err
	}
	return log.Set(keyRestored, data)
}
