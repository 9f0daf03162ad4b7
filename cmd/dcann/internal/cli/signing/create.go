package signing

import (
	"context"
	"fmt"
	"slices"

	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
)

// CreateRecord signs and submits the operation that creates the record. It adds decoys to a passport. An empty country defaults
// to the registry's country. An organisation's jurisdiction defaults to the country in which the organisation is created. If an
// organisation has already registered with the same record, CreateRecord submits nothing and returns the earlier result.
func CreateRecord(ctx context.Context, p *Prompt, record *registry.Record, rotationKeys []string, signingKeyFile, country string,
	disclosures []registry.Disclosure) (client.Result, error) {
	s := p.Session
	keys, strongest, err := s.Keyring().ResolveRotationKeys(rotationKeys)
	if err != nil {
		return client.Result{}, err
	}
	record.Rotation = keys
	switch {
	case signingKeyFile != "":
		key, err := s.Keyring().LoadSigner(signingKeyFile)
		if err != nil {
			return client.Result{}, err
		}
		strongest = &key
	case strongest == nil:
		return client.Result{}, errtag.Usagef("no key to sign with: give a key file in --rotation, or --key")
	}

	sign := func(ctx context.Context, at Context) (wallet.Letter, error) {
		for _, d := range disclosures {
			if err := p.CheckProviderIsRegistered(ctx, at, d.Strand.Provider); err != nil {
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
	_, result, err := SignAndSubmit(ctx, s, Submission{Key: *strongest, Sign: sign})
	return result, err
}

// YesFlagHelpForNewStrand is the help of --yes for a command that adds a strand.
const YesFlagHelpForNewStrand = "add the strand even if --provider is not a provider yet, or the wallet cannot save it"

// CheckProviderIsRegistered rejects a providerID that is not a registered provider, because nobody could accept a strand with a
// mistyped provider. With --yes it only warns, because the provider may register later. The check is skipped if the registry
// cannot redirect to the provider's country.
func (p *Prompt) CheckProviderIsRegistered(ctx context.Context, signCtx Context, providerID registry.ID) error {
	var problem string
	r, err := signCtx.Record(ctx, providerID)
	switch {
	case registry.KindOf(err) == registry.Misdirected:
		p.Session.Say("provider %s is in another country, which this registry cannot look up yet, "+
			"so it was not checked whether the provider exists", providerID)
		return nil
	case registry.KindOf(err) == registry.NotFound:
		problem = "is not known to the registry"
	case err != nil:
		return fmt.Errorf("--provider: %w", err)
	case !slices.Contains(render.DecodeFieldsForDisplay(r).Roles, string(registry.RoleProvider)):
		problem = "is not an organisation with the role provider"
	default:
		return nil
	}

	if !p.Session.Yes {
		return errtag.Usagef("--provider %s %s, so the strand would not resolve, and nothing was signed: "+
			"see dcann org list --role provider. If it will become a provider later, add --yes", providerID, problem)
	}
	p.Session.Say("WARNING: --provider %s %s, so the strand will not resolve: see dcann org list --role provider", providerID, problem)
	return nil
}
