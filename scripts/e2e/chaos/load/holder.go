package load

import (
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// HourlyOperationQuota is a passport's hourly operation quota. The desks stay within it, so a quota error is always a bug.
const HourlyOperationQuota = 10

// A holder signs the operations of one passport. It is safe for concurrent use.
type holder struct {
	key    jws.PrivateKey
	create *registry.Operation
}

func newHolder(country registry.Country) (*holder, error) {
	key := testkit.Key()
	h := &holder{key: key}
	var err error
	h.create, err = registry.Content{Act: registry.Create, Country: country, Iat: time.Now().Unix(), Record: h.record()}.Sign(key)
	if err != nil {
		return nil, fmt.Errorf("sign a create: %w", err)
	}
	return h, nil
}

// NewCreateOperation returns a signed operation that creates a new passport. The clients of a Workload never use that passport.
func NewCreateOperation(country registry.Country) (*registry.Operation, error) {
	h, err := newHolder(country)
	if err != nil {
		return nil, err
	}
	return h.create, nil
}

// The method update returns a signed operation that follows prev. The parameter seq is the sequence number of prev. Every update
// has fresh decoys, so no two updates are equal.
func (h *holder) update(prev registry.OpID, seq uint64) (*registry.Operation, error) {
	op, err := registry.Content{Act: registry.Update, ID: h.create.ID, Prev: prev, Seq: seq + 1, Iat: time.Now().Unix(), Record: h.record()}.Sign(h.key)
	if err != nil {
		return nil, fmt.Errorf("sign an update: %w", err)
	}
	return op, nil
}

func (h *holder) record() *registry.Record {
	return &registry.Record{
		Kind: registry.Passport, Rotation: []jws.Multikey{h.key.Public().Multikey()},
		Keys: nil, Strands: registry.PadStrands(nil),
	}
}
