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

// A generator builds the requests of TestAPIMatchesOpenAPIForRandomRequests. It uses the identifiers of existing records, so that
// many requests succeed.
type generator struct {
	f        *fixture
	contract *contract
	parties  []*party
	holder   *party
	provider *party
	strand   registry.Digest  // the holder's strand at the provider
	known    map[string][]any // valid values, by schema or parameter name
	accepts  []string
	tags     *jsonschema.Schema // the schema of the ETag list in If-None-Match
}

// noWaitCluster is a Cluster whose AwaitAppliedIndex fails at once instead of waiting.
type noWaitCluster struct{ Cluster }

func (c noWaitCluster) AwaitAppliedIndex(_ context.Context, index uint64) error {
	if index > c.AppliedIndex() {
		return registry.Errorf(registry.Unavailable, "index %d is not there yet", index)
	}
	return nil
}

// newGenerator starts a registry with active, deactivated and erased passports, and with providers that are active,
// pending, suspended and deactivated.
func newGenerator(t *testing.T, c *contract) *generator {
	f := newFixture(t, fixtureOptions{
		policy: func(p *registry.Policy) { p.RecoveryWindow = 1 },
		raft:   func(c Cluster) Cluster { return noWaitCluster{c} },
		api:    func(c *Config) { c.StreamLife, c.PublishWait = time.Millisecond, time.Millisecond },
		signer: testkit.Key(),
	})

	g := &generator{f: f, contract: c}
	erased, _ := f.passport()
	erased.deactivate()
	holder, provider, strand := f.passportWithProvider("https://vault.example/", "https://vault.example/b/")
	g.holder = holder
	g.provider = provider
	g.strand = strand.Digest
	pending := f.organisation("Pending", "https://pending.example/")
	suspended := f.provider("https://suspended.example/")
	withheld, disclosures := f.passport(pending, suspended, provider)
	suspended.accept(withheld, disclosures[1], true)
	suspended.accredit(registry.OrgSuspended)
	deactivated, _ := f.passport(provider)
	deactivated.deactivate()
	closed := f.provider("https://closed.example/")
	closed.deactivate()
	erase := erased.sign(func(c *registry.Content) { c.Act = registry.Erase })
	testkit.Eventually(t, "the end of the time in which the deactivation can be undone", func() bool {
		return f.post(wire.PathOperations, wire.TypeOperation, erase.Bytes()).StatusCode < 300
	})

	for _, p := range c.find(http.MethodGet, wire.RecordPath(holder.id)).parameters {
		if p.name == "If-None-Match" {
			g.tags = p.schema
		}
	}

	g.parties = []*party{holder, provider, pending, suspended, withheld, deactivated, closed, erased}
	f.trust() // waits until the log is published
	g.collectKnownValues()
	return g
}

// collectKnownValues fills g.known and g.accepts with the values that random requests use.
func (g *generator) collectKnownValues() {
	index := g.f.get(wire.PathRecords + string(g.provider.id)).Header.Get("Dcann-Index")
	second := time.Now().UTC().Format(wire.SecondsLayout)
	g.known = map[string][]any{
		"Country":     {string(country)},
		"UnixTime":    {time.Now().Unix()},
		"Second":      {second, "2100-01-01T00:00:00Z"},
		"Digest":      {string(g.strand)},
		"Name":        {"strand-1", "grant-1", "sign-1"},
		"Class":       {dpvClass},
		"Index":       {index, "0", "1", "999999999"},
		"Cursor":      {index, "0", "5", "start", "7.1"},
		"service":     {"strand-1", "strand-2", "endpoint.1", "endpoint.2", "grant-1", "#strand-1"},
		"relativeRef": {"", "a/b?c=d#e", "../x", "https://elsewhere.example/", "%2e%2e/"},
		"ifNoneMatch": {"*", `"x", W/"y"`},
		"ZoneFile":    {"timestamp.json", "2.root.json"},
		"TilePath":    {"0/000.p/1", "entries/000.p/2", "0/999", "1/x001/000"},
		"Hash":        {fmt.Sprintf("%x", g.holder.id.Subject())},
	}

	for _, p := range g.parties {
		id := string(p.id)
		g.known["DID"] = append(g.known["DID"], id)
		g.known["OpID"] = append(g.known["OpID"], string(p.head), string(p.id.Create()))
		g.known["didURL"] = append(g.known["didURL"], id, id, id+"#grant-1", id+"#endpoint.1",
			id+"?service=strand-1&relativeRef=x")
		etag := g.f.get(wire.PathRecords + id).Header.Get("Etag")
		g.known["ifNoneMatch"] = append(g.known["ifNoneMatch"], etag)
	}

	g.known["DID"] = append(g.known["DID"], "did:dcann:de:"+string(g.provider.id.Create()))
	g.known["Asked"] = g.known["DID"]
	g.accepts = []string{"", "*/*", "text/html", "application/*;q=0.1", "application/did;q=0.5, application/did+json"}
	for _, op := range g.contract.operations {
		for _, r := range op.responses {
			g.accepts = append(g.accepts, sortedKeys(r.bodies)...)
		}
	}

	slices.Sort(g.accepts)
	g.accepts = slices.Compact(g.accepts)
	for _, name := range g.accepts[1:] {
		g.known["accept"] = append(g.known["accept"], name)
	}
}

// The "signed" method returns a random JWS of the type that the schema s describes. Its payload is valid, generated from the
// schema, or mutated. The JWS may also be truncated.
func (g *generator) signed(rng *rand.Rand, s *jsonschema.Schema) string {
	s = s.Then.Ref
	header := s.ContentSchema.PrefixItems[0]
	payload := s.ContentSchema.PrefixItems[1]
	typ := (*header.Properties["typ"].Const).(string)
	p := pick(rng, g.parties)
	content, key, kid := g.validPayload(rng, p, typ, payload)
	if oneIn(rng, 3) {
		content = g.value(rng, payload)
	}
	if oneIn(rng, 3) {
		content = g.mutate(rng, content)
	}

	msg, err := jws.Sign(key, kid, typ, encode(content))
	if err != nil {
		g.f.Fatal(err)
	}

	text := msg.Compact()
	if typ == registry.TypOperation {
		text += "~"
	}
	if oneIn(rng, 10) {
		text = text[:rng.IntN(len(text))]
	}
	return text
}

// validPayload returns a payload that the registry may accept now, and the key that must sign it. The argument "schema" describes
// the payload.
func (g *generator) validPayload(rng *rand.Rand, p *party, typ string, schema *jsonschema.Schema) (payload any, key jws.PrivateKey, kid string) {
	now := time.Now().Unix()
	switch typ {
	case registry.TypStatus:
		payload = map[string]any{"v": 1, "sub": p.id, "head": p.head, "status": "active", "epoch": 1, "iat": now}
		return payload, g.f.accreditation, string(g.f.accreditation.Public().Multikey())
	case registry.TypAsk:
		payload = map[string]any{"v": 1, "iss": p.id, "aud": country, "iat": now}
		return payload, p.rotation[0], string(p.rotation[0].Public().Multikey())
	case registry.TypOperation: // handled after the switch
	default: // a provider's statement
		members := map[string]any{"v": 1, "iss": g.provider.id, "sub": g.holder.id, "strand": g.strand, "accepted": true, "iat": now}
		for schema.Ref != nil {
			schema = schema.Ref
		}
		content := map[string]any{}
		for _, name := range schema.Required {
			if v, ok := members[name]; ok {
				content[name] = v
			} else {
				content[name] = g.value(rng, schema.Properties[name])
			}
		}
		return content, g.provider.signer, string(g.provider.id) + "#sign-1"
	}

	// The operation must build on the record's current head. Earlier requests may have changed that head.
	v, err := g.f.store.Record(p.id)
	if err != nil {
		g.f.Fatal(err)
	}

	p.head, p.seq = v.Head, v.Seq
	parts, err := signedParts(p.sign(nil).Bytes())
	if err != nil {
		g.f.Fatal(err)
	}
	return parts.([]any)[1], p.rotation[0], string(p.rotation[0].Public().Multikey())
}
