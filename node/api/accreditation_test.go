package api

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

func answeredMetadata(t *testing.T, a answer) wire.DocumentMetadata {
	t.Helper()
	var r wire.Resolution
	decode(t, a.want(t, http.StatusOK).body, &r)
	return r.DocumentMetadata
}

// askBoth requests path three times from the home node and three times from the resolver, so that some responses come from a
// cache.
func (b *twoCountries) askBoth(t *testing.T, id registry.ID, path string) (answers []answer) {
	t.Helper()
	b.askResolver(t, wire.RecordPath(id)+"?consistency=linearizable") // renews the resolver's proof
	for range 3 {
		answers = append(answers, b.home.get(path), b.askResolver(t, path))
	}
	return answers
}

// The DID metadata and the JWK Sets reflect each change of an organisation's status, even when they are served from a cache.
func TestDIDMetadataAndJWKSReflectAccreditationStatus(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		vault := b.home.organisation("Vault", "https://a.example/")
		expect := func(status registry.OrgStatus, epoch uint64) {
			t.Helper()
			time.Sleep(time.Second) // wait, so that the next status has a new iat
			want := &wire.Accreditation{Status: status, Epoch: epoch, Roles: vault.record.Roles}
			for _, a := range b.askBoth(t, vault.id, wire.PathIdentifiers+string(vault.id)) {
				if got := answeredMetadata(t, a).Accreditation; !reflect.DeepEqual(got, want) {
					t.Errorf("%s: got %+v, want %+v", a.Request.URL, got, want)
				}
			}

			for _, role := range []registry.Role{registry.RoleProvider, registry.RoleRecipient, registry.RoleAttestor} {
				var keys []registry.Key
				if status == registry.OrgActive && vault.record.HasRole(role) {
					keys = vault.record.Keys
				}
				for _, a := range b.askBoth(t, vault.id, jwksPath(vault.id)+"?accredited="+string(role)) {
					wantKeys(t, a, vault.id, keys...)
				}
			}

			keys := vault.record.Keys
			if status == registry.OrgSuspended || status == registry.OrgRevoked {
				keys = nil
			}
			for _, a := range b.askBoth(t, vault.id, jwksPath(vault.id)) {
				wantKeys(t, a, vault.id, keys...)
			}
			// The record keeps its keys, so that old receipts can be verified.
			for _, a := range b.askBoth(t, vault.id, wire.RecordPath(vault.id)) {
				expectText(t, a, string(vault.record.Keys[0].Key), true)
			}
		}

		expect(registry.OrgPending, 0)
		vault.accredit(registry.OrgActive)
		expect(registry.OrgActive, 1)

		// The organisation adds a role, and drops it again. The version with the extra role must not be reported as accredited.
		unchecked := vault.update(func(r *registry.Record) { r.Roles = append(r.Roles, registry.RoleAttestor) })
		expect(registry.OrgPending, 1)
		vault.update(func(r *registry.Record) { r.Roles = r.Roles[:1] })
		expect(registry.OrgActive, 1)
		for _, a := range b.askBoth(t, vault.id, wire.PathIdentifiers+string(vault.id)+"?versionId="+string(unchecked.Op)) {
			if got := answeredMetadata(t, a).Accreditation; got != nil {
				t.Errorf("%s: got %+v, want no accreditation", a.Request.URL, got)
			}
		}

		for _, status := range []registry.OrgStatus{registry.OrgSuspended, registry.OrgActive, registry.OrgRevoked} {
			vault.accredit(status)
			expect(status, 1)
		}

		alice, _ := b.home.passport()
		wantKeys(t, b.home.get(jwksPath(alice.id)+"?accredited=attestor"), alice.id)
		b.home.get(jwksPath(vault.id)+"?accredited=").problem(t, registry.Invalid)
	})
}

// cutOffCluster is a node that has lost its leader.
type cutOffCluster struct{ Cluster }

func (cutOffCluster) CheckStalenessWithinLimit() error {
	return registry.Errorf(registry.Unavailable, "no leader")
}

func TestJWKSRequestRequiringAccreditationFailsIfStale(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		vault := b.home.provider("https://a.example/")
		path := jwksPath(vault.id)
		b.askBoth(t, vault.id, path+"?accredited=provider")

		b.failure.Store(resolver.Unreachable)
		b.ahead.Store(int64(30 * time.Minute))
		wantKeys(t, b.askResolver(t, path), vault.id, vault.record.Keys...)
		b.askResolver(t, path+"?accredited=provider").problem(t, registry.Unavailable)

		node := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster { return cutOffCluster{c} }})
		path = jwksPath(node.provider("https://a.example/").id) + "?consistency=stale"
		node.get(path).want(t, http.StatusOK)
		node.get(path+"&accredited=provider").problem(t, registry.Unavailable)
	})
}

func TestDIDMetadataGivesReasonForWithheldStrands(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		first := b.home.provider("https://a.example/")
		second := b.home.provider("https://b.example/")
		alice, strands := b.home.passport(first, second)
		expect := func(want wire.WithheldStrands) {
			t.Helper()
			for _, a := range b.askBoth(t, alice.id, wire.PathIdentifiers+string(alice.id)) {
				got := answeredMetadata(t, a).Withheld
				if (got == nil) != (want == nil) || got != nil && !maps.Equal(*got, want) {
					t.Errorf("got %s, want the withheld strands %v", a.body, want)
				}
			}
		}

		expect(wire.WithheldStrands{"strand-1": registry.NotAccepted, "strand-2": registry.NotAccepted})
		first.accept(alice, strands[0], true)
		second.accept(alice, strands[1], true)
		expect(nil)
		second.accredit(registry.OrgSuspended)
		expect(wire.WithheldStrands{"strand-2": registry.ProviderSuspended})
	})
}

// The passport moves abroad, but its vault stays in the old country. The new country's node must not report the vault as absent.
func TestDocumentWithForeignVaultIsReportedAsIncomplete(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, _, d := b.home.passportWithProvider("https://a.example/")
		b.move(t, alice, d)
		path := wire.PathIdentifiers + string(alice.id)

		if m := answeredMetadata(t, b.abroad.get(path)); m.Incomplete != registry.ProviderForeign ||
			(*m.Withheld)[d.Strand.ID] != registry.ProviderForeign {
			t.Errorf("got %+v, want an incomplete document", m)
		}

		// If a document is sent without metadata, only a header shows that the document is incomplete. An incomplete and a
		// complete document must therefore have different ETags, even if their bodies are the same.
		for range 3 {
			a := b.abroad.get(path, "Accept", wire.TypeDID).want(t, http.StatusOK)
			sum := sha256.Sum256(a.body)
			ofBodyAlone := fmt.Sprintf(`"%x"`, sum[:16])
			if a.Header.Get(wire.HeaderIncomplete) != string(registry.ProviderForeign) || a.Header.Get("Etag") == ofBodyAlone {
				t.Errorf("got the headers %v, want Dcann-Incomplete, and an ETag that covers it", a.Header)
			}
		}

		for _, service := range []string{"?service=" + d.Strand.ID, "%23" + d.Strand.ID} {
			if a := b.abroad.get(path+service).want(t, http.StatusNotImplemented); !bytes.Contains(a.body, []byte("use a resolver")) {
				t.Errorf("%s: got %s, want the advice to use a resolver", service, a.body)
			}
		}
		b.abroad.get(path+"?service=another").want(t, http.StatusNotFound)
		b.askResolver(t, path+"?service="+d.Strand.ID).want(t, http.StatusSeeOther)
	})
}

func TestApprovalIsRejectedUnlessItMatchesAttachedUpdate(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		alice, vault, _ := f.passportWithProvider("https://a.example/")

		// Some JWT libraries produce the high-S form of an ES256 signature, so the update is sent in that form.
		p256 := testkit.NewKeyWithAlgorithm(jws.ES256)
		vault.update(func(r *registry.Record) { r.Rotation[0] = p256.Public().Multikey() })
		vault.rotation[0] = p256
		vault.record.Name = "Another Vault"
		update := vault.sign(nil)

		send := func(operation string, head registry.OpID, status registry.OrgStatus) answer {
			content := registry.StatusContent{Sub: vault.id, Head: head, Status: status, Epoch: 1, Iat: time.Now().Unix()}
			body := wire.Approval{Operation: operation, Status: rogue.Must(content.Sign(f.accreditation)).Compact()}
			return f.post(wire.PathApprovals, wire.TypeJSON, rogue.Must(wire.Encode(body)))
		}
		high := testkit.EncodeWithHighSSignature(update.Message()) + "~"
		for want, a := range map[string]answer{
			"approves another operation":            send(high, vault.head, registry.OrgActive),
			"expected active":                       send(high, update.Name, registry.OrgSuspended),
			"expected an update of an organisation": send(string(alice.sign(nil).Bytes()), update.Name, registry.OrgActive),
			"in the update":                         send("", update.Name, registry.OrgActive),
			`expected {"operation"`:                 f.post(wire.PathApprovals, wire.TypeJSON, []byte(`{"update":""}`)),
		} {
			if p := a.problem(t, registry.Invalid); !strings.Contains(p.Detail, want) {
				t.Errorf("got %q, want %q", p.Detail, want)
			}
		}

		send(high, update.Name, registry.OrgActive).want(t, http.StatusCreated)
		send(high, update.Name, registry.OrgActive).want(t, http.StatusOK)
		if a := f.get(wire.RecordPath(vault.id) + wire.SuffixOperations); !bytes.Contains(a.body, update.Bytes()) {
			t.Errorf("the history lacks the update in its low form: %s", a.body)
		}
		if a := f.get(wire.RecordPath(alice.id)); !bytes.Contains(a.body, []byte("https://a.example/s/a/")) {
			t.Errorf("the customer has no endpoint: %s", a.body)
		}
	})
}
