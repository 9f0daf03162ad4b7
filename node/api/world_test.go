package api

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// world is a registry that contains something of every kind, with what a client may know about it.
type world struct {
	f        *fixture
	contract *contract
	parties  []*party
	holder   *party
	provider *party
	strand   registry.Digest  // of holder at provider
	known    map[string][]any // by the name of the schema or parameter that the values fit
	accepts  []string
	tags     *jsonschema.Schema // of If-None-Match
}

// impatient is a cluster that refuses to wait for an index.
type impatient struct{ Cluster }

func (c impatient) WaitIndex(_ context.Context, index uint64) error {
	if index > c.AppliedIndex() {
		return registry.Errorf(registry.Unavailable, "index %d is not there yet", index)
	}
	return nil
}

func newWorld(t *testing.T, c *contract) *world {
	f := newServer(t, setting{
		policy: func(p *registry.Policy) { p.RecoveryWindow = 1 },
		raft:   func(c Cluster) Cluster { return impatient{c} },
		api:    func(c *Config) { c.StreamLife, c.SealWait = time.Millisecond, time.Millisecond },
		signer: testkit.Key(),
	})
	w := &world{f: f, contract: c}
	erased, _ := f.passport()
	erased.deactivate()
	holder, provider, strand := f.placed("https://vault.example/", "https://vault.example/b/")
	w.holder, w.provider, w.strand = holder, provider, strand.Digest
	pending := f.organisation("Pending", "https://pending.example/")
	suspended := f.provider("https://suspended.example/")
	withheld, disclosures := f.passport(pending, suspended, provider)
	suspended.accept(withheld, disclosures[1], true)
	suspended.accredit(registry.OrgSuspended)
	gone, _ := f.passport(provider)
	gone.deactivate()
	closed := f.provider("https://closed.example/")
	closed.deactivate()
	erase := erased.sign(func(c *registry.Content) { c.Act = registry.Erase })
	testkit.Eventually(t, "the end of the time in which the deactivation can be undone", func() bool {
		return f.post(wire.PathOperations, wire.TypeOperation, erase.Bytes()).StatusCode < 300
	})
	for _, p := range c.find(http.MethodGet, wire.RecordPath(holder.id)).parameters {
		if p.name == "If-None-Match" {
			w.tags = p.schema
		}
	}
	w.parties = []*party{holder, provider, pending, suspended, withheld, gone, closed, erased}
	f.trust()
	w.know()
	return w
}

// know collects the values from which requests are made.
func (w *world) know() {
	index := w.f.get(wire.PathRecords + string(w.provider.id)).Header.Get("Dcann-Index")
	second := time.Now().UTC().Format(wire.SecondsLayout)
	w.known = map[string][]any{
		"Country": {string(country)}, "UnixTime": {time.Now().Unix()}, "Second": {second, "2100-01-01T00:00:00Z"},
		"Digest": {string(w.strand)}, "Name": {"strand-1", "grant-1", "sign-1"}, "Class": {dpvClass},
		"Index": {index, "0", "1", "999999999"}, "Cursor": {index, "0", "5", "start", "7.1"},
		"service":     {"strand-1", "strand-2", "endpoint.1", "endpoint.2", "grant-1", "#strand-1"},
		"relativeRef": {"", "a/b?c=d#e", "../x", "https://elsewhere.example/", "%2e%2e/"},
		"ifNoneMatch": {"*", `"x", W/"y"`},
		"ZoneFile":    {"timestamp.json", "2.root.json"},
		"TilePath":    {"0/000.p/1", "entries/000.p/2", "0/999", "1/x001/000"}, "Hash": {fmt.Sprintf("%x", w.holder.id.Subject())},
	}
	for _, p := range w.parties {
		id := string(p.id)
		w.known["DID"] = append(w.known["DID"], id)
		w.known["OpID"] = append(w.known["OpID"], string(p.head), string(p.id.Create()))
		w.known["didURL"] = append(w.known["didURL"], id, id, id+"#grant-1", id+"#endpoint.1",
			id+"?service=strand-1&relativeRef=x")
		etag := w.f.get(wire.PathRecords + id).Header.Get("Etag")
		w.known["ifNoneMatch"] = append(w.known["ifNoneMatch"], etag)
	}
	w.known["DID"] = append(w.known["DID"], "did:dcann:de:"+string(w.provider.id.Create()))
	w.known["Asked"] = w.known["DID"]
	w.accepts = []string{"", "*/*", "text/html", "application/*;q=0.1", "application/did;q=0.5, application/did+json"}
	for _, op := range w.contract.operations {
		for _, r := range op.responses {
			w.accepts = append(w.accepts, sortedKeys(r.bodies)...)
		}
	}
	slices.Sort(w.accepts)
	w.accepts = slices.Compact(w.accepts)
	for _, name := range w.accepts[1:] {
		w.known["accept"] = append(w.known["accept"], name)
	}
}

// signed returns a random signed text. It may be good, have a payload made from the schema, or contain an
// error.
func (w *world) signed(t *rand.Rand, s *jsonschema.Schema) string {
	for s.Ref != nil {
		s = s.Ref
	}
	header, payload := s.ContentSchema.PrefixItems[0], s.ContentSchema.PrefixItems[1]
	typ := (*header.Properties["typ"].Const).(string)
	p := pick(t, w.parties)
	content, key, kid := w.genuine(t, p, typ, payload)
	if oneIn(t, 3) {
		content = w.value(t, payload)
	}
	if oneIn(t, 3) {
		content = w.spoil(t, content)
	}
	msg, err := jws.Sign(key, kid, typ, encode(content))
	if err != nil {
		w.f.Fatal(err)
	}
	text := msg.Compact()
	if typ == registry.TypOperation {
		text += "~"
	}
	if oneIn(t, 10) {
		text = text[:t.IntN(len(text))]
	}
	return text
}

// genuine returns a payload that the registry may accept now, and the key that must sign it. schema describes
// the payload.
func (w *world) genuine(t *rand.Rand, p *party, typ string, schema *jsonschema.Schema) (payload any, key jws.PrivateKey, kid string) {
	now := time.Now().Unix()
	switch typ {
	case registry.TypStatus:
		payload = map[string]any{"v": 1, "sub": p.id, "head": p.head, "status": "active", "epoch": 1, "iat": now}
		return payload, w.f.accreditation, string(w.f.accreditation.Public().Multikey())
	case registry.TypAsk:
		payload = map[string]any{"v": 1, "iss": p.id, "aud": country, "iat": now}
		return payload, p.rotation[0], string(p.rotation[0].Public().Multikey())
	case registry.TypOperation:
	default: // a provider's statement
		said := map[string]any{"v": 1, "iss": w.provider.id, "sub": w.holder.id, "strand": w.strand, "accepted": true, "iat": now}
		for schema.Ref != nil {
			schema = schema.Ref
		}
		content := map[string]any{}
		for _, name := range schema.Required {
			if v, ok := said[name]; ok {
				content[name] = v
			} else {
				content[name] = w.value(t, schema.Properties[name])
			}
		}
		return content, w.provider.signer, string(w.provider.id) + "#sign-1"
	}
	v, err := w.f.store.Record(p.id)
	if err != nil {
		w.f.Fatal(err)
	}
	p.head, p.seq = v.Head, v.Seq
	parts, err := signedParts(p.sign(nil).Bytes())
	if err != nil {
		w.f.Fatal(err)
	}
	return parts.([]any)[1], p.rotation[0], string(p.rotation[0].Public().Multikey())
}
