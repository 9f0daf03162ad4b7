package restore

import (
	"fmt"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// federation is the registry under test, plus another country with a provider. Each write is validated as a real leader would
// validate it.
type federation struct {
	*chronicle
	abroad      *chronicle
	provider    registry.ID
	providerKey jws.PrivateKey
}

func newFederation(t *testing.T, clusterVersion uint32) *federation {
	f := &federation{chronicle: newChronicle(t, clusterVersion), abroad: foundChronicle(t, "xy", clusterVersion),
		providerKey: testkit.Key()}
	trust, err := proof.ParseTrust(fmt.Appendf(nil, "log %s\nlog %s\nquorum none",
		f.store.Log().CurrentPublication().Key, f.abroad.store.Log().CurrentPublication().Key))
	check(t, err)
	f.rootZone, f.abroad.rootZone = trust, trust

	op, err := registry.Content{Act: registry.Create, Country: "xy", Iat: f.now.Unix(), Record: &registry.Record{
		Kind: registry.Organisation, Name: "Vault", Jurisdiction: "fi", Domain: "vault.example",
		Roles:     []registry.Role{registry.RoleProvider},
		Rotation:  []jws.Multikey{f.abroad.accreditation.Public().Multikey()},
		Keys:      []registry.Key{{ID: "sign-1", Key: f.providerKey.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
		Endpoints: []registry.Endpoint{{Protocol: "https://solidproject.org/TR/protocol", URL: "https://vault.example/"}},
	}}.Sign(f.abroad.accreditation)
	check(t, err)
	f.provider = op.ID
	f.abroad.add(f.abroad.validated(state.OperationCommand, op.Bytes()))

	status, err := registry.StatusContent{Sub: op.ID, Head: op.Name, Status: registry.OrgActive, Epoch: 1, Iat: f.now.Unix(),
		Reason: "checked"}.Sign(f.abroad.accreditation)
	check(t, err)
	f.abroad.add(f.abroad.validated(state.StatusCommand, []byte(status.Compact())))
	return f
}

// validated returns the command that the leader proposes for a request.
func (c *chronicle) validated(kind state.CommandType, request []byte) state.Command {
	c.t.Helper()
	object, err := state.ParseSigned(kind, request)
	check(c.t, err)
	proposal, _, err := c.store.ValidateAndBuildProposal(object, c.now+1000)
	check(c.t, err)
	return proposal.Command()
}

// proveAbroad returns a fresh proof of a record in the other country.
func (f *federation) proveAbroad(id registry.ID) *proof.Bundle {
	f.abroad.now = max(f.abroad.now, f.now-2000)
	f.abroad.publish()
	f.now = max(f.now, f.abroad.now)
	bundle, err := f.abroad.store.Log().BuildBundle(f.t.Context(), id, proof.Query{}, func() error { return nil })
	check(f.t, err)
	return bundle
}

// createWithStrand adds a passport that has a strand at the foreign provider.
func (f *federation) createWithStrand() (*passport, registry.Digest) {
	strand, err := registry.NewDisclosure(registry.Strand{ID: "purchases", Provider: f.provider, Path: "s/a",
		Visibility: registry.Public, Class: []string{"https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"}})
	check(f.t, err)

	p := &passport{key: testkit.Key()}
	record := &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{p.key.Public().Multikey()},
		Strands: []registry.Digest{strand.Digest}}
	p.last, err = registry.Content{Act: registry.Create, Country: f.country, Iat: f.now.Unix(), Record: record}.Sign(p.key, strand)
	check(f.t, err)
	f.add(f.validated(state.OperationCommand, p.last.Bytes()))
	return p, strand.Digest
}

// acceptance returns the foreign provider's acceptance of a strand.
func (f *federation) acceptance(p *passport, strand registry.Digest) state.Command {
	bundle := f.proveAbroad(f.provider)
	signed, err := registry.AcceptanceContent{Iss: f.provider, Sub: p.last.ID, Strand: strand, Accepted: new(true),
		Iat: f.now.Unix()}.Sign(f.providerKey, "sign-1")
	check(f.t, err)
	return f.validated(state.ForeignAcceptanceCommand, proof.Attach(signed.Compact(), bundle.JSON()))
}

// emigrant returns a passport that has been transferred out of the other country, and can move to this one.
func (f *federation) emigrant() *passport {
	f.abroad.now = max(f.abroad.now, f.now)
	f.abroad.add(f.abroad.operation(nil))
	p := f.abroad.passports[len(f.abroad.passports)-1]

	transfer, err := registry.Content{Act: registry.Transfer, ID: p.last.ID, Prev: p.last.Name, Seq: 1, Iat: f.abroad.now.Unix(),
		To: f.country, Record: p.last.Record}.Sign(p.key)
	check(f.t, err)
	p.last = transfer
	f.abroad.add(f.abroad.validated(state.OperationCommand, transfer.Bytes()))
	f.abroad.now += 1000 // let the recovery window pass
	return p
}

// The method arrival returns the request that completes a passport's move to this country.
func (f *federation) arrival(p passport) []byte {
	bundle := f.proveAbroad(p.last.ID)
	signed, err := registry.ArrivalContent{Sub: p.last.ID, From: f.abroad.country, Seal: registry.DigestOf(bundle.Seal.Root),
		Iat: f.now.Unix()}.Sign(p.key)
	check(f.t, err)
	return proof.Attach(signed.Compact(), bundle.JSON())
}
