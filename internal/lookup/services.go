package lookup

import (
	"fmt"
	"iter"
	"strconv"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file finds and renders the services of a DID document.
//
// A passport's services are its strands. A strand points to a part of the holder's data, in a vault that a provider runs. A
// strand is "withheld" if its URL must not be shown, for example because its provider is suspended.

// service is an entry in the services of a DID document: a strand of a passport, or an endpoint of a provider.
type service struct {
	fragment string       // the fragment of the service's id
	strand   *view.Strand // nil for a provider's endpoint
	endpoint registry.Endpoint
}

// The function services yields the services of a DID document. For a passport, these are the public strands that are not
// withheld. For an active provider, these are its endpoints. If onlyService is not empty, only the service with that fragment is
// yielded.
func services(v *view.Record, onlyService string) iter.Seq[service] {
	return func(yield func(service) bool) {
		for i := range v.Strands {
			s := &v.Strands[i]
			withheld := s.Withheld != "" || len(s.Endpoints) == 0
			if withheld || onlyService != "" && onlyService != s.Strand.ID {
				continue
			}
			if !yield(service{fragment: s.Strand.ID, strand: s}) {
				return
			}
		}

		for i, e := range providerEndpoints(v) {
			// A key's ID never contains a dot, so this fragment cannot collide with a key's fragment.
			fragment := "endpoint." + strconv.Itoa(i+1)
			if (onlyService == "" || onlyService == fragment) && !yield(service{fragment: fragment, endpoint: e}) {
				return
			}
		}
	}
}

func findService(v *view.Record, fragment string) (found service, ok bool) {
	for e := range services(v, fragment) {
		return e, true
	}
	return found, false
}

// unprovedServices lists the reasons why a resolver may lack a proof for a strand. Each reason maps to the error kind that a
// request for the strand's service gets.
//
// A strand's provider may be registered in a different country from the passport. If a resolver gets no proof from that country,
// it withholds the strand, and cannot tell whether the service exists. These reasons never occur on a node.
var unprovedServices = map[registry.Withheld]registry.Kind{registry.CountryUnreachable: registry.Unavailable,
	registry.CountrySuspended: registry.Suspended, registry.CountryUnverifiable: registry.Unverifiable}

// MissingServiceReason returns the reason why v's DID document may be missing a service, or "" if the document is complete. If
// several strands are withheld, a reason in unprovedServices takes precedence over registry.ProviderForeign.
func MissingServiceReason(v *view.Record) (reason registry.Withheld) {
	if v.Status != registry.Active { // there is no document
		return ""
	}

	for i := range v.Strands {
		switch withheld := v.Strands[i].Withheld; {
		case withheld == registry.ProviderForeign:
			reason = withheld
		case withheld != "" && unprovedServices[withheld] != "":
			return withheld
		}
	}
	return reason
}

// missingPart returns the error for a service or a fragment that the document lacks. The error is "not found" only if this server
// knows that the service does not exist.
func missingPart(v *view.Record, fragment, detail string) error {
	for i := range v.Strands {
		s := &v.Strands[i]
		if s.Strand.ID != fragment || s.Withheld == "" {
			continue
		}

		withheld := fmt.Sprintf("the service %s is withheld (%s)", quoted(fragment), s.Withheld)
		country := s.Strand.Provider.Country()
		switch kind := unprovedServices[s.Withheld]; {
		case kind != "":
			return registry.Errorf(kind, "%s: there is no proof from country %s, where its provider is", withheld, country)
		case s.Withheld == registry.ProviderForeign:
			return refused(wire.FeatureNotSupported, fmt.Sprintf("%s: its provider is in country %s, which this server does not "+
				"cover: use a resolver that covers both countries", withheld, country))
		}
		return refused(wire.DIDNotFound, withheld)
	}
	return refused(wire.DIDNotFound, detail)
}

// providerEndpoints returns the endpoints of an organisation whose accreditation is active. The endpoints of a pending or
// suspended provider are withheld, because a DID document has no way to express that status.
func providerEndpoints(v *view.Record) []registry.Endpoint {
	o := v.Organisation
	if o == nil || o.Record == nil || o.OrgStatus != registry.OrgActive {
		return nil
	}
	return o.Record.Endpoints
}

// url returns the service's URL. If the service has several endpoints, it uses the first.
func (e *service) url() string {
	if e.strand != nil {
		return e.strand.Strand.Endpoint(e.strand.Endpoints[0])
	}
	return e.endpoint.URL
}

// inDocumentOf returns the service's entry in the DID document of id.
func (e *service) inDocumentOf(id registry.ID) wire.Service {
	if e.strand == nil {
		return wire.Service{ID: fragmentURL(id, e.fragment), Type: wire.ServiceProvider, Endpoint: wire.Endpoints{e.endpoint.URL},
			Protocol: e.endpoint.Protocol}
	}

	vault := wire.Service{ID: fragmentURL(id, e.fragment), Type: wire.ServiceVault}
	for _, endpoint := range e.strand.Endpoints {
		vault.Endpoint = append(vault.Endpoint, e.strand.Strand.Endpoint(endpoint))
	}
	return vault
}
