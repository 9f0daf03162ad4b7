package grant_test

import (
	"bytes"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// This file has the examples of apps/FORMAT.md, which all tests of the package use as fixtures.

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// seededKey returns the Ed25519 key whose seed is the byte b repeated 32 times.
func seededKey(b byte) jws.PrivateKey { return testkit.SeededKey(bytes.Repeat([]byte{b}, 32)) }

func idOf(name string) registry.ID {
	return registry.NewID("xz", registry.OpID(jws.NameOf([]byte(name))))
}

const (
	purchases = "https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"
	health    = "https://w3id.org/dpv/pd#Health"
	purpose   = "https://w3id.org/dpv#ServicePersonalisation"
)

// shopEpoch is the epoch of the shop's accreditation. A grant is valid only in the epoch that it names.
const shopEpoch = 4

// The parties of the examples in apps/FORMAT.md.
var (
	alice = grant.Signer{ID: idOf("alice"), KeyID: "grant-1", Key: seededKey(6)}
	shop  = grant.Signer{ID: idOf("shop"), KeyID: "sign-1", Key: seededKey(9)}
	vault = grant.Signer{ID: idOf("vault"), KeyID: "sign-1", Key: seededKey(10)}
	now   = time.Unix(1795000000, 0)
)

// recordOf returns a record that lists the signer's key for this use.
func recordOf(s grant.Signer, use registry.Use) *registry.Record {
	return &registry.Record{Keys: []registry.Key{{ID: s.KeyID, Key: s.Key.Public().Multikey(), Use: []registry.Use{use}}}}
}

// shopParty returns the shop's registry data. The shop is accredited to use purchase data for up to 90 days.
func shopParty() grant.Party {
	r := recordOf(shop, registry.UseSign)
	r.Roles = []registry.Role{registry.RoleRecipient}
	r.Domain = "shop.example"

	return grant.Party{
		Record:    r,
		OrgStatus: registry.OrgActive,
		Epoch:     shopEpoch,
		Uses:      []registry.Purpose{{Purpose: []string{purpose}, Class: []string{purchases}, Max: &registry.Bounds{Life: 90}}},
	}
}

// exampleAsk returns the terms that the shop requests.
func exampleAsk() grant.Ask {
	return grant.Ask{
		Life:        90,
		RedirectURI: "https://shop.example/back",
		State:       "state-1",
		Nonce:       "nonce-1",
		Permission: grant.Permission{
			Actions:       []grant.Action{grant.Read},
			Class:         []string{purchases},
			Purpose:       purpose,
			Frequency:     registry.Frequency{N: 4, Per: 30},
			Retention:     90,
			Onward:        grant.OnwardNone,
			Consideration: &grant.Consideration{Kind: "money", Amount: "2.50", Currency: "EUR", Per: "P30D"},
		},
	}
}

func exampleRequest() *grant.Request { return must(exampleAsk().Sign(shop, now, 10*time.Minute)) }

// exampleGrant returns the grant with which Alice approves the shop's request.
func exampleGrant() *grant.Grant {
	c := exampleRequest().Approve(vault.ID, []string{"s/8f3c"}, shopEpoch, 0, now)
	c.Jti = "AAECAwQFBgcICQoLDA0ODw"
	return must(c.Sign(alice))
}

// receiptChain returns a chain of receipts for the example grant, one for each event, a minute apart.
func receiptChain(events ...grant.Event) (all []*grant.Receipt) {
	c := grant.ReceiptContent{Grant: exampleGrant().Name, Iat: now.Unix()}
	for _, e := range events {
		c.Event, c.Path = e, ""
		if e == grant.EventRead {
			c.Path = "s/8f3c"
		}

		r := must(c.Sign(vault))
		all = append(all, r)
		c.Seq++
		c.Prev = r.Name
		c.Iat += 60
	}
	return all
}

// TestExamplesInFormatSpecAreReproducible regenerates the test vectors, and compares them with those in apps/FORMAT.md. This
// works because Ed25519 signatures are deterministic.
func TestExamplesInFormatSpecAreReproducible(t *testing.T) {
	documented := map[string]string{}
	format := string(must(os.ReadFile("../../apps/FORMAT.md")))
	labelled := regexp.MustCompile(`(?m)^(The [a-z' ]+):\n\n    (.+)$`)
	for _, m := range labelled.FindAllStringSubmatch(format, -1) {
		documented[m[1]] = m[2]
	}

	receipts := receiptChain(grant.EventGranted, grant.EventRead)

	// part decodes the header (i = 0) or the payload (i = 1) of a JWS.
	part := func(text string, i int) string { return string(must(jws.DecodeBase64(strings.Split(text, ".")[i]))) }
	signature := func(text string) string { return strings.Split(text, ".")[2] }

	want := map[string]string{
		"The grant's name": string(exampleGrant().Name),
		"The answer":       exampleRequest().Approved(exampleGrant()),
	}

	cases := map[string]string{
		"request":        exampleRequest().Text(),
		"grant":          exampleGrant().Text(),
		"first receipt":  receipts[0].Text(),
		"second receipt": receipts[1].Text(),
	}

	for name, text := range cases {
		want["The "+name+"'s header"] = part(text, 0)
		want["The "+name+"'s payload"] = part(text, 1)
		want["The "+name+"'s signature"] = signature(text)
	}

	delete(want, "The second receipt's header")
	for label, text := range want {
		if documented[label] != text {
			t.Errorf("apps/FORMAT.md should have\n%s:\n\n    %s\n", label, text)
		}
	}
}
