package proving

import (
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// This file gives a typed --trust its effect in the commands that otherwise need no proof. DCANN_TRUST does not count, since it is
// set for many commands at once, and they may ask other registries.

var registryUnchecked = errtag.New("To go on without this check, name the file in DCANN_TRUST instead of --trust.")

// CheckRegistry fails if --trust is typed, and no log of that file has signed the checkpoint of c.
func CheckRegistry(ctx context.Context, s *program.Session, c *client.Client) error {
	if !s.Typed("trust") {
		return nil
	}
	trust, err := ReadTrust(s.TrustFile)
	if err != nil {
		return err
	}

	checkpoint, err := c.Checkpoint(ctx)
	if err != nil {
		return registryUnchecked.Of(fmt.Errorf("cannot check the registry against --trust: %w", err))
	}
	if _, err := trust.Open(checkpoint); err != nil {
		return errtag.ProofUntrusted.Of(registry.Errorf(registry.Unverifiable, "the registry at %s does not match %s: %v",
			c.Base(), s.TrustFile, err))
	}
	return nil
}

// CheckRegistryIfUp is CheckRegistry for a command that also works without its registry. It fails only on a mismatch.
func CheckRegistryIfUp(ctx context.Context, s *program.Session, c *client.Client) error {
	err := CheckRegistry(ctx, s, c)
	if errors.Is(err, registryUnchecked) && ctx.Err() == nil {
		s.Say("WARNING: the registry gave no checkpoint, so it was not checked against --trust")
		return nil
	}
	return err
}

// Record returns a record as c states it or, if --trust is typed, as its log proves it. A proved result has neither a position nor
// the time of an organisation's status, so these two stay the word of c.
func Record(ctx context.Context, s *program.Session, c *client.Client, id registry.ID) (wire.Record, error) {
	if !s.Typed("trust") {
		return c.Record(ctx, id)
	}
	proved, err := provedRecord(ctx, s, id)
	if err != nil {
		return wire.Record{}, err
	}

	stated, err := c.Record(ctx, id)
	if err != nil || stated.Head != proved.Head { // as for a record of another country
		return proved, nil
	}
	proved.Position = stated.Position
	if proved.Organisation != nil && stated.Organisation != nil && proved.Organisation.Status == stated.Organisation.Status {
		proved.Organisation.Since = stated.Organisation.Since
	}
	return proved, nil
}

func provedRecord(ctx context.Context, s *program.Session, id registry.ID) (wire.Record, error) {
	p, err := New(ctx, s, id)
	if err != nil {
		return wire.Record{}, err
	}
	defer p.Resolver.Close()

	r, err := p.Resolve(ctx, id, s.Retry)
	if err != nil {
		return wire.Record{}, err
	}
	return recordOf(r), nil
}

// CheckHistory fails if --trust is typed, and the log proves another newest operation than the last of history.
func CheckHistory(ctx context.Context, s *program.Session, history *registry.Replay) error {
	if !s.Typed("trust") {
		return nil
	}
	r, err := provedRecord(ctx, s, history.Lineage().ID)
	if err != nil {
		return err
	}

	if head := history.Lineage().Head; head != r.Head {
		return registry.Errorf(registry.Unverifiable, "the registry's history ends with operation %s, but its log proves %s. "+
			"If the record has just changed, run the command again", head, r.Head)
	}
	return nil
}
