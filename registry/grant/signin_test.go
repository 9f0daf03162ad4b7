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

// signInVectors are also run by registry/client/js/test/signin.mjs.
func signInVectors() (v struct {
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
}) {
	if err := json.Unmarshal(must(os.ReadFile("testdata/signin.json")), &v); err != nil {
		panic(err)
	}
	return v
}

// merged returns the JSON of base with changes. A change to null removes the member.
func merged(base, changes members) []byte {
	all := maps.Clone(base)
	maps.Copy(all, changes)
	maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
	return must(json.Marshal(all))
}

func signedBy(by grant.Signer, typ string, payload []byte) string {
	return must(jws.Sign(by.Key, string(by.ID)+"#"+by.KeyID, typ, payload)).Compact()
}

func TestParseRequestRecognisesSignIn(t *testing.T) {
	var claims members
	if err := json.Unmarshal(must(jws.Parse([]byte(request().Text()), grant.MaxText)).Payload(), &claims); err != nil {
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
			t.Errorf("%s: %s (%v)", v.About, got, err)
		}
	}
	ask := grant.Ask{SignIn: true, RedirectURI: "https://shop.example/"}
	offer := grant.Listing{Ask: ask, ID: "a", Title: "A", Tags: []string{"a"}}
	if _, err := offer.Sign(shop, now, time.Hour); err == nil {
		t.Error("an offer asks for a sign-in")
	}
}

func TestParseSignInVectors(t *testing.T) {
	vectors := signInVectors()
	vectors.Text["iss"] = alice.ID
	for _, v := range vectors.Texts {
		if _, err := grant.ParseSignIn(signedBy(alice, grant.TypSignIn, merged(vectors.Text, v.Members))); (err == nil) != v.Valid {
			t.Errorf("%s: %v", v.About, err)
		}
	}
}

func TestCoveredByAndNearItsEndVectors(t *testing.T) {
	vectors := signInVectors()
	permission := func(changes members) (p grant.Permission) {
		if err := json.Unmarshal(merged(vectors.Permission, changes), &p); err != nil {
			t.Fatal(err)
		}
		return p
	}
	for _, v := range vectors.Covers {
		ask, g := grant.Ask{Permission: permission(v.Ask)}, grant.Content{Permission: permission(v.Grant)}
		if v.Link != nil {
			v.Link.Kind = grant.LinkBank
			ask.Links = []grant.LinkAsk{*v.Link}
		}
		if v.Shown != nil {
			g.Links = []string{must(attested().Sign(bank)).Show(v.Shown...)}
		}
		if err := ask.CoveredBy(&g); (err == nil) != v.Covers {
			t.Errorf("%s: %v", v.About, err)
		}
	}
	for _, v := range vectors.Ends {
		if g := (grant.Content{Iat: now.Unix() + v.Left - v.Life, Exp: now.Unix() + v.Left}); g.NearItsEnd(now) != v.Near {
			t.Errorf("%+v", v)
		}
	}
}

func FuzzSignIn(f *testing.F) {
	seed := must(grant.SignInContent{Aud: shop.ID, Nonce: "n", Iat: now.Unix(), Exp: now.Unix() + 60}.Sign(alice))
	fuzzParts(f, seed.Text(), func(t *testing.T, text string) {
		if s, err := grant.ParseSignIn(text); err == nil {
			if _, err := s.Verify(recordOf(alice, "grant")); (err == nil) != (text == seed.Text()) {
				t.Errorf("the signature: %v", err)
			}
		}
	})
}
