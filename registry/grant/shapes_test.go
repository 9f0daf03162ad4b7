package grant_test

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// A grant can be limited to some shapes (types of record, such as "purchase"), and to the records from a given month on.

func TestParseValidatesShapesAndStartMonth(t *testing.T) {
	var vectors struct {
		Permissions []struct {
			Members map[string]any
			Valid   bool
		}
	}

	if err := json.Unmarshal(must(os.ReadFile("../shape/testdata/vectors.json")), &vectors); err != nil || vectors.Permissions == nil {
		t.Fatal("no vectors:", err)
	}
	for _, v := range vectors.Permissions {
		// Merge the vector's members into the example grant, and sign it again.
		var content map[string]any
		payload := must(jws.Parse([]byte(exampleGrant().Text()), grant.MaxText)).Payload()
		if err := json.Unmarshal(payload, &content); err != nil {
			t.Fatal(err)
		}

		maps.Copy(content, v.Members)
		signed := must(jws.Sign(alice.Key, string(alice.ID)+"#"+alice.KeyID, grant.TypGrant, must(json.Marshal(content))))
		if _, err := grant.Parse(signed.Compact()); (err == nil) != v.Valid {
			t.Errorf("grant with %v: got error %v, want valid: %t", v.Members, err, v.Valid)
		}
	}
}

// A grant's Since may be later than requested, but not earlier; an empty Since means no limit. The grant must have exactly the
// requested shapes, in any order.
func TestGrantMustRespectRequestedShapesAndStartMonth(t *testing.T) {
	ask := exampleRequest().Ask
	ask.Shapes = []string{"purchase", "name"}
	cases := []struct {
		askedSince, grantedSince string
		shapes                   []string // the grant's shapes
		valid                    bool
	}{
		{askedSince: "2026-01", grantedSince: "2026-01", shapes: ask.Shapes, valid: true},
		{askedSince: "2026-01", grantedSince: "2026-06", shapes: []string{"name", "purchase"}, valid: true},
		{askedSince: "", grantedSince: "2026-06", shapes: ask.Shapes, valid: true},
		{askedSince: "2026-01", grantedSince: "2025-12", shapes: ask.Shapes, valid: false},
		{askedSince: "2026-01", shapes: ask.Shapes, valid: false},
		{askedSince: "", valid: false},
		{askedSince: "", shapes: ask.Shapes[:1], valid: false},
	}

	for _, c := range cases {
		g := exampleGrant().Content
		ask.Since = c.askedSince
		g.Since = c.grantedSince
		g.Shapes = c.shapes
		if err := ask.AnsweredBy(&g, shop.ID); (err == nil) != c.valid {
			t.Errorf("%+v: AnsweredBy = %v, want valid: %t", c, err, c.valid)
		}
	}
}

// Shapes add a fourth sentence to the description that the holder sees. This applies to both a company's grant and an open grant.
func TestGrantDescriptionIncludesShapesAndStartMonth(t *testing.T) {
	const want = "That covers only your purchase, name and email records, none from before January 2026, and none of your other files."
	g := exampleGrant().Content
	g.Shapes = []string{"purchase", "name", "email"}
	g.Since = "2026-01"
	open := g
	open.Grantee = grant.Grantee{ID: grant.Anyone}
	open.Terms = &grant.Terms{URI: "https://licence.example/"}

	for _, w := range []grant.Words{g.Words(), open.Words()} {
		if !slices.Contains(w.Enforced, want) || len(w.Enforced) != 4 {
			t.Errorf("got %q, want 4 sentences, among them %q", w.Enforced, want)
		}
	}
}
