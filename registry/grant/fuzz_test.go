package grant_test

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// fuzzParts changes the header and the payload of a text, and not their base64.
func fuzzParts(f *testing.F, seed string, parse func(t *testing.T, text string)) {
	parts := strings.Split(seed, ".")
	f.Add(must(jws.DecodeBase64(parts[0])), must(jws.DecodeBase64(parts[1])))
	f.Fuzz(func(t *testing.T, header, payload []byte) {
		parse(t, jws.EncodeBase64(header)+"."+jws.EncodeBase64(payload)+"."+parts[2])
	})
}

func plainWords(t *testing.T, w grant.Words) {
	if all := strings.Join(append(w.Enforced, w.Promised...), ""); strings.ContainsAny(all, "\x1b\r\n<>") {
		t.Errorf("%q", all)
	}
}

func FuzzGrant(f *testing.F) {
	fuzzParts(f, given().Text(), func(t *testing.T, text string) {
		g, err := grant.Parse(text)
		if err != nil {
			return
		}
		plainWords(t, g.Words())
		_ = grant.Check(&g.Content, facts())
		if again, err := g.Content.Sign(alice); err != nil || !again.Permission.Equal(g.Permission) {
			t.Errorf("signed again: %v", err)
		}
		if _, err := g.Verify(recordOf(alice, registry.UseGrant)); (err == nil) != (text == given().Text()) {
			t.Errorf("the signature: %v", err)
		}
	})
}

func FuzzRequest(f *testing.F) {
	fuzzParts(f, request().Text(), func(t *testing.T, text string) {
		r, err := grant.ParseLink("https://wallet.example/#request=" + text)
		if err != nil {
			return
		}
		plainWords(t, r.Words())
		if err := r.Check(company(), now); (err == nil) != (text == request().Text()) {
			t.Errorf("the check: %v", err)
		}
		if g, err := r.Approve(vault.ID, []string{"s/1"}, 1, 0, now).Sign(alice); err != nil || r.AnsweredBy(&g.Content, r.Company) != nil {
			t.Errorf("a request that cannot be granted: %v", err)
		}
	})
}

func FuzzAssertion(f *testing.F) {
	const issuer = "https://vault.example/"
	fuzzParts(f, must(grant.Assert(shop, issuer, now)), func(t *testing.T, text string) {
		a, err := grant.ParseAssertion(text, issuer, now)
		if err != nil {
			return
		}
		if left := a.Until.Sub(now); left <= 0 || left > grant.MaxAssertionLife+2*grant.ClockSkew {
			t.Errorf("it is good for %s", left)
		}
		_, _ = a.Verify(company().Record, registry.UseSign)
	})
}

func FuzzReceipt(f *testing.F) {
	fuzzParts(f, chain(grant.EventGranted, grant.EventRead)[1].Text(), func(t *testing.T, text string) {
		if r, err := grant.ParseReceipt(text); err == nil {
			again := must(grant.ParseReceipt(must(r.ReceiptContent.Sign(grant.Signer{ID: r.Iss, KeyID: "k", Key: vault.Key})).Text()))
			if again.ReceiptContent != r.ReceiptContent {
				t.Errorf("signed again: %+v", again)
			}
		}
	})
}
