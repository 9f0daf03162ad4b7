package signing

import (
	"bytes"
	"context"
	"slices"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// orEarlierCreate prevents an organisation from being registered twice. It returns the new create operation l, unless the same
// record was registered before. In that case it returns the earlier operation, for which the registry repeats its original
// result.
func orEarlierCreate(ctx context.Context, s *program.Session, c *client.Client, l wallet.Letter) (wallet.Letter, error) {
	create, err := registry.ParseOperation([]byte(l.Object))
	if err != nil {
		return l, err
	}

	earlier, err := findCreate(ctx, c, create)
	switch {
	case ctx.Err() != nil:
		return l, ctx.Err()
	case err != nil:
		s.Say("WARNING: it was not checked whether this organisation is registered already: %v", err)
		return l, nil
	case earlier == nil:
		return l, nil
	}

	s.Say("this organisation is registered already, as %s, so no second one is made. For its status, see dcann org show", earlier.ID)
	return wallet.Letter{ID: earlier.ID, Op: earlier.Name, Object: string(earlier.Bytes())}, nil
}

// findCreate looks for an existing organisation that was created with the same record as the given operation. It returns that
// organisation's create operation, or nil. The organisation must still have the same name and rotation keys. Revoked and
// deactivated organisations are ignored, because they must register anew.
func findCreate(ctx context.Context, c *client.Client, create *registry.Operation) (*registry.Operation, error) {
	page, err := c.Organisations(ctx, wire.OrganisationQuery{Name: create.Record.Name})
	if err != nil {
		return nil, err
	}

	for _, listed := range page.Organisations {
		inUse := listed.Status == registry.Active && listed.Organisation != nil && listed.Organisation.Status != registry.OrgRevoked
		shown := render.DecodeFieldsForDisplay(listed)
		if !inUse || shown.Name != create.Record.Name || !slices.Equal(shown.Rotation, create.Record.Rotation) {
			continue
		}

		// A matching name and keys are not enough, because anybody can list someone else's key. Only the key's owner can have
		// signed a create operation with exactly this record, so compare the create operations.
		history, _, err := c.Replay(ctx, listed.ID)
		if err != nil {
			return nil, err
		}
		first := history.Operations()[0].Operation
		if bytes.Equal(first.RecordJSON(), create.RecordJSON()) && slices.Equal(history.InForce().Rotation, create.Record.Rotation) {
			return first, nil
		}
	}
	return nil, nil
}
