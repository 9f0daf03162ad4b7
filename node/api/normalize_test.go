package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

func TestHighSSignatureIsAcceptedAndStoredAsLowS(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		vault := f.provider("https://vault.example/")
		rotation := testkit.NewKeyWithAlgorithm(jws.ES256)
		signer := testkit.NewKeyWithAlgorithm(jws.ES256)
		vault.update(func(r *registry.Record) {
			r.Rotation = []jws.Multikey{rotation.Public().Multikey()}
			r.Keys = append(r.Keys, registry.Key{ID: "p256", Key: signer.Public().Multikey(), Use: []registry.Use{registry.UseSign}})
		})
		vault.rotation[0] = rotation

		// Send an operation with a high-S signature, alone and in a batch. The same operation with a low-S signature is then a
		// duplicate.
		alone := vault.sign(nil)
		f.post(wire.PathOperations, wire.TypeOperation, []byte(testkit.EncodeWithHighSSignature(alone.Message())+"~")).want(t, http.StatusCreated)
		f.post(wire.PathOperations, wire.TypeOperation, alone.Bytes()).want(t, http.StatusOK)

		vault.head = alone.Name
		vault.seq++
		batched := vault.sign(nil)
		f.post(wire.PathBatch, wire.TypeNDJSON, fmt.Appendf(nil, "%q\n", testkit.EncodeWithHighSSignature(batched.Message())+"~")).want(t, http.StatusOK)

		history := string(f.get(wire.RecordPath(vault.id) + wire.SuffixOperations).body)
		for _, op := range []*registry.Operation{alone, batched} {
			if !strings.Contains(history, op.Message().Compact()) {
				t.Errorf("the history lacks the low form of operation %d: %s", op.Seq, history)
			}
		}

		// A statement and a private read also accept high-S signatures.
		now := time.Now().Unix()
		alice, strands := f.passport(vault)
		content := registry.AcceptanceContent{Iss: vault.id, Sub: alice.id, Strand: strands[0].Digest, Accepted: new(true), Iat: now}
		acceptance := testkit.EncodeWithHighSSignature(rogue.Must(content.Sign(signer, "p256")))
		f.post(wire.PathAcceptances, wire.TypeStatement, []byte(acceptance)).want(t, http.StatusCreated)

		ask := testkit.EncodeWithHighSSignature(rogue.Must(registry.AskContent{Iss: vault.id, Aud: country, Iat: now}.Sign(rotation)))
		f.post(wire.RecordPath(vault.id)+wire.SuffixPrivate, wire.TypeStatement, []byte(ask)).want(t, http.StatusOK)
	})
}

func TestSignatureNormalizationLeavesBundleUnchanged(t *testing.T) {
	t.Parallel()
	m := rogue.Must(jws.Sign(testkit.NewKeyWithAlgorithm(jws.ES256), "k", "t", []byte("{}")))
	high := testkit.EncodeWithHighSSignature(m)
	fill := strings.NewReplacer("HIGH", high, "LOW", m.Compact(), "ESCAPED", strings.ReplaceAll(high, ".", `\u002e`)).Replace

	for body, want := range map[string]string{
		`{"statement":"HIGH","bundle":[{"jws":"HIGH"}]}`:              `{"statement":"LOW","bundle":[{"jws":"HIGH"}]}`,
		` { "bundle": [{"statement":"HIGH"}], "statement" : "HIGH" }`: ` { "bundle": [{"statement":"HIGH"}], "statement" : "LOW" }`,
		`{"statement":"ESCAPED"}`:                                     `{"statement":"LOW"}`,
		`{"statement":["HIGH"]}`:                                      `{"statement":["HIGH"]}`,
		`{"statement":"HIGH`:                                          `{"statement":"HIGH`,
		`{}`:                                                          `{}`,
	} {
		if got := string(normalize([]byte(fill(body)))); got != fill(want) {
			t.Errorf("%s: got %s, want %s", body, got, fill(want))
		}
	}
}

func TestCommonJWTMistakesAreExplained(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		for _, route := range []struct{ path, mediaType, typ, end string }{
			{wire.PathOperations, wire.TypeOperation, registry.TypOperation, "~"},
			{wire.PathAcceptances, wire.TypeStatement, registry.TypAcceptance, ""},
		} {
			for _, c := range []struct{ alg, payload, want string }{
				{"EdDSA", `{"v":1}`, "sign with a P-256 key and ES256"},
				{"ES256", `{"v":1,"exp":1}`, "set your JWT library to add no exp"},
				{"ES256", `{"v":1,"nbf":1}`, "set your JWT library to add no nbf"},
			} {
				header := fmt.Appendf(nil, `{"alg":%q,"kid":"k","typ":%q}`, c.alg, route.typ)
				text := jws.FromParts(header, []byte(c.payload), make([]byte, jws.SignatureLen)).Compact() + route.end

				got := f.post(route.path, route.mediaType, []byte(text)).problem(t, registry.Invalid).Detail
				if !strings.Contains(got, c.want) {
					t.Errorf("%s, %s, %s: got %q, want %q", route.path, c.alg, c.payload, got, c.want)
				}
			}
		}
	})
}
