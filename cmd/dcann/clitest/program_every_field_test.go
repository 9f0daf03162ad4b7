package clitest

import (
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
	resolverserver "github.com/dcann/dcann/resolver/server"
	"github.com/dcann/dcann/resolver/watch/recorddiff"
)

// Many functions copy, encode or compare strands and records field by field, and the compiler does not notice a missing field.
// This test fills every field, and passes the result through a real node, resolver and client. Each failure names the functions
// that may have missed the field. If validation rejects the value generated for a new field, add two valid values to fieldValues
// below.
func TestEveryRecordFieldSurvivesRoundTrip(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFieldTest(t)

		organisation := fillEveryField[registry.Record](t, f.organisationValues())
		provider := f.publish(organisation.value)
		f.checkRecord(provider, organisation)
		f.checkOrganisation(provider, organisation)

		strand := fillEveryField[registry.Strand](t, fieldValues{
			".Provider":   {provider, registry.NewID("xb", provider.Create())},
			".Visibility": {registry.Public, registry.Granted},
			".Class":      twoClasses,
		})
		disclosure := f.disclose(strand.value)
		passport := fillEveryField[registry.Record](t, f.passportValues(disclosure.Digest))
		id := f.publish(passport.value, disclosure)
		f.checkRecord(id, passport)
		f.checkStrandCopies(id, disclosure)
		f.checkStrandComparisons(id, strand)
	})
}

var twoClasses = []any{[]string{dpv.PersonalDataPrefix + "Interest"}, []string{dpv.PersonalDataPrefix + purchases}}

func (f *fieldTest) recordValues(kind registry.RecordKind) fieldValues {
	newKey := func() jws.Multikey { return testkit.Key().Public().Multikey() }
	owner := f.key.Public().Multikey()
	return fieldValues{
		".Kind":         {kind},
		".Rotation":     {[]jws.Multikey{owner}, []jws.Multikey{owner, newKey()}},
		".Keys.Key":     {newKey(), newKey()},
		".Keys.Retired": {new(time.Now().Unix()), (*int64)(nil)},
	}
}

func (f *fieldTest) passportValues(strand registry.Digest) fieldValues {
	values := f.recordValues(registry.Passport)
	values[".Keys.Use"] = []any{[]registry.Use{registry.UseGrant}, []registry.Use{registry.UseAuth}}
	// Start with keys that are not retired, because a DID document omits the uses of a retired key.
	slices.Reverse(values[".Keys.Retired"])
	values[".Strands"] = []any{[]registry.Digest{strand}, []registry.Digest{registry.NewDecoy()}}
	for _, field := range []string{".Name", ".LEI", ".Jurisdiction", ".Roles", ".Domain", ".Endpoints", ".Uses"} {
		values[field] = otherKind
	}
	return values
}

func (f *fieldTest) organisationValues() fieldValues {
	roles := []registry.Role{registry.RoleProvider, registry.RoleRecipient, registry.RoleAttestor}
	values := f.recordValues(registry.Organisation)
	maps.Copy(values, fieldValues{
		".Strands":            otherKind,
		".Keys.Use":           {[]registry.Use{registry.UseSign}},
		".LEI":                {"00000000000000000098", "00000000000000000195"},
		".Jurisdiction":       {f.country, "xb"},
		".Roles":              {roles[:2], roles},
		".Domain":             {"vault.example", "other.example"},
		".Endpoints.Protocol": {registry.ProtocolHTTP, "urn:example:other"},
		".Endpoints.URL":      {"https://vault.example/", "https://other.example/"},
		".Uses.Purpose":       {[]string{dpv.PurposePrefix + "Marketing"}, []string{dpv.PurposePrefix + "ServicePersonalisation"}},
		".Uses.Class":         twoClasses,
	})
	return values
}

func (f *fieldTest) checkRecord(id registry.ID, record filledValue[registry.Record]) {
	t := f.t
	want := record.value
	expectFields(t, "registry.Record.Clone", *want.Clone(), want)
	expectUnshared(t, "registry.Record.Clone", *want.Clone(), want)

	inv := f.inventory(id)
	expectFields(t, "registry/payload.go", *inv.History.InForce(), want)
	expectFields(t, "resolver.Result.Content", *f.resolve(id).Content(), want)

	// A node builds the DID document from its database rows, and a resolver from the signed record. The results must be equal.
	if stored, signed := f.document(f.node, id), f.document(f.resolverServer, id); !reflect.DeepEqual(stored, signed) {
		t.Errorf("keyRow in node/state: the node's DID document is %v: expected %v", stored, signed)
	}

	record.expectNoticed(t, "walletdir.StrandInventory.effects", func(r registry.Record) bool {
		return len(inv.PreviewEffects(registry.Content{Act: registry.Update, Record: &r})) > 0
	})

	facts := func(r registry.Record) recorddiff.Facts {
		return recorddiff.FactsOfRecord(&wire.Record{Status: registry.Active, Record: f.sign(r).RecordJSON(),
			Organisation: new(wire.AccreditationStatus), AccreditedUses: r.Uses})
	}
	record.expectNoticed(t, "recorddiff.FactsOfRecord", func(r registry.Record) bool { return !maps.Equal(facts(r), facts(want)) },
		".Strands", ".Endpoints.Protocol") // for these two, "dcann watch" reports only that there is a new operation
}

func (f *fieldTest) checkOrganisation(id registry.ID, record filledValue[registry.Record]) {
	t := f.t
	want := record.value
	use := f.resolve(id).AccreditedUses[0]
	expectFields(t, "resolver.cloneUses", use, want.Uses[0])
	expectUnshared(t, "resolver.cloneUses", use, f.resolve(id).AccreditedUses[0])

	// A change to any field invalidates the accreditation. The exceptions are Rotation, Keys and Endpoints, which the
	// organisation may change freely.
	record.expectNoticed(t, "registry.Record.SameIdentity or Purpose.Equal", func(r registry.Record) bool {
		return !r.SameIdentity(&want) || !r.Uses[0].Equal(want.Uses[0])
	}, ".Rotation", ".Keys", ".Endpoints")
}

func (f *fieldTest) checkStrandCopies(id registry.ID, d registry.Disclosure) {
	t := f.t
	parsed, err := registry.ParseDisclosure(d.Text)
	f.check(err)
	expectFields(t, "registry.typicalDisclosureBytes", parsed.Strand, d.Strand)

	expectFields(t, "strandValue in node/state, or lookup.appendStrand", f.record(f.node, id).Strands[0], d.Strand)
	expectFields(t, "resolver.resultOf", f.resolve(id).Strands[0], d.Strand)
	expectFields(t, "viewOf in resolver/server, or lookup.appendStrand", f.record(f.resolverServer, id).Strands[0], d.Strand)

	// Concurrent callers share one lookup, but each must get a deep copy of the result.
	uncached := resolver.New(f.trust, resolver.Options{})
	defer uncached.Close()
	var results [2]*resolver.Result
	var errs [2]error
	var callers sync.WaitGroup
	for i := range results {
		callers.Go(func() { results[i], errs[i] = uncached.Resolve(t.Context(), string(id)) })
	}
	callers.Wait()
	f.check(errors.Join(errs[:]...))
	expectUnshared(t, "resolver.answer.clone", results[0].Strands[0], results[1].Strands[0])
}

func (f *fieldTest) checkStrandComparisons(id registry.ID, strand filledValue[registry.Strand]) {
	t := f.t
	inv := f.inventory(id)
	preview := func(s registry.Strand) walletdir.OperationEffects {
		d := f.disclose(s)
		next := wallet.Update(inv.History)
		next.Record.Strands = []registry.Digest{d.Digest}
		return inv.PreviewEffects(next.Content, d)
	}
	strand.expectNoticed(t, "walletdir.describe", func(s registry.Strand) bool {
		return !slices.Equal(preview(s), preview(strand.value))
	})

	answer := f.record(f.node, id)
	facts := recorddiff.FactsOfRecord(withStrand(answer, strand.value))
	strand.expectNoticed(t, "recorddiff.FactsOfRecord", func(s registry.Strand) bool {
		return !maps.Equal(recorddiff.FactsOfRecord(withStrand(answer, s)), facts)
	}, ".Visibility") // recorddiff sees only public strands

	// The client must reject a response in which any one strand field differs from the disclosure.
	d := f.disclose(strand.value)
	answer.Strands[0].Disclosure = d.Text
	answer.Strands[0].Digest = d.Digest
	proxy := f.connect(f.registryProxy.URL)
	strand.expectNoticed(t, "client.checkPrivate", func(s registry.Strand) bool {
		body, err := wire.Encode(withStrand(answer, s))
		f.check(err)
		f.interceptPosts(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.Header().Set("Content-Type", wire.TypeJSON)
			_, _ = w.Write(body)
		})
		_, err = proxy.Private(t.Context(), id, f.country, f.key)
		return errors.Is(err, registry.Unverifiable)
	})
}

// fieldTest is a node with a resolver in front of it.
type fieldTest struct {
	*person
	country              registry.Country
	accreditation        string         // path of the accreditation key
	key                  jws.PrivateKey // rotation key of all records
	trust                resolver.Trust
	resolver             *resolver.Resolver
	node, resolverServer *client.Client
}

func newFieldTest(t *testing.T) *fieldTest {
	address, accreditation := devNode(t)
	f := &fieldTest{person: newPerson(t, address), accreditation: accreditation, key: testkit.Key()}
	f.node = f.connect(address)
	about, err := f.node.Registry(t.Context())
	f.check(err)
	f.country = about.Country

	f.trust, err = resolver.Pinned([]byte(f.mustRun("trust")+"\n"), address)
	f.check(err)
	f.resolver = resolver.New(f.trust, resolver.Options{})
	t.Cleanup(f.resolver.Close)

	routes, err := resolverserver.NewAPI(lookup.Config{}, resolverserver.APIConfig{Resolver: f.resolver}, slog.New(slog.DiscardHandler))
	f.check(err)
	t.Cleanup(routes.Close)
	server := newServer(routes.Handler())
	t.Cleanup(server.Close)
	f.resolverServer = f.connect(server.URL)
	return f
}

func (f *fieldTest) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fieldTest) connect(url string) *client.Client {
	c, err := client.New(url, client.Options{})
	f.check(err)
	f.t.Cleanup(c.Close)
	return c
}

func (f *fieldTest) disclose(s registry.Strand) registry.Disclosure {
	d, err := registry.NewDisclosure(s)
	f.check(err)
	return d
}

// The method sign returns a signed operation that creates r. If r is an organisation, it is created in the country of its
// jurisdiction.
func (f *fieldTest) sign(r registry.Record, strands ...registry.Disclosure) *registry.Operation {
	d := wallet.Create(cmp.Or(r.Jurisdiction, f.country), &r)
	d.Disclosures = strands
	op, err := d.Sign(f.key, time.Now())
	f.check(err)
	return op
}

// publish creates a record and waits for its proof. If the record is an organisation, publish accredits it before waiting.
func (f *fieldTest) publish(r registry.Record, strands ...registry.Disclosure) registry.ID {
	created, err := f.node.Submit(f.t.Context(), f.sign(r, strands...).Bytes())
	f.check(err)
	if r.Kind == registry.Organisation {
		f.mustRun("org", "status", "--accreditation-key", f.accreditation, "--status", "active", string(created.ID))
	}
	f.mustRun("prove", string(created.ID))
	return created.ID
}

func (f *fieldTest) inventory(id registry.ID) *walletdir.StrandInventory {
	history, _, err := f.node.Replay(f.t.Context(), id)
	f.check(err)
	inv, err := walletdir.NewStrandInventory(history, "")
	f.check(err)
	return inv
}

func (f *fieldTest) resolve(id registry.ID) *resolver.Result {
	result, err := f.resolver.Resolve(f.t.Context(), string(id))
	f.check(err)
	return result
}

func (f *fieldTest) record(server *client.Client, id registry.ID) wire.Record {
	record, err := server.Record(f.t.Context(), id)
	f.check(err)
	return record
}

func (f *fieldTest) document(server *client.Client, id registry.ID) map[string]any {
	request, err := http.NewRequest(http.MethodGet, server.Base()+wire.PathIdentifiers+string(id), nil)
	f.check(err)
	request.Header.Set("Accept", "application/did")
	response, err := http.DefaultClient.Do(request)
	f.check(err)
	defer response.Body.Close()

	var document map[string]any
	f.check(json.NewDecoder(response.Body).Decode(&document))
	if document["id"] != string(id) {
		f.t.Fatalf("%s answers %v: expected the DID document of %s", server.Base(), document, id)
	}
	return document
}
