package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// The requests follow the HTTP(S) binding of DID Resolution. The table has two placeholders: "DID" is a passport with the
// services strand-1 and strand-2, and "NOBODY" is a DID without a record.
func TestDIDResolutionConformsToHTTPBinding(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		provider := f.provider("https://vault.example/")
		holder, disclosures := f.passport(provider, provider)
		for _, d := range disclosures {
			provider.accept(holder, d, true)
		}

		id := string(holder.id)
		placeholders := strings.NewReplacer("DID", id, "NOBODY", id[:len(id)-52]+strings.Repeat("a", 52))
		const firstServiceURL = "https://vault.example/s/a/"

		for name, c := range map[string]struct {
			path, accept string
			postType     string // the POST's media type; "none" for a POST without one; "" for a GET
			body         string
			status       int
			mediaType    string
			code         wire.ResolutionCode // the expected error, if any
			location     string
			has, lacks   []string // substrings of the response body
		}{
			// An error is returned in the result format that the request asked for. In a path, %23 is "#" and %3F is "?".
			"dereferencing what is no DID URL": {path: "hello", accept: wire.TypeDereferenced,
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"dereferencing a DID of no form": {path: "did:dcann:zz:b", accept: wire.TypeDereferenced,
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"dereferencing another method": {path: "did:web:x", accept: wire.TypeDereferenced,
				status: 501, mediaType: wire.TypeDereferenced, code: wire.MethodNotSupported},
			"dereferencing what is not there": {path: "NOBODY", accept: wire.TypeDereferenced,
				status: 404, mediaType: wire.TypeDereferenced, code: wire.DIDNotFound},
			"dereferencing with a bad option": {path: "DID?noCache=1", accept: wire.TypeDereferenced,
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidOptions},
			"dereferencing nothing": {path: "", accept: wire.TypeDereferenced,
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"the syntax of a DID URL before its method": {path: "did:web:x%3Fa=%22", accept: wire.TypeDereferenced,
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"a fragment of what is no DID": {path: "hello%23key",
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"a service of what is no DID": {path: "hello?service=x",
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"a reference without a service": {path: "DID?relativeRef=a",
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"a path": {path: "DID/path",
				status: 404, mediaType: wire.TypeDereferenced, code: wire.DIDNotFound},
			"a DID URL where a resolution result is wanted": {path: "DID/path", accept: wire.TypeResolution,
				status: 404, mediaType: wire.TypeResolution, code: wire.DIDNotFound},
			"a key as a resolution result": {path: "DID%23grant-1", accept: wire.TypeResolution,
				status: 406, mediaType: wire.TypeResolution, code: wire.RepresentationNotSupported,
				has: []string{wire.TypeDereferenced, wire.TypeDIDLD}, lacks: []string{wire.TypeResolution}},
			"a key as text": {path: "DID%23grant-1", accept: "text/plain",
				status: 406, mediaType: wire.TypeDereferenced, code: wire.RepresentationNotSupported,
				has: []string{wire.TypeDereferenced, wire.TypeDIDLD}, lacks: []string{wire.TypeResolution}},
			"a DID as text": {path: "DID", accept: "text/plain",
				status: 406, mediaType: wire.TypeResolution, code: wire.RepresentationNotSupported,
				has: []string{wire.TypeResolution, wire.TypeDereferenced}},
			"what is no DID, before a query that is none": {path: "hello?a=%zz",
				status: 400, mediaType: wire.TypeResolution, code: wire.InvalidDID},

			// Selecting a service redirects to its endpoint, with relativeRef appended.
			"a service by its fragment":    {path: "DID?service=strand-1", status: 303, location: firstServiceURL},
			"a service by a relative id":   {path: "DID?service=%23strand-1", status: 303, location: firstServiceURL},
			"a service by its absolute id": {path: "DID?service=DID%23strand-1", status: 303, location: firstServiceURL},
			"a service of another DID": {path: "DID?service=did:x:y%23strand-1",
				status: 404, mediaType: wire.TypeDereferenced, code: wire.DIDNotFound},
			"a service without a name": {path: "DID?service=%23",
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"a service by half an id": {path: "DID?service=DIDstrand-1",
				status: 404, mediaType: wire.TypeDereferenced, code: wire.DIDNotFound},
			"a service as a list of URLs": {path: "DID?service=strand-1&relativeRef=b", accept: "text/uri-list",
				status: 303, location: firstServiceURL + "b"},
			"a service in a result":     {path: "DID?service=strand-1", accept: wire.TypeDereferenced, status: 303, location: firstServiceURL},
			"a service as a resolution": {path: "DID?service=strand-1", accept: wire.TypeResolution, status: 303, location: firstServiceURL},
			"a service with a fragment": {path: "DID%3Fservice=strand-1%26relativeRef=b%23c", status: 303, location: firstServiceURL + "b#c"},
			"a service with two fragments": {path: "DID%3Fservice=strand-1%26relativeRef=b%2523d%23c",
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			// A client that accepts a DID document gets one with only the selected service, and no redirect.
			"the document with one service": {path: "DID?service=strand-2", accept: wire.TypeDID,
				status: 200, mediaType: wire.TypeDID,
				has: []string{`"id":"DID"`, `#strand-2","type":"DataVault"`, `#grant-1"`}, lacks: []string{"#strand-1"}},
			"the same as JSON": {path: "DID?service=%23strand-2", accept: wire.TypeDIDJSON,
				status: 200, mediaType: wire.TypeDIDJSON, has: []string{"#strand-2"}, lacks: []string{"#strand-1", "@context"}},
			"a service of such a document": {path: "DID%3Fservice=strand-2%23strand-2", accept: wire.TypeDID,
				status: 200, mediaType: wire.TypeDID, has: []string{`"id":"DID#strand-2"`}, lacks: []string{"#grant-1"}},
			"a service that is not in it": {path: "DID%3Fservice=strand-2%23strand-1", accept: wire.TypeDID,
				status: 404, mediaType: wire.TypeDereferenced, code: wire.DIDNotFound},
			"a document without such service": {path: "DID?service=nothing", accept: wire.TypeDID,
				status: 404, mediaType: wire.TypeDereferenced, code: wire.DIDNotFound},

			// relativeRef must stay within the service's URL. This is checked before the DID is looked up.
			"a document and a reference to another host": {path: "DID?service=strand-1&relativeRef=http://evil/", accept: wire.TypeDID,
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"a document and a reference out of the service": {path: "DID?service=strand-1&relativeRef=../x", accept: wire.TypeDID,
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
			"a bad reference before existence": {path: "NOBODY?service=strand-1&relativeRef=http://evil/",
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},

			// These cases concern time. A versionTime before the passport's creation finds nothing.
			"a document that was never updated": {
				path:      "DID",
				status:    200,
				mediaType: wire.TypeResolution,
				has:       []string{`"created"`},
				lacks:     []string{`"updated"`},
			},
			"before 1970": {
				path:      "DID?versionTime=1969-12-31T23:59:59Z",
				status:    404,
				mediaType: wire.TypeResolution,
				code:      wire.DIDNotFound,
			},
			"at the first second of 1970": {
				path:      "DID?versionTime=1970-01-01T00:00:00Z",
				status:    404,
				mediaType: wire.TypeResolution,
				code:      wire.DIDNotFound,
			},
			"long before": {
				path:      "DID?versionTime=0001-01-01T00:00:00Z",
				status:    404,
				mediaType: wire.TypeResolution,
				code:      wire.DIDNotFound,
			},

			// A POST carries the options in its body.
			"POST with options for resolving": {
				path:      "DID",
				postType:  wire.TypeResolution,
				body:      `{"noCache":true}`,
				status:    200,
				mediaType: wire.TypeResolution,
			},
			"POST with options for dereferencing": {path: "DID", postType: wire.TypeDereferenced, accept: wire.TypeDereferenced, body: `{"noCache":true}`,
				status: 200, mediaType: wire.TypeDereferenced},
			"POST with an option of no form": {path: "DID", postType: wire.TypeResolution, body: `{"noCache":1}`,
				status: 400, mediaType: wire.TypeResolution, code: wire.InvalidOptions},
			"POST without a body":            {path: "DID", postType: "none", status: 200, mediaType: wire.TypeResolution},
			"POST without a body, of a type": {path: "DID", postType: wire.TypeResolution, status: 200, mediaType: wire.TypeResolution},
			"POST of text":                   {path: "DID", postType: "text/plain", body: `{}`, status: 415, mediaType: wire.TypeProblem},
			"POST of a body without a type": {path: "DID", postType: "none", body: `{"noCache":1}`,
				status: 400, mediaType: wire.TypeResolution, code: wire.InvalidOptions},
			"POST to what is no DID URL": {path: "hello", postType: wire.TypeJSON, accept: wire.TypeDereferenced, body: `{"hello":1}`,
				status: 400, mediaType: wire.TypeDereferenced, code: wire.InvalidDIDURL},
		} {
			t.Log(name)
			method := http.MethodGet
			headers := []string{"Accept", c.accept}
			if c.postType != "" {
				method = http.MethodPost
			}
			if c.postType != "" && c.postType != "none" {
				headers = append(headers, "Content-Type", c.postType)
			}

			a := f.do(method, wire.PathIdentifiers+placeholders.Replace(c.path), []byte(c.body), headers...).want(t, c.status)
			if c.code != "" {
				expectResolutionError(t, a, c.code)
			}
			if got := a.Header.Get("Content-Type"); got != c.mediaType {
				t.Errorf("%s: got Content-Type %s, want %s: %s", name, got, c.mediaType, a.body)
			}
			if got := a.Header.Get("Location"); got != c.location || c.location != "" && len(a.body) > 0 {
				t.Errorf("%s: got Location %q and %d bytes of body, want %q, and no body in a redirect", name, got, len(a.body), c.location)
			}

			for _, words := range c.has {
				if !strings.Contains(string(a.body), placeholders.Replace(words)) {
					t.Errorf("%s: the body lacks %s: %s", name, words, a.body)
				}
			}

			for _, words := range c.lacks {
				if strings.Contains(string(a.body), placeholders.Replace(words)) {
					t.Errorf("%s: the body must not contain %s: %s", name, words, a.body)
				}
			}
		}
	})
}
