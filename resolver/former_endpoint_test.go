package resolver

import (
	"testing"

	"github.com/dcann/dcann/registry"
)

func TestFormerEndpointIsDerivedFromHistory(t *testing.T) {
	oldGate := registry.Endpoint{Protocol: registry.ProtocolHTTP, URL: "https://old.example/"}
	newGate := registry.Endpoint{Protocol: registry.ProtocolHTTP, URL: "https://new.example/"}
	webDAV := registry.Endpoint{Protocol: "urn:ietf:rfc:4918", URL: "https://dav.example/"}

	tests := map[string]struct {
		versions [][]registry.Endpoint
		want     string
	}{
		"a gate moves":             {[][]registry.Endpoint{{oldGate, webDAV}, {newGate, webDAV, oldGate}}, oldGate.URL},
		"a gate is put in front":   {[][]registry.Endpoint{{webDAV}, {newGate, webDAV}}, ""},
		"a wrong order is changed": {[][]registry.Endpoint{{oldGate}, {webDAV, oldGate}, {oldGate, webDAV}}, ""},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var history []registry.Accepted
			for _, endpoints := range test.versions {
				content := registry.Content{Record: &registry.Record{Endpoints: endpoints}}
				history = append(history, registry.Accepted{Operation: &registry.Operation{Content: content}})
			}

			if got := formerEndpoint(history).URL; got != test.want {
				t.Errorf("got the former endpoint %q, want %q", got, test.want)
			}
		})
	}
}
