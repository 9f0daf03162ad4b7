package folders

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	registryclient "github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// This file confirms to a registry that this vault stores a holder's strand.

// AcceptanceSubmitter signs acceptances and submits them to the holders' registries. An acceptance is the provider's public
// statement that it stores a strand.
type AcceptanceSubmitter struct {
	Provider  *lookups.Provider
	Trust     resolver.Trust
	Transport http.RoundTripper // shared with the gate's resolver
	abroad    registryclient.AcceptanceSender
	Now       func() time.Time
	Log       *slog.Logger
}

// The method accept submits an acceptance for the public strand of the folder p. It does nothing if the registry already has an
// acceptance, or if the provider has withdrawn the acceptance.
//
// A private strand gets no acceptance, because the holder's record hides which provider stores the strand. An acceptance would
// appear in the log seconds after the strand was added, and so reveal the provider.
func (ar *AcceptanceSubmitter) accept(ctx context.Context, holder *lookups.ResolvedRecord, p *rows.Folder) error {
	listed := p.FindRegisteredStrand(holder.Record)
	if listed == nil || !listed.Public {
		return nil
	}

	for _, s := range holder.Strands {
		if s.Digest != listed.Digest || s.Accepted || s.Withheld == registry.Withdrawn {
			continue
		}

		if err := ar.Provider.RequireActive(ctx); err != nil {
			return err
		}
		if err := ar.submit(ctx, holder, s.Digest); err != nil {
			ar.Log.Warn("the registry did not store the provider's acceptance of a strand", "country", holder.Home, "error", err)
			return &grant.Error{Reason: vault.Unavailable, RetryAfter: 5 * time.Second,
				Detail: "the vault has stored the strand, but could not confirm it to the registry: try again"}
		}
	}

	return nil
}

// The method submit signs an acceptance of a strand, and sends it to the registry of the holder's country.
func (ar *AcceptanceSubmitter) submit(ctx context.Context, holder *lookups.ResolvedRecord, strand registry.Digest) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()

	signer := ar.Provider.Signer()
	statement, err := registry.AcceptanceContent{Iss: signer.ID, Sub: holder.ID, Strand: strand, Accepted: new(true),
		Iat: ar.Now().Unix()}.Sign(signer.Key, signer.KeyID)
	if err != nil {
		return err
	}

	holderRegistry, err := ar.registryOf(ctx, holder.Home)
	if err != nil {
		return err
	}
	if holder.Home == signer.ID.Country() {
		_, err = holderRegistry.Submit(ctx, []byte(statement.Compact()))
		return err
	}

	_, err = ar.abroad.Submit(ctx, holderRegistry, signer.ID, []byte(statement.Compact()), ar.fetchBundle)
	return err
}

// fetchBundle returns the proof of the provider's record, which a registry in another country needs.
func (ar *AcceptanceSubmitter) fetchBundle(ctx context.Context) ([]byte, error) {
	home, err := ar.registryOf(ctx, ar.Provider.ID.Country())
	if err != nil {
		return nil, err
	}

	const awaitPublication = true // makes the node respond only once its latest changes are published
	_, pages, err := home.Bundle(ctx, ar.Provider.ID, proof.Query{}, awaitPublication)
	return pages, err
}

// registryOf returns a client for a country's registry. It uses the same nodes and connections as the gate's resolver.
func (ar *AcceptanceSubmitter) registryOf(ctx context.Context, country registry.Country) (*registryclient.Client, error) {
	r, err := ar.Trust.Registry(ctx, country)
	if err != nil {
		return nil, err
	}
	if len(r.Nodes) == 0 {
		return nil, errors.New("the gate knows no registry address for this country: check the settings 'trust' and 'registry'")
	}

	transport := cmp.Or(r.Transport, ar.Transport)
	return registryclient.New(strings.Join(r.Nodes, ","), registryclient.Options{Transport: transport})
}
