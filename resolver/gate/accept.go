package gate

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	registryclient "github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// acceptor signs acceptances and submits them to the holders' registries. An acceptance is the provider's public statement
// that it stores a strand.
type acceptor struct {
	provider  *provider
	trust     resolver.Trust
	transport http.RoundTripper // shared with the gate's resolver
	now       func() time.Time
	log       *slog.Logger
}

// accept submits an acceptance for the public strand of the place p. It does nothing if the registry has one already, or if
// the provider has withdrawn it. A strand that is not public gets no acceptance, because the acceptance's timestamp would
// link the strand to the holder's update.
func (ar *acceptor) accept(ctx context.Context, holder *party, p *place) error {
	in := p.inRecord(holder.Record)
	if in == nil || !in.Public {
		return nil
	}

	for _, s := range holder.strands {
		if s.Digest != in.Digest || s.Accepted || s.Withheld == registry.Withdrawn {
			continue
		}

		if err := ar.provider.requireActive(ctx); err != nil {
			return err
		}
		if err := ar.submit(ctx, holder, s.Digest); err != nil {
			ar.log.Warn("the registry did not store the provider's acceptance of a strand", "country", holder.home, "error", err)
			return &grant.Error{Reason: vault.Unavailable, RetryAfter: 5 * time.Second,
				Detail: "the vault has stored the strand, but could not confirm it to the registry: try again"}
		}
	}

	return nil
}

// submit signs an acceptance of a strand, and sends it to the registry of the holder's country.
func (ar *acceptor) submit(ctx context.Context, holder *party, strand registry.Digest) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()

	by := ar.provider.signer()
	statement, err := registry.AcceptanceContent{Iss: by.ID, Sub: holder.id, Strand: strand, Accepted: new(true),
		Iat: ar.now().Unix()}.Sign(by.Key, by.KeyID)
	if err != nil {
		return err
	}

	home, err := ar.registryOf(ctx, holder.home)
	if err != nil {
		return err
	}
	if holder.home == by.ID.Country() {
		_, err = home.Submit(ctx, []byte(statement.Compact()))
		return err
	}

	// A registry in another country also needs a proof of the provider's record.
	storeRow, err := ar.registryOf(ctx, by.ID.Country())
	if err != nil {
		return err
	}
	_, pages, err := storeRow.Bundle(ctx, by.ID, proof.Query{}, true)
	if err != nil {
		return err
	}
	_, err = home.SubmitWith(ctx, wire.PathAcceptances, statement.Compact(), pages)
	return err
}

// registryOf returns a client for a country's registry. It uses the same nodes and connections as the gate's resolver.
func (ar *acceptor) registryOf(ctx context.Context, country registry.Country) (*registryclient.Client, error) {
	r, err := ar.trust.Registry(ctx, country)
	if err != nil {
		return nil, err
	}
	if len(r.Nodes) == 0 {
		return nil, errors.New("the gate knows no registry address for this country: check the settings 'trust' and 'registry'")
	}

	transport := cmp.Or(r.Transport, ar.transport)
	return registryclient.New(strings.Join(r.Nodes, ","), registryclient.Options{Transport: transport})
}
