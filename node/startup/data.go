package startup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
)

// NodeStorage is a node's persistent data: the Raft log, the state, and a few small records stored beside the log.
type NodeStorage struct {
	Log            *raftlog.Log
	State          *state.Store
	StateDir       *fsm.Dir        // nil if this node cannot install snapshots
	HighWaterMarks *HighWaterMarks // the last entry that each member is known to have applied

	node string // name of the node
	dir  string // directory of the Raft log
	// The field own identifies the node to which these data belong. It does not change while Raft runs.
	own      identity
	scrubbed atomic.Uint64 // see ScrubbedIndex
}

// OpenNodeStorage opens the Raft log that belongs to the state st. It returns an error if the data belong to another node. If the
// log becomes unwritable, onFatalError is called with the cause.
func OpenNodeStorage(cfg Config, st *state.Store, stateDir *fsm.Dir, onFatalError func(error)) (*NodeStorage, error) {
	log, err := raftlog.Open(filepath.Join(cfg.Dir, raftlog.FileName), cfg.OpenLog, onFatalError)
	if err != nil {
		return nil, err
	}

	d := &NodeStorage{node: cfg.Name, dir: cfg.Dir, Log: log, State: st, StateDir: stateDir, HighWaterMarks: readHighWaterMarks(cfg.Dir)}
	if err := d.load(); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return d, nil
}

// load reads the small records that are stored beside the Raft log.
func (d *NodeStorage) load() error {
	scrubbed, err := readScrubbed(d.dir)
	if err != nil {
		return err
	}
	d.scrubbed.Store(scrubbed)

	// The log's file may be new, and its directory entry must survive a crash.
	if err := vfsutil.SyncDir(vfs.Default, d.dir); err != nil {
		return err
	}
	return d.checkIdentity()
}

// The method empty reports whether both the log and the state are empty.
func (d *NodeStorage) empty() (bool, error) {
	index, _ := d.State.AppliedIndexAndTerm()
	last, err := d.Log.LastIndex()
	return index == 0 && last == 0, err
}

// HasEntriesAfterBootstrap reports whether this node holds any entry after the bootstrap entry. If so, its cluster has already
// been in operation.
func (d *NodeStorage) HasEntriesAfterBootstrap() (bool, error) {
	index, _ := d.State.AppliedIndexAndTerm()
	last, err := d.Log.LastIndex()
	return max(index, last) > bootstrapIndex, err
}

// bootstrapIndex is the index of the bootstrap entry, the first configuration of a cluster.
const bootstrapIndex = 1

// LastIndexAndTerm returns the index and term of the last entry that this node holds, in its log or in its state.
func (d *NodeStorage) LastIndexAndTerm() (index, term uint64) {
	index, term = d.State.AppliedIndexAndTerm()
	last, err := d.Log.LastIndex()
	if err != nil || last <= index {
		return index, term
	}

	var l raft.Log
	if err := d.Log.GetLog(last, &l); err != nil {
		return index, term
	}
	return last, l.Term
}

// CommittedMembers returns the members in the newest committed Raft configuration, which the state stores, and the index of that
// configuration's entry.
func (d *NodeStorage) CommittedMembers() ([]raft.Server, uint64) {
	data, index := d.State.RaftConfiguration()
	if len(data) == 0 {
		return nil, 0
	}
	return raft.DecodeConfiguration(data).Servers, index
}

// Members returns the result of CommittedMembers as a raft.Configuration.
func (d *NodeStorage) Members() raft.Configuration {
	servers, _ := d.CommittedMembers()
	return raft.Configuration{Servers: servers}
}

// IsNonvoter reports whether the node is a non-voting member in the committed configuration. Raft may already be using a
// newer configuration, but that one can still be rolled back.
func (d *NodeStorage) IsNonvoter(nodeName string) bool {
	servers, _ := d.CommittedMembers()
	i := slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == raft.ServerID(nodeName) })
	return i >= 0 && servers[i].Suffrage != raft.Voter
}

// IsRemovedInLocalConfig reports whether this node is missing from the configuration in its own state. Use the result only while
// the node has no leader. A new member that is catching up with a leader replays configurations from before it joined, and so
// would seem removed.
func (d *NodeStorage) IsRemovedInLocalConfig() bool {
	members := d.Members()
	return len(members.Servers) > 0 && !IsMember(members, d.node)
}

// The method configurations returns the Raft configuration stored in the state, followed by the later ones in the Raft log. Raft
// must not be running.
func (d *NodeStorage) configurations() ([]raft.Configuration, error) {
	all := []raft.Configuration{d.Members()}

	applied, _ := d.State.AppliedIndexAndTerm()
	first, err := d.Log.FirstIndex()
	if err != nil {
		return nil, err
	}
	last, err := d.Log.LastIndex()
	if err != nil {
		return nil, err
	}

	for i := max(first, applied+1); i <= last; i++ {
		var l raft.Log
		if err := d.Log.GetLog(i, &l); err != nil {
			return nil, fmt.Errorf("entry %d of the Raft log: %w", i, err)
		}
		if l.Type == raft.LogConfiguration {
			all = append(all, raft.DecodeConfiguration(l.Data))
		}
	}
	return all, nil
}

// newestConfiguration returns the configuration that a stopped node would start with.
func (d *NodeStorage) newestConfiguration() (raft.Configuration, error) {
	all, err := d.configurations()
	if err != nil {
		return raft.Configuration{}, err
	}
	return all[len(all)-1], nil
}

// RegistryID returns the random ID of the registry to which this node's data belong. It is nil while the state has the
// oldest format (cluster version 1), which stores no such ID.
func (d *NodeStorage) RegistryID() []byte {
	name, ok := d.State.RegistryID()
	if !ok {
		return nil
	}
	return name[:]
}

// notFound reports whether err means that a key is missing from Raft's stable store.
func notFound(err error) bool { return errors.Is(err, boltlog.ErrKeyNotFound) }

// wipeAdvice is appended to the error for a damaged record in Raft's stable store. It tells the operator how to replace the
// node's data.
const wipeAdvice = boltlog.ResetAdvice

// scrubbedFile is a file beside the Raft log that stores the value of ScrubbedIndex.
const scrubbedFile = "scrubbed"

// ScrubbedIndex returns the Raft index up to which erased data are physically gone. An erasure only deletes keys in the
// database; a later scrub rewrites the files that still hold the old values.
func (d *NodeStorage) ScrubbedIndex() uint64 { return d.scrubbed.Load() }

// SetScrubbedIndex durably records that erased data are physically gone up to the Raft index.
func (d *NodeStorage) SetScrubbedIndex(index uint64) error {
	if err := vfsutil.ReplaceFile(filepath.Join(d.dir, scrubbedFile), binary.BigEndian.AppendUint64(nil, index), 0o600); err != nil {
		return err
	}
	d.scrubbed.Store(index)
	return nil
}

func readScrubbed(dir string) (uint64, error) {
	data, err := os.ReadFile(filepath.Join(dir, scrubbedFile))
	switch {
	case errors.Is(err, os.ErrNotExist):
		return 0, nil
	case err != nil:
		return 0, err
	case len(data) != 8:
		return 0, fmt.Errorf("the damaged file %s has %d bytes: expected 8; remove the file. That is safe: "+
			"the node only repeats its clean-up of erased data",
			filepath.Join(dir, scrubbedFile), len(data))
	}
	return binary.BigEndian.Uint64(data), nil
}

// DuplicateNodeError returns the error with which this node exits if its data are a copy of another running node's data.
func (d *NodeStorage) DuplicateNodeError() error {
	return fmt.Errorf("%w, %s, at the address that its peers know: "+
		"the data in %s are a copy of that other process's data. "+
		"Either stop this process for good, or make it a separate node: give it its own name, certificate and empty directory, "+
		"and join it (dcann cluster join --config FILE)",
		peerrpc.ErrDuplicateNode, d.node, d.dir)
}

// readRecord reads and decodes a record from Raft's stable store. It returns nil if the key is missing. The parameter "what"
// names the record in error messages.
func readRecord[T any](d *NodeStorage, key []byte, what string) (*T, error) {
	data, err := d.Log.Get(key)
	if err != nil && notFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	r := new(T)
	if err := peerrpc.Decode(data, r); err != nil {
		return nil, fmt.Errorf("%s: %w: %s", what, err, wipeAdvice)
	}
	return r, nil
}
