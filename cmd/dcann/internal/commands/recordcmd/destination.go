package recordcmd

import (
	"context"
	"errors"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// ConnectToDestinationRegistry returns a client for the registry to which a passport moves. It connects to url if that is set,
// and otherwise follows the source registry's referral. It fails unless the destination accepts incoming passports.
func ConnectToDestinationRegistry(ctx context.Context, s *program.Session, source *client.Client, country registry.Country,
	url string) (*client.Client, error) {
	destination, err := findDestination(ctx, s, source, country, url)
	if err != nil {
		return nil, err
	}
	if err := checkAcceptsPassports(ctx, destination, country); err != nil {
		destination.Close()
		return nil, err
	}
	return destination, nil
}

func findDestination(ctx context.Context, s *program.Session, source *client.Client, to registry.Country,
	url string) (*client.Client, error) {
	// Check the root zone directly, because the nodes may not yet know that the zone has suspended the country.
	if _, _, err := proving.FetchZoneAndCheckpointSigners(ctx, s, to); err != nil && !errors.Is(err, program.ErrNoZone) {
		return nil, err
	}
	if url != "" {
		return s.Network().ClientForURL(url, "--to-registry",
			client.Options{Timeout: s.Timeout, Retry: s.Retry, Consistency: wire.Linearizable})
	}

	// Request a made-up identifier in the destination country, which makes the source respond with a referral.
	_, err := source.History(ctx, registry.NewID(to, registry.OpIDOf([32]byte{1})), nil, 1)
	if next := source.Follow(err); next != nil {
		return next, nil
	}
	if err == nil || errors.Is(err, registry.Misdirected) {
		err = registry.Errorf(registry.Forbidden,
			"the registry at %s knows no active country %s: either it follows no root zone, "+
				"or its root zone does not list the country as active",
			source.Base(), to)
	}
	return nil, err
}

// checkAcceptsPassports verifies that the new registry accepts incoming passports. The check must come first, because a move
// cannot be undone once the source registry has closed the passport.
func checkAcceptsPassports(ctx context.Context, destination *client.Client, to registry.Country) error {
	who, err := destination.Registry(ctx)
	switch {
	case err != nil:
		return err
	case who.Country != to:
		return errtag.Usagef("%s is the registry of country %s: expected the registry of %s", destination.Base(), who.Country, to)
	case !who.Federated:
		return registry.Errorf(registry.Forbidden, "the registry of country %s accepts no passports from other countries now: "+
			"it is not an active member of a root zone, or has to be upgraded", to)
	}
	return nil
}
