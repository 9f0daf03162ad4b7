package watch

import (
	"context"
	"maps"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// LogReader reads the entries of one registry's log from its event stream, without verifying them.
type LogReader struct {
	Registry     *client.Client
	Linearizable func() (*client.Client, error) // returns a second client for the same registry, whose reads are linearizable
	Follow       client.Follow
	IDs          []registry.ID // the records to show; empty means all
}

// Read calls onEvent for each log entry that matches j.IDs. It sets Event.ID in the entries that belong to those records.
func (j LogReader) Read(ctx context.Context, onEvent func(wire.Event) error) (err error) {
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
		return onEvent(e)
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
