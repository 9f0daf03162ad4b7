package resolver

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// FormerEndpoint is an endpoint that used to be listed first in its record. The zero value means that there is none.
type FormerEndpoint struct {
	URL      string    `json:"url"`
	Replaced wire.Time `json:"replaced"` // the registry time at which another endpoint became the first
}

// formerEndpoint derives Result.FormerEndpoint from a history. It ignores undone operations.
//
// An endpoint that is replaced by one with a different protocol does not count. It may be a third party's WebDAV server
// that the provider has since put a gate in front of. That server could replay any assertions that it still receives.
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
