package resolver

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// FormerEndpoint is a provider's previous primary endpoint, that is, the one that its record listed first before a change. The
// zero value means that there is none.
type FormerEndpoint struct {
	URL      string    `json:"url"`
	Replaced wire.Time `json:"replaced"` // the registry time at which another URL became the provider's first endpoint
}

// formerEndpoint derives Result.FormerEndpoint from a history. It ignores undone operations.
//
// It also ignores an endpoint that was replaced by one with a different protocol. The old endpoint may be a third party's WebDAV
// server, and the provider may since have put a gate in front of it. Clients must not send assertions to the old server, because
// that server could replay them.
func formerEndpoint(operations []registry.Accepted) (former FormerEndpoint) {
	var first registry.Endpoint
	for _, o := range operations {
		if o.Undone {
			continue
		}

		record := o.Operation.Record
		if record == nil || len(record.Endpoints) == 0 {
			first = registry.Endpoint{}
			former = FormerEndpoint{}
			continue
		}

		next := record.Endpoints[0]
		if next.URL != first.URL {
			former = FormerEndpoint{}
			if next.Protocol == first.Protocol {
				former = FormerEndpoint{URL: first.URL, Replaced: wire.Time(o.Time)}
			}
		}
		first = next

		if !slices.ContainsFunc(record.Endpoints, func(e registry.Endpoint) bool { return e.URL == former.URL }) {
			former = FormerEndpoint{}
		}
	}
	return former
}
