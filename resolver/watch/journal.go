package watch

import (
	"context"
	"maps"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// Journal is a reading of one registry's journal, which is not verified.
type Journal struct {
	Registry     *client.Client
	Linearizable func() (*client.Client, error) // makes another client of that registry, whose reads are linearizable
	Follow       client.Follow
	IDs          []registry.ID // the records to show; all if it is empty
}

// Read calls show with each wanted entry. Those of IDs carry their identifier.
func (j Journal) Read(ctx context.Context, show func(wire.Event) error) (err error) {
	known := map[wire.Subject]registry.ID{}
	for _, id := range j.IDs {
		known[wire.Subject(id.Subject())] = id
	}
	showWanted := func(e wire.Event) error {
		id, wanted := known[e.Subject]
		if len(known) > 0 && !wanted && e.Root == "" {
			return nil
		}
		if wanted {
			e.ID = id
		}
		return show(e)
	}

	follow := j.Follow
	if len(known) > 0 && follow.After.Next == 0 && !follow.Seals {
		follow.After, err = j.readPast(ctx, slices.Collect(maps.Values(known)), showWanted)
		if err != nil {
			return err
		}
	}
	return j.Registry.Events(ctx, follow, showWanted)
}
