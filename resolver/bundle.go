package resolver

import (
	"context"
	"errors"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// Bundle returns the proof of Find's result, for a company to keep. The bundle contains the record's whole history, one page per
// line, in the format that proof.ParsePages and "dcann verify" read. Records that are absent or gone also have bundles. To prove
// the endpoints of strands (a passport's pointers to vaults), get the bundles of the vaults' providers too.
//
// Each call fetches the bundle from the record's current country and verifies it, so Bundle fails during an outage. With q.Fresh
// or q.Linearizable, the bundle includes all acknowledged writes.
//
// Bundle returns the same errors as Find. It also fails with Unverifiable if a strand or a strand's provider had a proved change,
// and a restore of the registry has lost that change.
func (r *Resolver) Bundle(ctx context.Context, did string, q Query) ([]byte, error) {
	// Call Find first, to learn the record's current country and the version that q selects.
	q.RecordOnly = true
	q.Stamp.invalidate() // a bundle is never cached, so the caller must not reuse it either
	found, err := r.Find(ctx, did, q)

	// Find reports an absent or gone record as an error. That outcome has a proof too, so continue with the error's
	// Result.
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
