package explorer

import (
	"context"
	"net/http"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// orders is a registry's published list of organisations whose details it withholds, or the error from fetching that list.
type orders struct {
	withheld []wire.Withholding
	err      error
}

// withheldRecord is the only data that the page of a withheld organisation shows.
type withheldRecord struct {
	ID        registry.ID
	Status    orgStatus // with Reason left empty
	Reference string    // empty if the registry could not be queried
}

// withheldPage returns the page to show instead of an organisation's record, if the registry withholds that record. The explorer
// honours the registry's list of withheld records only for organisations that are provably suspended or revoked. A registry
// therefore cannot hide a passport or an accredited organisation.
func (e *Explorer) withheldPage(ctx context.Context, c country, r *resolver.Result) (_ page, withheld bool) {
	if r.Organisation == nil || !wire.MayWithhold(r.Organisation.Status) {
		return page{}, false
	}

	content := withheldRecord{ID: r.ID, Status: decided(r.Organisation.Status, "")}
	published := e.ordersOf(ctx, c)
	if published.err != nil {
		return page{template: "withheld", status: http.StatusServiceUnavailable, Title: "Organisation", Content: content}, true
	}

	for _, w := range published.withheld {
		if w.ID == r.ID {
			content.Reference = w.Reference
			return page{template: "withheld", Title: "Organisation details withheld", Content: content}, true
		}
	}
	return page{}, false
}

func (e *Explorer) ordersOf(ctx context.Context, c country) orders {
	return e.orders.get(ctx, c.Code, func(ctx context.Context) orders {
		ask := func(ctx context.Context, node *client.Client, _ resolver.Registry) (wire.Registry, error) {
			return node.Registry(ctx)
		}
		described, err := queryAnyNode(ctx, e, c, ask)
		return orders{described.Withheld, err}
	})
}
