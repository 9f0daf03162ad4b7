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

// acceptor submits the provider's acceptances of public strands to the holders' registries.
type acceptor struct {
	provider  *provider
	trust     resolver.Trust
	transport http.RoundTripper // the resolver's
	now       func() time.Time
	log       *slog.Logger
}

// accept tells the passport's registry that the provider holds the public strand of a place. It does nothing
// if the registry knows that, or if the provider has withdrawn. A granted strand gets no acceptance: its time would
// tie the strand to the holder's update.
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
	own, err := ar.registryOf(ctx, by.ID.Country())
	if err != nil {
		return err
	}
	_, pages, err := own.Bundle(ctx, by.ID, proof.Query{}, true)
	if err != nil {
		return err
	}
	_, err = home.SubmitWith(ctx, wire.PathAcceptances, statement.Compact(), pages)
	return err
}

// registryOf returns a client for the nodes that the gate's resolver asks. It shares their connections.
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
