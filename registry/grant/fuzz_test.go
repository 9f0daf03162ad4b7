package grant_test

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// fuzzParts fuzzes the decoded header and payload of a seed JWS. It keeps the seed's signature, so any changed input fails
// verification.
func fuzzParts(f *testing.F, seed string, parse func(t *testing.T, text string)) {
	parts := strings.Split(seed, ".")
	f.Add(must(jws.DecodeBase64(parts[0])), must(jws.DecodeBase64(parts[1])))
	f.Fuzz(func(t *testing.T, header, payload []byte) {
		parse(t, jws.EncodeBase64(header)+"."+jws.EncodeBase64(payload)+"."+parts[2])
	})
}

// wantPlainText fails the test if the description of a grant contains control characters or markup.
func wantPlainText(t *testing.T, w grant.Words) {
	if all := strings.Join(append(w.Enforced, w.Promised...), ""); strings.ContainsAny(all, "\x1b\r\n<>") {
		t.Errorf("the description %q contains a control character or markup", all)
	}
}

// If a grant parses, then its description must be plain text, Check must not panic, and signing the grant again must succeed.
// Only the unchanged seed has a valid signature.
func FuzzGrant(f *testing.F) {
	fuzzParts(f, exampleGrant().Text(), func(t *testing.T, text string) {
		g, err := grant.Parse(text)
		if err != nil {
			return
		}
		wantPlainText(t, g.Words())

		_ = grant.Check(&g.Content, validFacts())
		if again, err := g.Content.Sign(alice); err != nil || !again.Permission.Equal(g.Permission) {
			t.Errorf("signing the parsed grant again fails or changes its permission: %v", err)
		}
		if _, err := g.Verify(recordOf(alice, registry.UseGrant)); (err == nil) != (text == exampleGrant().Text()) {
			t.Errorf("Verify = %v, want success for the seed and for nothing else", err)
		}
	})
}

// Any request that parses is described in plain text, and approving it produces a matching grant. Only the unchanged seed passes
// Check.
func FuzzRequest(f *testing.F) {
	fuzzParts(f, exampleRequest().Text(), func(t *testing.T, text string) {
		r, err := grant.ParseLink("https://wallet.example/#request=" + text)
		if err != nil {
			return
		}
		wantPlainText(t, r.Words())
		if err := r.Check(shopParty(), now); (err == nil) != (text == exampleRequest().Text()) {
			t.Errorf("Check = %v, want success for the seed and for nothing else", err)
		}
		if g, err := r.Approve(vault.ID, []string{"s/1"}, 1, 0, now).Sign(alice); err != nil ||
			r.AnsweredBy(&g.Content, r.Company) != nil {
			t.Errorf("a request that cannot be granted: %v", err)
		}
	})
}

// An assertion that parses has a bounded lifetime, and does not make Verify panic.
func FuzzAssertion(f *testing.F) {
	const issuer = "https://vault.example/"
	fuzzParts(f, must(grant.Assert(shop, issuer, now)), func(t *testing.T, text string) {
		a, err := grant.ParseAssertion(text, issuer, now)
		if err != nil {
			return
		}
		if left := a.Until.Sub(now); left <= 0 || left > grant.MaxAssertionLife+2*grant.ClockSkew {
			t.Errorf("the assertion is valid for %s, want more than 0 and at most the maximum life plus skew", left)
		}
		_, _ = a.Verify(shopParty().Record, registry.UseSign)
	})
}

// A receipt that parses has the same content after it is signed and parsed again.
func FuzzReceipt(f *testing.F) {
	fuzzParts(f, receiptChain(grant.EventGranted, grant.EventRead)[1].Text(), func(t *testing.T, text string) {
		if r, err := grant.ParseReceipt(text); err == nil {
			signer := grant.Signer{ID: r.Iss, KeyID: "k", Key: vault.Key}
			signed := must(r.ReceiptContent.Sign(signer))
			again := must(grant.ParseReceipt(signed.Text()))
			if again.ReceiptContent != r.ReceiptContent {
				t.Errorf("after a round trip: got %+v, want %+v", again.ReceiptContent, r.ReceiptContent)
			}
		}
	})
}
