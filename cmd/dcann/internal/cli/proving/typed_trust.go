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

// This file makes an explicit --trust flag take effect in commands that otherwise need no proof. DCANN_TRUST does not have this
// effect, because the variable applies to many commands. Some of those commands may query a registry that the trust file does not
// cover.

var registryUnchecked = errtag.New("To go on without this check, name the file in DCANN_TRUST instead of --trust.")

// VerifyRegistryCheckpoint verifies that c's checkpoint is signed by a log in the --trust file. It does nothing unless --trust is
// on the command line.
func VerifyRegistryCheckpoint(ctx context.Context, s *program.Session, c *client.Client) error {
	if !s.IsFlagOnCommandLine("trust") {
		return nil
	}
	trust, err := LoadTrustFile(s.TrustFile)
	if err != nil {
		return err
	}

	checkpoint, err := c.Checkpoint(ctx)
	if err != nil {
		return registryUnchecked.Wrap(fmt.Errorf("cannot check the registry against --trust: %w", err))
	}
	if _, err := trust.Open(checkpoint); err != nil {
		return errtag.ProofUntrusted.Wrap(registry.Errorf(registry.Unverifiable, "the registry at %s does not match %s: %v",
			c.Base(), s.TrustFile, err))
	}
	return nil
}

// VerifyRegistryCheckpointIfAvailable is like VerifyRegistryCheckpoint, but only warns if the registry returns no checkpoint. It
// is for commands that also work without the registry.
func VerifyRegistryCheckpointIfAvailable(ctx context.Context, s *program.Session, c *client.Client) error {
	err := VerifyRegistryCheckpoint(ctx, s, c)
	if errors.Is(err, registryUnchecked) && ctx.Err() == nil {
		s.Say("WARNING: the registry gave no checkpoint, so it was not checked against --trust")
		return nil
	}
	return err
}

// FetchRecord fetches a record from c. If --trust is on the command line, it verifies the record against the log. Two fields
// remain unverified, because no proof covers them: Position, and Organisation.Since.
func FetchRecord(ctx context.Context, s *program.Session, c *client.Client, id registry.ID) (wire.Record, error) {
	if !s.IsFlagOnCommandLine("trust") {
		return c.Record(ctx, id)
	}
	proved, err := provedRecord(ctx, s, id)
	if err != nil {
		return wire.Record{}, err
	}

	stated, err := c.Record(ctx, id)
	// Copy the two unverified fields from the registry's plain response. Skip that if the request failed or returned a different
	// head, for example because the record is in another country.
	if err != nil || stated.Head != proved.Head {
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

// VerifyHistoryHead uses a proof from the log to verify that the given history ends with the record's newest operation. It does
// nothing unless --trust is on the command line.
func VerifyHistoryHead(ctx context.Context, s *program.Session, history *registry.Replay) error {
	if !s.IsFlagOnCommandLine("trust") {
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
