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
func formerEndpoint(operations []registry.Accepted) (former FormerEndpoint) {
	var first string
	for _, o := range operations {
		if o.Undone {
			continue
		}

		record := o.Operation.Record
		if record == nil || len(record.Endpoints) == 0 {
			first = ""
			former = FormerEndpoint{}
			continue
		}

		if record.Endpoints[0].URL != first {
			former = FormerEndpoint{URL: first, Replaced: wire.Time(o.Time)}
			first = record.Endpoints[0].URL
		}
		if !slices.ContainsFunc(record.Endpoints, func(e registry.Endpoint) bool { return e.URL == former.URL }) {
			former = FormerEndpoint{}
		}
	}
	return former
}
