package resolver

import (
	"context"
	"errors"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// Bundle returns the proof of what Find returns, for a company to keep. It has the whole history, one page a line,
// as proof.ParsePages and dcann verify read it. A record that is absent or gone has a bundle, too. The endpoints of
// strands (a passport's pointers to vaults) are proved by the bundles of the vaults' providers.
//
// Each call fetches the bundle from the record's current country and verifies it, so Bundle fails during an outage.
// With q.Fresh, the node first waits until all writes that it has acknowledged are in its signed log.
//
// The errors are those of Find. The kind is also Unverifiable if a restore of the registry has lost a proved change to one
// of the strands or their providers.
func (r *Resolver) Bundle(ctx context.Context, did string, q Query) ([]byte, error) {
	// Call Find first, to learn the record's current country and the version that q selects.
	q.RecordOnly = true
	q.Stamp.invalidate() // a bundle is never cached, so the caller must not reuse it either
	found, err := r.Find(ctx, did, q)

	// Find reports an absent or gone record as an error. That is proved too, so go on with the error's Result.
	if e, ok := errors.AsType[*Error](err); ok && e.Result != nil && e.Kind != Moved {
		found = e.Result
		err = nil
	}
	if err != nil {
		return nil, err
	}

	var version registry.OpID
	if found.Version != nil {
		version = found.Version.Op
	}
	country, _ := proof.SplitOrigin(found.Proof.Origin)
	return r.answers.bundle(ctx, country, found.ID, version, q)
}
