package startup

import (
	"fmt"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

var keyIdentity = []byte("dcann-identity")

// An identity records which node owns a data directory. It is kept in Raft's stable store, beside the node's term and vote. The
// ID of the registry is stored separately, in the state.
type identity struct {
	Node string `cbor:"1,keyasint"`

	// Generation identifies the generation of the node's data. A generation begins whenever the node gets a fresh start: it
	// bootstraps a cluster, is admitted to one, is restored from a backup, or is recovered after a lost majority. The value is
	// the Raft term of that moment. Terms only increase, so a newer generation has a higher number.
	Generation uint64 `cbor:"2,keyasint"`

	// RolledBack is true if the data were rolled back to an older copy, such as a disk snapshot: they lack entries that the
	// node acknowledged in this generation. At its next start the node asks the leader for admission, like a node without
	// data.
	RolledBack bool `cbor:"3,keyasint,omitempty"`
}

// The method identity returns the stored identity. It returns nil if there is none: the data are new, or come from a release that
// did not write one.
func (d *NodeStorage) identity() (*identity, error) {
	return readRecord[identity](d, keyIdentity, "whose data these are")
}

// setIdentity records that the data belong to this node, and begins a new generation at the given Raft term.
func (d *NodeStorage) setIdentity(since uint64) error {
	d.own = identity{Node: d.node, Generation: since}
	return d.writeIdentity(d.own)
}

// Generation returns the Raft term in which the node's data last got a fresh start: by bootstrap, admission, restore or recovery.
func (d *NodeStorage) Generation() uint64 { return d.own.Generation }

// MarkRolledBack records that the data were rolled back, and so lack entries that the node acknowledged.
func (d *NodeStorage) MarkRolledBack() error {
	marked := d.own // work on a copy, because d.own must not change while Raft runs
	marked.RolledBack = true
	return d.writeIdentity(marked)
}

func (d *NodeStorage) writeIdentity(id identity) error {
	data, err := peerrpc.Encode(id)
	if err == nil {
		err = d.Log.Set(keyIdentity, data)
	}
	if err != nil {
		return fmt.Errorf("cannot record this node's name in its data: %w", err)
	}
	return nil
}

// checkIdentity loads the stored identity, and returns an error if the data belong to another node.
func (d *NodeStorage) checkIdentity() error {
	id, err := d.identity()
	if err != nil || id == nil {
		return err
	}
	if id.Node != d.node {
		return d.errForeignData(id.Node)
	}
	d.own = *id
	return nil
}

// setIdentityIfMissing stores an identity if there is none, because the data are new or from an earlier release.
func (d *NodeStorage) setIdentityIfMissing() error {
	id, err := d.identity()
	if err != nil || id != nil {
		return err
	}

	term, err := d.Log.GetUint64(raftlog.CurrentTermStoreKey)
	if err != nil && !notFound(err) {
		return err
	}
	return d.setIdentity(term)
}

// errForeignData returns the error for data that belong to another node.
func (d *NodeStorage) errForeignData(other string) error {
	registryOf := ""
	if p := d.State.Policy(); p != nil {
		registryOf = fmt.Sprintf(" of the registry of country %s", p.Country)
	}
	return registry.Errorf(registry.Invalid,
		"the directory %s holds the data of node %s%s, but this node is %s: point each node at its own data directory. "+
			"If the data of node %s are lost, start that node with an empty directory; it then gets the state from its peers",
		d.dir, other, registryOf, d.node, d.node)
}
