package api

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func decodeResolution(t testing.TB, a answer) wire.Resolution {
	t.Helper()
	var r wire.Resolution
	if got := a.Header.Get("Content-Type"); got != wire.TypeResolution {
		t.Fatalf("%s: got Content-Type %s, want a resolution result: %s", a.Request.URL, got, a.body)
	}
	decode(t, a.body, &r)
	return r
}

// expectResolutionError checks the status and the code of a DID Resolution error, and that the missing objects are null.
func expectResolutionError(t testing.TB, a answer, code wire.ResolutionCode) {
	t.Helper()
	a.want(t, code.Status())
	if a.Header.Get("Content-Type") == wire.TypeDereferenced {
		var d wire.Dereferencing
		decode(t, a.body, &d)
		if d.Metadata.Error == nil || d.Metadata.Error.Type != wire.ResolutionBase+string(code) ||
			string(d.Content) != "null" || !strings.Contains(string(a.body), `"contentMetadata":{}`) {
			t.Fatalf("%s: got %s, want %s", a.Request.URL, a.body, code)
		}
		return
	}

	r := decodeResolution(t, a)
	if r.Metadata.Error == nil || r.Metadata.Error.Type != wire.ResolutionBase+string(code) ||
		string(r.Document) != "null" || !strings.Contains(string(a.body), `"didDocumentMetadata":{}`) {
		t.Fatalf("%s: got %s, want %s", a.Request.URL, a.body, code)
	}
}

// A passport and a provider resolve to DID documents with their keys and services. The fixture gives the passport the
// keys grant-1 and auth-1, and strand-1 at the path s/a. It gives the provider the key sign-1.
func TestResolveReturnsDIDDocumentWithKeysAndServices(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, provider, _ := f.passportWithProvider("https://vault.example/")
		path := wire.PathIdentifiers + string(holder.id)

		a := f.get(path).want(t, http.StatusOK)
		r := decodeResolution(t, a)
		var doc wire.Document
		decode(t, r.Document, &doc)
		id := string(holder.id)
		if doc.ID != holder.id || string(doc.Context) != wire.ContextDID || len(doc.VerificationMethod) != 2 {
			t.Fatalf("got the document %s, want the ID %s, the DID context and two keys", r.Document, id)
		}

		key := doc.VerificationMethod[0]
		if key.ID != id+"#grant-1" || key.Type != "Multikey" || key.PublicKeyMultibase != string(holder.record.Keys[0].Key) {
			t.Errorf("got the first key %+v, want the Multikey grant-1", key)
		}
		if strings.Join(doc.AssertionMethod, " ") != id+"#grant-1" || strings.Join(doc.Authentication, " ") != id+"#auth-1" {
			t.Errorf("got assertion by %q and authentication by %q, want grant-1 and auth-1", doc.AssertionMethod, doc.Authentication)
		}
		if len(doc.Service) != 1 || doc.Service[0].ID != id+"#strand-1" || doc.Service[0].Type != "DataVault" ||
			doc.Service[0].Endpoint[0] != "https://vault.example/s/a/" {
			t.Errorf("got the services %+v, want the DataVault strand-1 at the provider's endpoint", doc.Service)
		}
		if m := r.DocumentMetadata; m.VersionID != holder.head || m.Created == "" || m.Updated != "" || m.Deactivated || m.NextVersionID != "" {
			t.Errorf("got the metadata %+v, want that of a first version %s", m, holder.head)
		}

		if r.Metadata.ContentType != wire.TypeDID {
			t.Errorf("got the resolution metadata %+v, want the content type %s", r.Metadata, wire.TypeDID)
		}

		var org wire.Document
		decode(t, decodeResolution(t, f.get(wire.PathIdentifiers+string(provider.id)).want(t, 200)).Document, &org)
		if len(org.Service) != 1 || org.Service[0].Type != "VaultProvider" || org.Service[0].Endpoint[0] != "https://vault.example/" ||
			strings.Join(org.Authentication, " ") != string(provider.id)+"#sign-1" ||
			strings.Join(org.AssertionMethod, " ") != string(provider.id)+"#sign-1" {
			t.Errorf("got the provider's document %+v, want one VaultProvider service and the key sign-1", org)
		}
	})
}

// The Accept header chooses the representation, and the query parameter "accept" overrides it.
func TestAcceptHeaderSelectsDIDRepresentation(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _, _ := f.passportWithProvider("https://vault.example/")
		path := wire.PathIdentifiers + string(holder.id)
		encoded := wire.PathIdentifiers + url.QueryEscape(string(holder.id))

		// The field "context" is a substring that the body must contain. If the field is "", the body must have no "@context"
		// member.
		for accept, want := range map[string]struct{ contentType, context string }{
			"":                    {wire.TypeResolution, "did/v1.1"},
			"*/*":                 {wire.TypeResolution, "did/v1.1"},
			wire.TypeResolution:   {wire.TypeResolution, "did/v1.1"},
			wire.TypeDID:          {wire.TypeDID, "did/v1.1"},
			wire.TypeDIDJSON:      {wire.TypeDIDJSON, ""},
			wire.TypeDIDLD:        {wire.TypeDIDLD, "multikey/v1"},
			wire.TypeDereferenced: {wire.TypeDereferenced, "did/v1.1"},
			wire.TypeJSON:         {wire.TypeJSON, "didDocumentMetadata"},
			"application/json; charset=utf-8, text/plain":     {wire.TypeJSON, "didDocumentMetadata"},
			"application/json, text/plain, */*":               {wire.TypeResolution, "did/v1.1"},
			"application/json, " + wire.TypeDID:               {wire.TypeDID, "did/v1.1"},
			"text/html;q=0.9, " + wire.TypeDIDJSON + ";q=0.2": {wire.TypeDIDJSON, ""},
		} {
			for range 2 { // the second response may come from the cache
				a := f.get(path, "Accept", accept).want(t, http.StatusOK)
				if got := a.Header.Get("Content-Type"); got != want.contentType || a.Header.Get("Vary") != "Accept" || a.Header.Get("Etag") == "" {
					t.Errorf("Accept %q: got Content-Type %s with %v, want %s with Vary and an ETag", accept, got, a.Header, want.contentType)
				}
				if has := strings.Contains(string(a.body), "@context"); has != (want.context != "") || !strings.Contains(string(a.body), want.context) {
					t.Errorf("Accept %q: got %s, want the context %q", accept, a.body, want.context)
				}
			}
			if accept != "" && !strings.Contains(accept, ",") {
				a := f.get(encoded+"?accept="+url.QueryEscape(accept), "Accept", "text/html").want(t, 200)
				if a.Header.Get("Content-Type") != want.contentType {
					t.Errorf("accept=%s: got Content-Type %s, want %s", accept, a.Header.Get("Content-Type"), want.contentType)
				}
			}
		}

		for _, fragment := range []string{"grant-1", "strand-1"} {
			a := f.get(path+"%23"+fragment, "Accept", wire.TypeJSON).want(t, 200)
			bare := f.get(path+"%23"+fragment, "Accept", wire.TypeDID).want(t, 200)
			if a.Header.Get("Content-Type") != wire.TypeJSON || string(a.body) != string(bare.body) {
				t.Errorf("%s as plain JSON: got %v and %s, want application/json and %s", fragment, a.Header, a.body, bare.body)
			}
		}
		expectResolutionError(t, f.get(path, "Accept", "text/html"), wire.RepresentationNotSupported)
		expectResolutionError(t, f.get(encoded+"?accept=text%2Fhtml"), wire.RepresentationNotSupported)
		if a := f.get(encoded).want(t, 200); a.Header.Get("Content-Type") != wire.TypeResolution {
			t.Errorf("percent-encoded DID: got %v, want a resolution result", a.Header)
		}
		if a := f.do(http.MethodHead, path, nil).want(t, 200); len(a.body) != 0 || a.ContentLength <= 0 {
			t.Errorf("HEAD: got %d bytes and Content-Length %d, want a length and no body", len(a.body), a.ContentLength)
		}
	})
}

// TestResolutionErrorsMatchSpecification provokes each error in the specification's table, in the order in which the specification checks them.
func TestResolutionErrorsMatchSpecification(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		id := string(holder.id)

		// An identifier has 69 characters, of which the first 13 are "did:dcann:zz:". Replacing the last 52 characters gives a
		// well-formed but unknown identifier.
		unknown := id[:len(id)-52] + strings.Repeat("a", 52)
		if _, err := registry.ParseID(unknown); err != nil {
			t.Fatal(err)
		}

		for name, c := range map[string]struct {
			path string
			code wire.ResolutionCode
		}{
			"nothing":                     {"", wire.InvalidDID},
			"no DID":                      {"hello", wire.InvalidDID},
			"no identifier":               {"did:dcann:", wire.InvalidDID},
			"no method":                   {"did::x", wire.InvalidDID},
			"not UTF-8":                   {"did:x:%ff", wire.InvalidDID},
			"an option that is not UTF-8": {id + "?%ff=1", wire.FeatureNotSupported},
			"a service that is not UTF-8": {id + "?service=%ff", wire.DIDNotFound},
			"a reference not UTF-8":       {id + "?service=x&relativeRef=%ff", wire.InvalidDIDURL},
			"method in capitals":          {"did:DCANN:x", wire.InvalidDID},
			"a colon at the end":          {"did:x:y:", wire.InvalidDID},
			"forbidden characters":        {"did:x:%22", wire.InvalidDID},
			"not of our form":             {"did:dcann:zz:b", wire.InvalidDID},
			"another spelling":            {strings.ToUpper(id), wire.InvalidDID},
			"capital in the suffix":       {id[:68] + "A", wire.InvalidDID},
			"country of three":            {"did:dcann:fra:" + id[13:], wire.InvalidDID},
			"another method":              {"did:web:example.com", wire.MethodNotSupported},
			"syntax before method":        {"did:web:?versionId=1", wire.InvalidDID},
			"method before options":       {"did:web:example.com?versionId=&x=1", wire.MethodNotSupported},
			"not known":                   {unknown, wire.DIDNotFound},
			"unknown option":              {id + "?hello=1", wire.FeatureNotSupported},
			"a parameter we lack":         {id + "?hl=z", wire.FeatureNotSupported},
			"unknown before invalid":      {id + "?hello=1&versionId=x", wire.FeatureNotSupported},
			"options before existence":    {unknown + "?versionId=x", wire.InvalidOptions},
			"both versions": {
				id + "?versionId=" + string(holder.head) + "&versionTime=2026-01-01T00:00:00Z",
				wire.InvalidOptions,
			},
			"versionId of no form": {id + "?versionId=1", wire.InvalidOptions},
			"versionId empty":      {id + "?versionId=", wire.InvalidOptions},
			"versionId twice": {
				id + "?versionId=" + string(holder.head) + "&versionId=" + string(holder.head),
				wire.InvalidOptions,
			},
			"versionId of another":         {id + "?versionId=" + unknown[13:], wire.DIDNotFound},
			"versionTime with fractions":   {id + "?versionTime=2026-01-01T00:00:00.5Z", wire.InvalidOptions},
			"versionTime with offset":      {id + "?versionTime=2026-01-01T00:00:00%2B01:00", wire.InvalidOptions},
			"versionTime of no form":       {id + "?versionTime=yesterday", wire.InvalidOptions},
			"versionTime before the birth": {id + "?versionTime=2020-01-01T00:00:00Z", wire.DIDNotFound},
			"noCache of no form":           {id + "?noCache=yes", wire.InvalidOptions},
			"expandRelativeUrls":           {id + "?expandRelativeUrls=1", wire.InvalidOptions},
			"consistency":                  {id + "?consistency=eventual", wire.InvalidOptions},
			"min_index":                    {id + "?min_index=-1", wire.InvalidOptions},
			"query that is none":           {id + "?versionId=%zz", wire.InvalidOptions},
			"relativeRef alone":            {id + "?relativeRef=a", wire.InvalidDIDURL},
			"no such service":              {id + "?service=nothing", wire.DIDNotFound},
			"no such fragment":             {id + "%23nothing", wire.DIDNotFound},
			"empty fragment":               {id + "%23", wire.InvalidDIDURL},
			"fragment of bad characters":   {id + "%23a%5C", wire.InvalidDIDURL},
			"a path":                       {id + "/path", wire.DIDNotFound},
			"too long":                     {id + "%3Fservice=" + strings.Repeat("a", 2048), wire.InvalidDIDURL},
			"too long, with a query":       {id + "?service=" + strings.Repeat("a", 2049-len(id+"?service=")), wire.InvalidDIDURL},
			"just short enough":            {id + "?service=" + strings.Repeat("a", 2048-len(id+"?service=")), wire.DIDNotFound},
			"accept that we lack":          {id + "?accept=text/html", wire.RepresentationNotSupported},
		} {
			t.Log(name)
			expectResolutionError(t, f.get(wire.PathIdentifiers+c.path), c.code)
		}
		expectResolutionError(t, f.get("/1.0/identifiers"), wire.InvalidDID)

		// A foreign identifier is rejected as misdirected, and the problem names its country.
		p := f.get(wire.PathIdentifiers+"did:dcann:de:"+id[13:]).problem(t, registry.Misdirected)
		if p.Country != "de" {
			t.Errorf("foreign DID: got %+v, want the country de", p)
		}
	})
}

// A deactivated DID gets 410 in every form. Only its versions from before the deactivation still resolve.
func TestDeactivatedDIDReturns410(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		first := holder.head
		path := wire.PathIdentifiers + string(holder.id)
		f.get(path).want(t, http.StatusOK)
		holder.deactivate()
		for range 2 {
			a := f.get(path).want(t, http.StatusGone)
			if r := decodeResolution(t, a); string(r.Document) != "null" || !r.DocumentMetadata.Deactivated || r.Metadata.Error != nil {
				t.Errorf("got %s, want a null document that is marked deactivated, and no error", a.body)
			}
		}

		f.get(path, "Accept", wire.TypeDIDJSON).want(t, http.StatusGone)
		f.get(path+"%23grant-1").want(t, http.StatusGone)
		f.get(path+"?service=strand-1").want(t, http.StatusGone)
		f.get(path+"?versionId="+string(first)).want(t, http.StatusOK)
		later := time.Now().Add(time.Hour).UTC().Format(wire.SecondsLayout)
		for _, q := range []string{"?versionId=" + string(holder.head), "?versionTime=" + later} {
			r := decodeResolution(t, f.get(path+q).want(t, http.StatusGone))
			if string(r.Document) != "null" || !r.DocumentMetadata.Deactivated {
				t.Errorf("query %s: got %+v, want a null document that is marked deactivated", q, r)
			}
		}
		f.get(path+"?versionTime="+later+"&service=strand-1").want(t, http.StatusGone)
	})
}

// No version of an erased record resolves, either by versionId or by versionTime.
func TestErasedDIDReturns410ForEveryVersion(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{policy: func(p *registry.Policy) { p.RecoveryWindow = 1 }})
		holder, _ := f.passport()
		first := holder.head
		holder.deactivate()
		erase := holder.sign(func(c *registry.Content) { c.Act = registry.Erase })
		testkit.Eventually(t, "the end of the time in which the deactivation can be undone", func() bool {
			return f.post(wire.PathOperations, wire.TypeOperation, erase.Bytes()).StatusCode < 300
		})

		holder.head = erase.Name
		later := time.Now().Add(time.Hour).UTC().Format(wire.SecondsLayout)
		for _, q := range []string{"", "?versionId=" + string(first), "?versionId=" + string(holder.head), "?versionTime=" + later} {
			for _, accept := range []string{"", wire.TypeDID} {
				a := f.get(wire.PathIdentifiers+string(holder.id)+q, "Accept", accept).want(t, http.StatusGone)
				if r := decodeResolution(t, a); string(r.Document) != "null" || !r.DocumentMetadata.Deactivated {
					t.Errorf("query %q: got %s, want a null document that is marked deactivated", q, a.body)
				}
			}
		}
	})
}

// versionId and versionTime select a version of the document, and its metadata links to the next one.
func TestVersionCanBeSelectedByIDOrTime(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		first := holder.head
		path := wire.PathIdentifiers + string(holder.id)
		created := decodeResolution(t, f.get(path)).DocumentMetadata.Created
		second := testkit.Key()
		holder.update(func(r *registry.Record) { r.Keys[0].Key = second.Public().Multikey() })

		old := decodeResolution(t, f.get(path+"?versionId="+string(first)).want(t, 200))
		if m := old.DocumentMetadata; m.VersionID != first || m.NextVersionID != holder.head || m.NextUpdate == "" ||
			m.Updated != "" || m.Undone || strings.Contains(string(old.Document), string(second.Public().Multikey())) {
			t.Errorf("first version: got %+v %s, want the old key and a link to the next version", m, old.Document)
		}

		now := decodeResolution(t, f.get(path+"?versionId="+string(holder.head)).want(t, 200))
		if m := now.DocumentMetadata; m.VersionID != holder.head || m.NextVersionID != "" || m.Updated == "" {
			t.Errorf("last version: got %+v, want the head, with an update time and no next version", m)
		}

		// versionTime has a resolution of one second. If the update happened in the same second as the creation, a query for the
		// creation time returns the head.
		future := time.Now().Add(time.Hour).UTC().Format(wire.SecondsLayout)
		if m := decodeResolution(t, f.get(path+"?versionTime="+future).want(t, 200)).DocumentMetadata; m.VersionID != holder.head {
			t.Errorf("version in an hour: got %+v, want the head", m)
		}
		if m := decodeResolution(t, f.get(path+"?versionTime="+created).want(t, 200)).DocumentMetadata; m.VersionID != first &&
			m.VersionID != holder.head {
			t.Errorf("version at creation: got %+v, want the first one or the head", m)
		}

		// An undone version still resolves by its versionId, and is marked as undone.
		beforeWeak := holder.head
		holder.rotation[0], holder.rotation[1] = holder.rotation[1], holder.rotation[0]
		holder.update(nil) // signed by the weaker key
		weak := holder.head
		holder.rotation[0], holder.rotation[1] = holder.rotation[1], holder.rotation[0]
		if m := decodeResolution(t, f.get(path)).DocumentMetadata; m.FinalAt == "" {
			t.Errorf("after the weaker key's update: got %+v, want a FinalAt", m)
		}

		holder.send(holder.sign(func(c *registry.Content) { c.Act, c.Undo = registry.Recover, weak }))
		if m := decodeResolution(t, f.get(path+"?versionId="+string(weak)).want(t, 200)).DocumentMetadata; !m.Undone || m.VersionID != weak {
			t.Errorf("undone version: got %+v, want it marked undone", m)
		}
		if m := decodeResolution(t, f.get(path+"?versionId="+string(beforeWeak)).want(t, 200)).DocumentMetadata; m.Undone {
			t.Errorf("version before the undone one: got %+v, want it not marked undone", m)
		}
		if m := decodeResolution(t, f.get(path)).DocumentMetadata; m.FinalAt != "" || m.VersionID != holder.head {
			t.Errorf("after the recovery: got %+v, want the head without a FinalAt", m)
		}
	})
}

// An earlier version of a document lists a strand's endpoint only while the provider currently accepts the strand.
func TestOldDIDDocumentOmitsWithdrawnServices(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		provider := f.provider("https://vault.example/")
		holder, disclosures := f.passport(provider)
		earlier := wire.PathIdentifiers + string(holder.id) + "?versionId=" + string(holder.head)
		holder.update(nil)
		for _, accepted := range []bool{true, false} {
			provider.accept(holder, disclosures[0], accepted)
			if a := f.get(earlier).want(t, http.StatusOK); strings.Contains(string(a.body), "https://vault.example/") != accepted {
				t.Errorf("accepted = %v: got %s, want the endpoint only while the strand is accepted", accepted, a.body)
			}
		}
	})
}

// Resolution options are accepted in the query, in an encoded DID URL, and in the body of a POST.
func TestResolutionOptionsAreAcceptedInURLOrBody(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		path := wire.PathIdentifiers + string(holder.id)
		for _, q := range []string{
			"?noCache=true", "?noCache=false", "?expandRelativeUrls=true", "?consistency=linearizable", "?consistency=stale",
			"?consistency=bounded&min_index=1", "?noCache=true&consistency=stale", "?versionId=" + string(holder.head), "?",
		} {
			f.get(path+q).want(t, http.StatusOK)
		}

		// The path may hold a whole percent-encoded DID URL.
		f.get(wire.PathIdentifiers+url.QueryEscape(string(holder.id)+"?versionId="+string(holder.head))).want(t, 200)
		expectResolutionError(t, f.get(wire.PathIdentifiers+url.QueryEscape(string(holder.id)+"?versionId=x")), wire.InvalidOptions)

		// The table maps a body to its error code, or to "" if it is accepted.
		for body, code := range map[string]wire.ResolutionCode{
			`{}`:                             "",
			`{"noCache":true}`:               "",
			`{"noCache":"true"}`:             wire.InvalidOptions,
			`{"accept":"application/did"}`:   "",
			`{"expandRelativeUrls":"false"}`: wire.InvalidOptions,
			`{"min_index":1}`:                wire.InvalidOptions,
			`{"min_index":"01"}`:             wire.InvalidOptions,
			`{"min_index":"1"}`:              "",
			`{"versionId":"` + string(holder.head) + `","expandRelativeUrls":false}`: "",

			`{"noCache":"maybe"}`:             wire.InvalidOptions,
			`{"noCache":null}`:                wire.InvalidOptions,
			`[]`:                              wire.InvalidOptions,
			`{`:                               wire.InvalidOptions,
			`{"noCache":true,"noCache":true}`: wire.InvalidOptions,
			`{"versionId":"x"}`:               wire.InvalidOptions,
			`{"versionId":{}}`:                wire.InvalidOptions,
			`{"service":true}`:                wire.InvalidOptions,
			`{"hello":1}`:                     wire.FeatureNotSupported,
			`{"accept":"text/html"}`:          wire.RepresentationNotSupported,
		} {
			a := f.post(path, wire.TypeJSON, []byte(body))
			if code == "" {
				a.want(t, http.StatusOK)
				continue
			}
			expectResolutionError(t, a, code)
		}

		// An option may not be in both query and body. An unsupported method is reported before an unknown option.
		expectResolutionError(t, f.post(path+"?versionId="+string(holder.head), wire.TypeJSON, []byte(`{"versionId":"`+string(holder.head)+`"}`)), wire.InvalidOptions)
		expectResolutionError(t, f.post(wire.PathIdentifiers+"did:web:x", wire.TypeJSON, []byte(`{"hello":1}`)), wire.MethodNotSupported)
		f.post(path, "text/plain", []byte(`{}`)).want(t, http.StatusUnsupportedMediaType)
		f.post(path, wire.TypeJSON, make([]byte, wire.MaxOptions+1)).problem(t, registry.TooLarge)
	})
}

// A DID URL with ?service redirects to that service, and one with a fragment returns that part of the document.
func TestDIDURLCanSelectServiceOrFragment(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, provider, _ := f.passportWithProvider("https://vault.example/base/", "https://second.example/")
		path := wire.PathIdentifiers + string(holder.id)
		const base = "https://vault.example/base/s/a/" // the provider's first endpoint, followed by the strand's path

		// The table maps a query to the redirect's target. The target is "" if the reference points outside the base URL and must
		// be refused.
		for q, want := range map[string]string{
			"?service=strand-1":                         base,
			"?service=strand-1&relativeRef=":            base,
			"?service=strand-1&relativeRef=a/b":         base + "a/b",
			"?service=strand-1&relativeRef=%2Fbase/s/a": "",
			"?service=strand-1&relativeRef=a%3Fx%3D1":   base + "a?x=1",
			"?service=strand-1&relativeRef=a%252Fb":     base + "a%2Fb",
			"?service=strand-1&relativeRef=..%2Fb":      "",
			"?service=strand-1&relativeRef=%252e%252e/": "",
			"?service=strand-1&relativeRef=//evil.test": "",
			"?relativeRef=a+b&service=strand-1":         base + "a+b",
			"%3Fservice=strand-1%26relativeRef=x":       base + "x",
			"%3Fservice=strand-1%23frag":                base + "#frag",
		} {
			for _, accept := range []string{"", "*/*", "text/html", wire.TypeResolution, wire.TypeDereferenced} {
				a := f.get(path+q, "Accept", accept)
				if want == "" {
					expectResolutionError(t, a, wire.InvalidDIDURL)
					continue
				}
				a.want(t, http.StatusSeeOther)
				if got := a.Header.Get("Location"); got != want || len(a.body) != 0 {
					t.Errorf("Accept %q, %s: location %q body %q, want %q", accept, q, got, a.body, want)
				}
			}
		}

		if a := f.get(wire.PathIdentifiers+string(provider.id)+"?service=endpoint.2").want(t, 303); a.Header.Get("Location") != "https://second.example/" {
			t.Errorf("the provider's second endpoint: got %v, want a redirect to second.example", a.Header)
		}

		// %23 is the "#" of a fragment. The fixture names the key grant-1 and the strand strand-1.
		a := f.get(path+"%23grant-1").want(t, 200)
		var d wire.Dereferencing
		decode(t, a.body, &d)
		var method wire.VerificationMethod
		decode(t, d.Content, &method)
		if method.ID != string(holder.id)+"#grant-1" || d.ContentMetadata.VersionID != holder.head {
			t.Errorf("fragment grant-1: got %s, want that key of the current version", a.body)
		}

		var service wire.Service
		a = f.get(path+"%23strand-1", "Accept", wire.TypeDIDJSON).want(t, 200)
		decode(t, a.body, &service)
		if service.Type != "DataVault" || len(service.Endpoint) != 2 || a.Header.Get("Content-Type") != wire.TypeDIDJSON {
			t.Errorf("fragment strand-1: got %s, want a DataVault with two endpoints, as DID JSON", a.body)
		}
		expectResolutionError(t, f.get(path+"%23grant-1", "Accept", wire.TypeResolution), wire.RepresentationNotSupported)

		// While the provider is suspended, the strand has no endpoint, so the document has no service for it.
		provider.accredit(registry.OrgSuspended)
		expectResolutionError(t, f.get(path+"?service=strand-1"), wire.DIDNotFound)
		expectResolutionError(t, f.get(path+"%23strand-1"), wire.DIDNotFound)
	})
}

// A DID URL with a fragment never yields a resolution result. The server uses the Accept header's next preference instead.
func TestDIDURLWithFragmentSkipsResolutionMediaType(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		path := wire.PathIdentifiers + url.PathEscape(string(holder.id)+"#grant-1")
		for accept, want := range map[string]string{
			"":    wire.TypeDereferenced,
			"*/*": wire.TypeDereferenced,
			wire.TypeResolution + ", " + wire.TypeDIDJSON + ";q=0.5": wire.TypeDIDJSON,
			wire.TypeDereferenced + ";q=0, */*;q=0.1":                wire.TypeDID,
		} {
			if a := f.get(path, "Accept", accept).want(t, http.StatusOK); a.Header.Get("Content-Type") != want {
				t.Errorf("%q: got %s, want %s", accept, a.Header.Get("Content-Type"), want)
			}
		}
	})
}
