package explorer

import (
	"context"
	"net/http"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// orders are the organisations that a country withholds, as its registry publishes them.
type orders struct {
	withheld []wire.Withholding
	err      error
}

// withheldRecord is all that is shown of a withheld organisation.
type withheldRecord struct {
	ID        registry.ID
	Status    orgStatus // without a reason
	Reference string    // empty if the registry could not be asked
}

// withheldPage returns the page that replaces an organisation's, if its registry withholds it. The registry's word counts only
// if the suspension or revocation is proved, so it can hide neither a passport nor an accredited organisation.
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
		described, err := atANode(ctx, e, c, ask)
		return orders{described.Withheld, err}
	})
}
