package company_test

import (
	"cmp"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// A gate signs a receipt for each event of a grant, and chains it to the previous receipt. The company verifies the signatures
// and the chain. Here a grant is created, used for one read, and revoked by the company (GiveUp).
func TestReceiptSignaturesAndHashChainsAreVerified(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	s.noError(read(a, a.Locations()[0]))
	s.noError(errOf(s.company.GiveUp(t.Context(), a.Grant())))
	s.noError(errOf(s.company.GiveUp(t.Context(), a.Grant()))) // a repeated call adds no receipt

	// list returns the receipts after a cursor, and their event names in one string. A name ends in "!" if its receipt has a
	// Fault.
	list := func(after string) (all []company.Receipt, words string, _ error) {
		for r, err := range s.company.Receipts(t.Context(), s.vault.ID, after) {
			if err != nil {
				return all, words, err
			}
			all = append(all, r)
			words = words + " " + string(r.Event)
			if r.Fault != nil {
				words += "!"
			}
		}
		return all, words, nil
	}

	expect := func(after, want string) []company.Receipt {
		t.Helper()
		all, words, err := list(after)
		if err != nil || words != want {
			t.Fatalf("receipts after %q: got %q, %v; want %q", after, words, err, want)
		}
		return all
	}

	all := expect("", " granted read revoked")
	expect(all[0].Cursor, " read revoked")

	// The gate replaces the second receipt with a copy of the first, which breaks the chain.
	editResponses(s.vault, vault.PathReceipts, replaceText(all[1].Text(), all[0].Text()))
	expect("", " granted granted revoked!")

	// The second receipt is signed with a wrong key.
	forger := s.vault.Signer
	forger.Key = testkit.Key()
	editResponses(s.vault, vault.PathReceipts, replaceText(all[1].Text(), rogue.Must(all[1].ReceiptContent.Sign(forger)).Text()))
	_, words, err := list("")
	s.wantReason(vault.WrongGate, err)
	if words != " granted revoked!" {
		t.Errorf("%q, want the list to go on after the forged receipt", words)
	}
}

// Receipts stay valid after the key that signed them is retired, unless the provider declares that key stolen.
func TestReceiptsVerifyAfterGateKeyRotation(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	v := s.vault
	s.noError(read(a, a.Locations()[0]))

	// The gate changes to a new key. The old one is retired, and then removed from the provider's record.
	s.AdvanceClock(2 * time.Second)
	old := v.Keys[0]
	v.Config.Key = v.AddKey("next", registry.UseSign, jws.Ed25519).Key
	v.SetHandler(v.StartAnotherGate())
	v.Keys[0].Retired = new(s.Now().Unix())
	v.PublishChanges()
	v.Keys = v.Keys[1:]
	v.PublishChanges()
	s.noError(errOf(s.company.GiveUp(t.Context(), a.Grant())))

	signers := func() (ids string, err error) {
		for r, err := range s.company.Receipts(t.Context(), v.ID, "") {
			if err = cmp.Or(err, r.Fault); err != nil {
				return ids, err
			}
			ids += " " + r.KeyID
		}
		return ids, nil
	}

	// The old key signed the "granted" and "read" receipts, and the new key signed the "revoked" receipt.
	wantSigners := " " + old.ID + " " + old.ID + " next"
	if ids, err := signers(); err != nil || ids != wantSigners {
		t.Fatalf("signing keys: got %q, %v; want %q", ids, err, wantSigners)
	}

	// The provider declares the old key stolen, by retiring it as of time 0. All receipts signed with that key become void.
	old.Retired = new(int64(0))
	v.Keys = append(v.Keys, old)
	v.PublishChanges()
	s.ExpireCaches()
	if _, err := signers(); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("%v, want the fault of a void receipt", err)
	}

	var flags string
	for r, err := range s.company.Receipts(t.Context(), v.ID, "") {
		s.noError(err)
		flags += fmt.Sprintf(" %s:%t:%t", r.Event, r.Void, r.Fault != nil)
	}

	if want := " granted:true:true read:true:true revoked:false:false"; flags != want {
		t.Errorf("event:void:fault are%s: expected%s", flags, want)
	}
}

func TestAppendRejectsReceiptForAnotherFile(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()

	// The gate responds to every upload with the first upload's receipt.
	var first []byte
	editResponses(s.vault, s.path, func(status int, body []byte) (int, []byte) {
		if first == nil {
			first = body
		}
		return status, first
	})

	s.noError(errOf(a.Append(t.Context(), a.Locations()[0], upload("socks"))))
	s.wantReason(vault.WrongGate, errOf(a.Append(t.Context(), a.Locations()[0], upload("shoes"))))
}
