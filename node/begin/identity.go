package begin

import (
	"fmt"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

var keyIdentity = []byte("dcann-identity")

// identity is the stamp on the data: it says which node they belong to (DESIGN 9, rule 7). It is in the file
// of the Raft log, beside the node's vote. The registry's own name is in the state.
type identity struct {
	Node string `cbor:"1,keyasint"`

	// Since is the Raft term in which this life of the node began: by founding, admission, restore or
	// recovery. Terms only rise, so of two lives of one node the newer one has the higher number.
	Since uint64 `cbor:"2,keyasint"`

	// Forgot says that the data lack something that the node acknowledged in this life. At its next start the
	// node asks to be admitted, as a node without data does.
	Forgot bool `cbor:"3,keyasint,omitempty"`
}

// identity reads the stamp. It is nil if there is none: the data are new, or from a release that wrote no
// stamp.
func (d *Data) identity() (*identity, error) {
	return kept[identity](d, keyIdentity, "whose data these are")
}

// stamp marks the data as this node's, in the life that begins in term since.
func (d *Data) stamp(since uint64) error {
	d.own = identity{Node: d.node, Since: since}
	return d.writeIdentity(d.own)
}

// MarkForgot notes that the data lack something that the node acknowledged.
func (d *Data) MarkForgot() error {
	own := d.own
	own.Forgot = true
	return d.writeIdentity(own)
}

func (d *Data) writeIdentity(id identity) error {
	data, err := calls.Encode(id)
	if err == nil {
		err = d.Log.Set(keyIdentity, data)
	}
	if err != nil {
		return fmt.Errorf("cannot record this node's name in its data: %w", err)
	}
	return nil
}

// checkIdentity reads the stamp, and refuses the data if they are another node's.
func (d *Data) checkIdentity() error {
	id, err := d.identity()
	if err != nil || id == nil {
		return err
	}
	if id.Node != d.node {
		return d.foreignData(id.Node)
	}
	d.own = *id
	return nil
}

// stampIfNew stamps data that have no stamp: they are new, or from an earlier release.
func (d *Data) stampIfNew() error {
	id, err := d.identity()
	if err != nil || id != nil {
		return err
	}
	term, err := d.Log.GetUint64(raftlog.KeyCurrentTerm)
	if err != nil && !notFound(err) {
		return err
	}
	return d.stamp(term)
}

// foreignData is the error for data that belong to node other.
func (d *Data) foreignData(other string) error {
	registryOf := ""
	if p := d.State.Policy(); p != nil {
		registryOf = fmt.Sprintf(" of the registry of country %s", p.Country)
	}
	return registry.Errorf(registry.Invalid,
		"the directory %s holds the data of node %s%s, but this node is %s: point each node at its own data directory. "+
			"If the data of node %s are lost, start that node with an empty directory; it then gets the state from its peers",
		d.dir, other, registryOf, d.node, d.node)
}
