package cluster

import (
	"bytes"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

func TestEveryKindOfWriteIsForwarded(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, leader, forwarded := startForwarding(t)
		follower := f.server(f.followers(leader)[0]).node()

		// Sign four writes: a provider's creation, its accreditation, a passport with a strand at that provider, and the
		// acceptance of that strand.
		signingKey := testkit.Key()
		provider, org := newProvider(t, signingKey)
		strand, err := registry.NewDisclosure(registry.Strand{ID: "flights", Provider: provider.id, Path: "s/flights", Visibility: registry.Public,
			Class: []string{"https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"}})
		if err != nil {
			t.Fatal(err)
		}

		holder := &passport{key: testkit.Key()}
		record := holder.record("first")
		record.Strands = []registry.Digest{strand.Digest}
		op := holder.sign(registry.Content{Act: registry.Create, Country: "zz", Record: record}, strand)
		holder.id, holder.head = op.ID, op.Name
		status := activeStatus(t, provider)
		acceptance := acceptedBy(t, provider, signingKey, holder, strand)

		for _, tt := range []struct {
			what   string
			kind   state.CommandType
			object registry.Signed
		}{
			{"an organisation", state.OperationCommand, org},
			{"its status", state.StatusCommand, status},
			{"a strand", state.OperationCommand, op},
			{"its acceptance", state.AcceptanceCommand, acceptance},
		} {
			forwarded() // discards what was recorded so far
			first, err := follower.Submit(timeoutContext(t), tt.object)
			if err != nil || first.Duplicate {
				t.Fatalf("%s: got %+v, %v, want a new write", tt.what, first, err)
			}

			got := forwarded()
			if len(got) != 1 || got[0].Kind != tt.kind || !bytes.Equal(got[0].Bytes, tt.object.Bytes()) {
				t.Errorf("%s: forwarded %+v, want exactly one request with %s", tt.what, got, tt.object.Bytes())
			}

			// The leader must recognise the repeated write, and return the same result.
			again, err := leader.Submit(timeoutContext(t), tt.object)
			indexOK := again.Index >= first.Index // a seal may have been applied between the two writes
			first.Duplicate, first.Index = true, again.Index
			if err != nil || again != first || !indexOK {
				t.Errorf("%s, repeated on the leader: got %+v, %v, want %+v", tt.what, again, err, first)
			}
		}

		for _, n := range []*node{leader, follower} {
			testkit.Eventually(t, n.cfg.Name+" shows a strand that is accepted", func() bool {
				v, err := n.st.Record(holder.id)
				return err == nil && len(v.Strands) == 1 && v.Strands[0].Acceptance != nil && v.Strands[0].Acceptance.Accepted
			})
		}
	})
}

// newProvider returns a provider with the given signing key, and the operation that creates it.
func newProvider(t *testing.T, signingKey jws.PrivateKey) (*passport, *registry.Operation) {
	t.Helper()
	p := &passport{key: testkit.Key()}
	op := p.sign(registry.Content{Act: registry.Create, Country: "zz", Record: &registry.Record{
		Kind: registry.Organisation, Rotation: []jws.Multikey{p.key.Public().Multikey()},
		Keys: []registry.Key{{ID: "sign-1", Key: signingKey.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
		Name: "A vault", Jurisdiction: "fi", Roles: []registry.Role{registry.RoleProvider}, Domain: "vault.example",
		Endpoints: []registry.Endpoint{{Protocol: "https://solidproject.org/TR/protocol", URL: "https://vault.example/"}},
	}})
	p.id, p.head = op.ID, op.Name
	return p, op
}

// activeStatus returns a signed status statement that accredits org as active.
func activeStatus(t *testing.T, org *passport) *registry.StatusStatement {
	t.Helper()
	msg, err := registry.StatusContent{
		Sub:    org.id,
		Head:   org.head,
		Status: registry.OrgActive,
		Epoch:  1,
		Iat:    time.Now().Unix(),
	}.Sign(accreditation())
	if err != nil {
		t.Fatal(err)
	}

	s, err := registry.ParseStatus([]byte(msg.Compact()))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// acceptedBy returns the provider's signed acceptance of the holder's strand.
func acceptedBy(t *testing.T, provider *passport, signingKey jws.PrivateKey, holder *passport, strand registry.Disclosure) *registry.Acceptance {
	t.Helper()
	msg, err := registry.AcceptanceContent{
		Iss:      provider.id,
		Sub:      holder.id,
		Strand:   strand.Digest,
		Accepted: new(true),
		Iat:      time.Now().Unix(),
	}.Sign(signingKey, "sign-1")
	if err != nil {
		t.Fatal(err)
	}

	a, err := registry.ParseAcceptance([]byte(msg.Compact()))
	if err != nil {
		t.Fatal(err)
	}
	return a
}
