package resolver

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// FormerEndpoint is an endpoint that was the first in its record. It is zero if there is none.
type FormerEndpoint struct {
	URL      string    `json:"url"`
	Replaced wire.Time `json:"replaced"` // the registry time at which another endpoint became the first
}

// formerEndpoint derives Result.FormerEndpoint from a history. Operations that were undone do not count.
//
// An endpoint that gives way to one of another protocol has not moved. It may be somebody else's WebDAV server, in front of which
// the provider has listed a gate, and that server could replay the assertions that it still receives.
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
