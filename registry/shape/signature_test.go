package shape_test

import (
	"bytes"
	"cmp"
	"encoding/json/v2"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/shape"
)

const signedLines = `{"id":"1","orderDate":"2026-11-18","seller":"Shop","name":"Tea","orderQuantity":1,"price":"4.50",` +
	`"priceCurrency":"EUR"}` + "\n"

// signedExample returns the signed example file from apps/FORMAT.md, the company that signed it, and the holder's passport.
func signedExample(t testing.TB) (file []byte, shop grant.Signer, alice registry.ID) {
	id := func(name string) registry.ID { return registry.NewID("xz", registry.OpID(jws.NameOf([]byte(name)))) }
	shop = grant.Signer{ID: id("shop"), KeyID: "sign-1", Key: testkit.SeededKey(bytes.Repeat([]byte{9}, 32))}
	file, err := shape.Signed{Epoch: 1, Sub: id("alice"), Shape: "purchase", Iat: 1795000000}.Sign(shop, []byte(signedLines))
	if err != nil {
		t.Fatal(err)
	}
	return file, shop, id("alice")
}

// apps/FORMAT.md must show exactly the file that Sign produces, as an indented code block.
func TestDocumentedSignedFileIsReproducible(t *testing.T) {
	file, _, _ := signedExample(t)
	indented := regexp.MustCompile(`(?m)^\{`).ReplaceAll(file, []byte("    {"))
	if format, err := os.ReadFile("../../apps/FORMAT.md"); err != nil || !bytes.Contains(format, indented) {
		t.Errorf("apps/FORMAT.md lacks this file (%v):\n%s", err, indented)
	}
}

// Each vector changes the signed example file or the facts about its signer. A member that a vector leaves out keeps its valid
// default. The JavaScript client runs the same vectors.
func TestSignatureVectors(t *testing.T) {
	var cases []struct {
		Name, Want              string
		Replace                 []string
		Passport, Shape, Status string
		Epoch                   uint64
		Key                     registry.KeySpan
	}

	text, err := os.ReadFile("testdata/signatures.json")
	if err := cmp.Or(err, json.Unmarshal(text, &cases, json.MatchCaseInsensitiveNames(true))); err != nil {
		t.Fatal(err)
	}

	example, shop, alice := signedExample(t)
	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) {
			sh, _ := shape.Find(cmp.Or(c.Shape, "purchase"))
			file := strings.NewReplacer(c.Replace...).Replace(string(example))

			c.Key.ID = cmp.Or(c.Key.ID, shop.KeyID)
			c.Key.Key = cmp.Or(c.Key.Key, shop.Key.Public().Multikey())
			signer := grant.Party{
				Record:    &registry.Record{Roles: []registry.Role{registry.RoleRecipient}},
				Epoch:     cmp.Or(c.Epoch, 1),
				OrgStatus: cmp.Or(registry.OrgStatus(c.Status), registry.OrgActive),
				Keyring:   registry.Keyring{c.Key},
			}

			// The outcome is "none" for an unsigned file, "valid", or the reason for the refusal.
			got := "none"
			_, signature, err := sh.CutSignature([]byte(file), cmp.Or(registry.ID(c.Passport), alice))
			if signature != nil {
				got = "valid"
				err = signature.Verify(signer)
			}
			if reason := grant.ReasonOf(err); reason != "" {
				got = string(reason)
			}
			if got != c.Want {
				t.Errorf("got %s (%v), want %s", got, err, c.Want)
			}
		})
	}
}

// FuzzCutSignature checks that the returned lines are a prefix of the file, and that no signature is returned with an error.
func FuzzCutSignature(f *testing.F) {
	example, _, alice := signedExample(f)
	f.Add(example)
	sh, _ := shape.Find("purchase")

	f.Fuzz(func(t *testing.T, file []byte) {
		lines, signature, err := sh.CutSignature(file, alice)
		if !bytes.HasPrefix(file, lines) || signature != nil && err != nil {
			t.Errorf("got %q, %v, %v, want a prefix of the file, and not both a signature and an error", lines, signature, err)
		}
	})
}
