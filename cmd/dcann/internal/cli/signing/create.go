package signing

import (
	"context"
	"fmt"
	"slices"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/program/render"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
)

// Create signs and submits the create operation of record. It pads a passport with decoys. Without country it
// uses the registry's country. An organisation without a jurisdiction gets the same country. An organisation that
// was registered with the same record before is not registered again: the result is then the first one.
func Create(ctx context.Context, s *program.Session, record *registry.Record, rotate []string, keyFile, country string,
	disclosures []registry.Disclosure) (client.Result, error) {
	keys, strongest, err := s.Keyring().Rotation(rotate)
	if err != nil {
		return client.Result{}, err
	}
	record.Rotation = keys
	switch {
	case keyFile != "":
		key, err := s.Keyring().Key(keyFile)
		if err != nil {
			return client.Result{}, err
		}
		strongest = &key
	case strongest == nil:
		return client.Result{}, program.Usagef("no key to sign with: give a key file in --rotation, or --key")
	}

	sign := func(ctx context.Context, at Context) (wallet.Letter, error) {
		for _, d := range disclosures {
			if err := CheckProvider(ctx, s, at, d.Strand.Provider); err != nil {
				return wallet.Letter{}, err
			}
		}

		d := wallet.Create(registry.Country(country), record)
		if country == "" {
			who, err := at.Registry(ctx)
			if err != nil {
				return wallet.Letter{}, err
			}
			d.Country = who.Country
		}
		if record.Kind == registry.Passport {
			if err := d.Pad(at.Key, disclosures...); err != nil {
				return wallet.Letter{}, err
			}
			return at.Sign(d)
		}

		if record.Jurisdiction == "" {
			d.Record.Jurisdiction = d.Country
		}
		l, err := at.Sign(d)
		if err != nil {
			return l, err
		}
		return orEarlierCreate(ctx, s, at.Client, l)
	}

	beginTrust(s)
	_, result, err := Write(ctx, s, Submission{Key: *strongest, Sign: sign})
	return result, err
}

// CheckProvider asks the registry whether id is a provider. Nobody could accept a strand whose provider is
// mistyped. It only warns, because a provider may register later, or in a country to which the registry cannot
// refer (DESIGN 14).
func CheckProvider(ctx context.Context, s *program.Session, at Context, id registry.ID) error {
	r, err := at.Record(ctx, id)
	switch {
	case registry.KindOf(err) == registry.Misdirected:
		s.Say("provider %s is in another country, which this registry cannot look up yet, "+
			"so it was not checked whether the provider exists", id)
	case registry.KindOf(err) == registry.NotFound:
		s.Say("WARNING: --provider %s is not known to the registry, so the strand will not resolve: "+
			"see dcann org list --role provider", id)
	case err != nil:
		return fmt.Errorf("--provider: %w", err)
	case !slices.Contains(render.Shown(r).Roles, string(registry.RoleProvider)):
		s.Say("WARNING: --provider %s is not an organisation with the role provider, so the strand will not resolve: "+
			"see dcann org list --role provider", id)
	}
	return nil
}
