package grant_test

import (
	"encoding/json"
	"maps"
	"os"
	"testing"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

type members = map[string]any

// signInVectorFile is testdata/signin.json. registry/client/js/test/signin.mjs runs the same vectors.
type signInVectorFile struct {
	Details []struct {
		About, Asks string
		Details     []any
	}
	Text, Permission members
	Texts            []struct {
		About   string
		Members members
		Valid   bool
	}
	Covers []struct {
		About      string
		Covers     bool
		Ask, Grant members
		Link       *grant.LinkAsk
		Shown      []string
	}
	Ends []struct {
		Life, Left int64
		Near       bool
	}
}

func signInVectors() signInVectorFile {
	var v signInVectorFile
	if err := json.Unmarshal(must(os.ReadFile("testdata/signin.json")), &v); err != nil {
		panic(err)
	}
	return v
}

// The function merged applies the given changes to base, and returns the result as JSON. A change with a null value removes the
// member.
func merged(base, changes members) []byte {
	all := maps.Clone(base)
	maps.Copy(all, changes)
	maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
	return must(json.Marshal(all))
}

func signedBy(by grant.Signer, typ string, payload []byte) string {
	return must(jws.Sign(by.Key, string(by.ID)+"#"+by.KeyID, typ, payload)).Compact()
}

// A request's authorization_details ask for a grant, for a sign-in alone, or for both. Each vector says which.
func TestParseRequestRecognisesSignIn(t *testing.T) {
	var claims members
	if err := json.Unmarshal(must(jws.Parse([]byte(exampleRequest().Text()), grant.MaxText)).Payload(), &claims); err != nil {
		t.Fatal(err)
	}

	for _, v := range signInVectors().Details {
		r, err := grant.ParseRequest(signedBy(shop, grant.TypRequest, merged(claims, members{"authorization_details": v.Details})))
		got := "permission"
		switch {
		case err != nil:
			got = "invalid"
		case r.SignInAlone():
			got = "alone"
		case r.SignIn:
			got = "both"
		}
		if got != v.Asks {
			t.Errorf("%s: got %s (%v), want %s", v.About, got, err, v.Asks)
		}
	}

	// Unlike a request, an offer must not ask for a sign-in.
	ask := grant.Ask{SignIn: true, RedirectURI: "https://shop.example/"}
	offer := grant.Listing{Ask: ask, ID: "a", Title: "A", Tags: []string{"a"}}
	if _, err := offer.Sign(shop, now, time.Hour); err == nil {
		t.Error("Sign accepted an offer that asks for a sign-in, want an error")
	}
}

// Each vector changes members of a valid sign-in, and says whether the result still parses.
func TestMalformedSignInIsRejected(t *testing.T) {
	vectors := signInVectors()
	vectors.Text["iss"] = alice.ID
	for _, v := range vectors.Texts {
		text := signedBy(alice, grant.TypSignIn, merged(vectors.Text, v.Members))
		if _, err := grant.ParseSignIn(text); (err == nil) != v.Valid {
			t.Errorf("%s: got error %v, want valid: %t", v.About, err, v.Valid)
		}
	}
}

func TestGrantCoversRequestOnlyIfNothingIsMissing(t *testing.T) {
	vectors := signInVectors()
	permission := func(changes members) (p grant.Permission) {
		if err := json.Unmarshal(merged(vectors.Permission, changes), &p); err != nil {
			t.Fatal(err)
		}
		return p
	}

	// CoveredBy checks whether an existing grant already gives everything that a request asks for. Each vector derives two
	// Permissions from a common base, one for the request and one for the grant. A vector may also add a bank link to the
	// request, and list the claims that the grant discloses.
	for _, v := range vectors.Covers {
		ask := grant.Ask{Permission: permission(v.Ask)}
		g := grant.Content{Permission: permission(v.Grant)}
		if v.Link != nil {
			v.Link.Kind = grant.LinkBank
			ask.Links = []grant.LinkAsk{*v.Link}
		}
		if v.Shown != nil {
			g.Links = []string{must(bankClaims().Sign(bank)).Show(v.Shown...)}
		}
		if err := ask.CoveredBy(&g); (err == nil) != v.Covers {
			t.Errorf("%s: CoveredBy = %v, want covered: %t", v.About, err, v.Covers)
		}
	}

	// NearItsEnd depends on a grant's total lifetime and on the time left, both in seconds.
	for _, v := range vectors.Ends {
		end := now.Unix() + v.Left
		g := grant.Content{Iat: end - v.Life, Exp: end}
		if got := g.NearItsEnd(now); got != v.Near {
			t.Errorf("%d of %d seconds left: NearItsEnd = %t, want %t", v.Left, v.Life, got, v.Near)
		}
	}
}

// A sign-in with a modified header or payload must not verify under the original signature.
func FuzzSignIn(f *testing.F) {
	seed := must(grant.SignInContent{Aud: shop.ID, Nonce: "n", Iat: now.Unix(), Exp: now.Unix() + 60}.Sign(alice))
	fuzzParts(f, seed.Text(), func(t *testing.T, text string) {
		if s, err := grant.ParseSignIn(text); err == nil {
			if _, err := s.Verify(recordOf(alice, "grant")); (err == nil) != (text == seed.Text()) {
				t.Errorf("Verify = %v, want success for the seed and for nothing else", err)
			}
		}
	})
}
