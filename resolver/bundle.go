package resolver

import (
	"context"
	"errors"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// Bundle returns the proof of what Find returns, for a company to keep. It has the whole history, one page a line,
// as proof.ParsePages and dcann verify read it. A record that is absent or gone has a bundle, too. The endpoints of
// strands are proved by the bundles of their providers.
//
// The bundle is fetched at each call, from the country in which the record lives, and is verified like any answer.
// So there is none during an outage. With q.Fresh it waits for the seal of all that the node has acknowledged.
// The errors are those of Find. It is Unverifiable, too, while a restore has lost a proved change of one of the
// strands or of their providers.
func (r *Resolver) Bundle(ctx context.Context, did string, q Query) ([]byte, error) {
	q.RecordOnly = true
	q.Stamp.spoil()
	found, err := r.Find(ctx, did, q)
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
