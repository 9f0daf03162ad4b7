package explorer

import (
	"context"
	"errors"
	"net/http"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

const (
	perPage      = 20
	proofsAtOnce = 4
)

// organisations shows a page of the accredited organisations. The list is a node's word, and each row is proved.
// So a node can leave an organisation out, but cannot add or alter one.
func (e visit) organisations(ctx context.Context, c country, name, after string) page {
	if e.ask(c.Code) != nil {
		return busy
	}

	var listed wire.OrganisationPage
	name = input.Trim(name)
	err := e.atANode(ctx, c, func(node *client.Client, _ resolver.Registry) (err error) {
		listed, err = node.Organisations(ctx, wire.OrganisationQuery{Status: registry.OrgActive, Name: name, After: after, Limit: perPage})
		return err
	})
	switch {
	case errors.Is(err, registry.Invalid):
		return message(http.StatusBadRequest, "Not a name", "No organisation can have this name. Type how its name begins.")
	case err != nil:
		return message(http.StatusServiceUnavailable, "No list now", e.unproved(ctx, c))
	}

	content := struct {
		country
		Name, Next string
		Proved     []*resolver.Result
		Unproved   int
	}{country: c, Name: name, Next: listed.Next}

	found := make([]*resolver.Result, min(len(listed.Organisations), perPage))
	var work errgroup.Group
	work.SetLimit(proofsAtOnce)
	for i := range found {
		work.Go(func() (err error) {
			found[i], err = e.prove(ctx, listed.Organisations[i])
			return err
		})
	}
	if errors.Is(work.Wait(), errBusy) {
		return busy
	}

	for _, r := range found {
		if accredited(r) && r.ID.Country() == c.Code {
			content.Proved = append(content.Proved, r)
		} else {
			content.Unproved++
		}
	}
	return page{template: "organisations", Title: "Accredited in " + countryName(c.Code), Content: content}
}

// prove asks the registry again if the resolver's cache differs from what a node has said.
func (e visit) prove(ctx context.Context, said wire.Record) (*resolver.Result, error) {
	q := resolver.Query{RecordOnly: true, Miss: e.ask}
	r, err := e.config.Resolver.Find(ctx, string(said.ID), q)
	if err == nil && (r.Head != said.Head || !accredited(r)) {
		q.Fresh = true
		return e.config.Resolver.Find(ctx, string(said.ID), q)
	}
	return r, err
}

func accredited(r *resolver.Result) bool {
	return r != nil && r.Record != nil && r.Organisation != nil && r.Organisation.Status == registry.OrgActive
}

// unproved says why a country gives no answer.
func (e *Explorer) unproved(ctx context.Context, c country) string {
	if h := e.healthOf(ctx, c); h.Tone != "good" {
		return "The registry of " + countryName(c.Code) + " gives no answer that counts. " + h.Sentence
	}
	return "The registry of " + countryName(c.Code) + " does not answer. Try again later."
}

// lookUp shows one record, or its absence, with what the proof says.
func (e visit) lookUp(ctx context.Context, typed string) page {
	id, err := input.ID(typed)
	if err != nil {
		return message(http.StatusBadRequest, "Not an identifier",
			"An identifier begins with did:dcann: and has 69 characters. Nobody can be found by name. ("+err.Error()+")")
	}

	r, err := e.config.Resolver.Find(ctx, string(id), resolver.Query{Miss: e.ask})
	status := http.StatusOK
	if refusal, ok := errors.AsType[*resolver.Error](err); ok && refusal.Result != nil {
		r = refusal.Result
		err = nil
		if refusal.Kind == resolver.Absent {
			status = http.StatusNotFound
		}
	}

	c, known := e.country(string(id.Country()))
	switch {
	case errors.Is(err, errBusy):
		return busy
	case err != nil && !known && e.config.Zone() != nil:
		return message(http.StatusNotFound, "Not in the network",
			"The root zone does not list "+countryName(id.Country())+", so nothing of this identifier can be proved.")
	case err != nil && !known:
		return message(http.StatusNotFound, "Another country",
			"This server has no keys of "+countryName(id.Country())+", so it cannot prove anything of this identifier.")
	case errors.Is(err, resolver.Unverifiable):
		return message(http.StatusBadGateway, "A wrong proof", "The registry's answer for this identifier does not verify, so it is not shown.")
	case err != nil:
		return message(http.StatusServiceUnavailable, "No proof now", e.unproved(ctx, c))
	}

	home, _ := proof.SplitOrigin(r.Proof.Origin)
	return page{template: "record", status: status, Title: titleOf(r), Content: struct {
		*resolver.Result
		Asked registry.ID
		Home  registry.Country
		Basis string
	}{r, id, home, e.basis()}}
}

func titleOf(r *resolver.Result) string {
	switch record := r.Content(); {
	case r.Status == "":
		return "No such record"
	case record != nil && record.Name != "":
		return record.Name
	case r.Kind == registry.Organisation:
		return "An organisation"
	}
	return "A data passport"
}
