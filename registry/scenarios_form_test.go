package registry

import (
	"bytes"
	"crypto/elliptic"
	"crypto/sha256"
	"encoding/asn1"
	"fmt"
	"maps"
	"math/big"
	"strings"

	"filippo.io/edwards25519"
	"github.com/mr-tron/base58"

	"github.com/dcann/dcann/registry/jws"
)

// These scenarios cover the form of operations: JSON, signatures and sizes.
//
// TestSampleHistoriesMatchTheirScenarios runs each scenario, and compares its steps with a file in testdata/histories. Arguments
// name test keys: "a" is the key that signs, and "a b" lists a record's rotation keys, strongest first. The helpers are in
// scene_test.go.

// A scenario pairs the description of a rule with the function that tests it.
type scenario struct {
	rule string
	run  func(*scene)
}

// The function scenarios returns all scenarios, keyed by the name of their file in testdata/histories.
func scenarios() map[string]scenario {
	all := make(map[string]scenario)
	for _, m := range []map[string]scenario{
		jsonScenarios, signatureScenarios, sizeScenarios, recordScenarios, strandScenarios,
		sequenceScenarios, recoverScenarios, deactivationScenarios, quotaScenarios, orderScenarios,
		organisationScenarios, grantScenarios, acceptanceScenarios,
	} {
		maps.Copy(all, m)
	}
	return all
}

// wantEditsInvalid tests edits to the payload of a create operation for r. The pairs argument alternates old and new text. For
// each pair, wantEditsInvalid makes the replacement, signs the result, and expects an Invalid error.
func (s *scene) wantEditsInvalid(r *Record, wantText string, pairs ...string) {
	s.Helper()
	for i := 0; i < len(pairs); i += 2 {
		s.wantTextRefused(Invalid, wantText, s.signEdited("a", s.draft(Create, r), pairs[i], pairs[i+1]))
	}
}

// An expected error text of "" matches any message. The scene's clock starts at Unix time 1794900000.
var jsonScenarios = map[string]scenario{
	"invalid_json_duplicate_member": {"JSON is strict: no duplicate members, at any depth", func(s *scene) {
		s.wantEditsInvalid(passport(s, "a"), "duplicate member",
			`{"v":1,`, `{"v":1,"v":1,`,
			`"kind":"passport",`, `"kind":"passport","kind":"passport",`,
			`"id":"grant-1",`, `"id":"grant-1","id":"grant-1",`,
			`"v":1,`, `"v":1,"\u0076":1,`,
		)

		d := disclosureText(s, []byte(`["AAAAAAAAAAAAAAAAAAAAAA",{"id":"x","id":"x","provider":"`+string(unknownProvider())+
			`","path":"p","visibility":"granted"}]`))
		s.wantRefused(Invalid, "duplicate member", "a", s.draft(Create, passport(s, "a", d)), d)
	}},
	"invalid_json_unknown_member": {"JSON is strict: no unknown members", func(s *scene) {
		r := passport(s, "a")
		r.Strands = decoys(1)
		s.wantEditsInvalid(r, "unknown member",
			`{"v":1,`, `{"v":1,"note":"x",`,
			`"kind":"passport",`, `"kind":"passport","x":[],`,
			`"id":"grant-1",`, `"id":"grant-1","x":1,`,
			`{"...":`, `{"x":1,"...":`,
			string(r.Strands[0])+`"`, string(r.Strands[0])+`","x":1`,
		)

		d := disclosureText(s, []byte(`["AAAAAAAAAAAAAAAAAAAAAA",{"id":"x","provider":"`+string(unknownProvider())+
			`","path":"p","visibility":"granted","x":1}]`))
		s.wantRefused(Invalid, "unknown member", "a", s.draft(Create, passport(s, "a", d)), d)
	}},
	"invalid_json_case_folded_member": {"JSON is strict: a member is not another one in capitals", func(s *scene) {
		s.wantEditsInvalid(passport(s, "a"), "unknown member",
			`"act":`, `"Act":`,
			`"kind":`, `"KIND":`,
			`"use":`, `"uSe":`,
		)
		s.wantEditsInvalid(passport(s, "a"), "", `"act":"create"`, `"act":"create","ACT":"update"`)
	}},
	"invalid_json_null": {"JSON is strict: what is absent is left out, never null", func(s *scene) {
		s.wantEditsInvalid(passport(s, "a"), "null",
			`"v":1,`, `"v":1,"undo":null,`,
			`"kind":"passport",`, `"kind":"passport","name":null,`,
			`"seq":0`, `"seq":null`,
			`"use":["grant"]`, `"use":null`,
			`"use":["grant"]`, `"use":["grant"],"retired":null`,
			`"strands":[]`, `"strands":null`,
		)
	}},
	"invalid_json_number": {"integers are written as integers", func(s *scene) {
		s.wantEditsInvalid(passport(s, "a"), "",
			`"v":1`, `"v":1.0`,
			`"seq":0`, `"seq":0.0`,
			`"seq":0`, `"seq":-0`,
			`"iat":17949`, `"iat":1.7949e9,"x":17949`,
			`"iat":1794900000`, `"iat":1794900000.5`,
			`"seq":0`, `"seq":"0"`,
			`"seq":0`, `"seq":18446744073709551616`,
			`"seq":0`, `"seq":-1`,
			`"v":1`, `"v":2`,
			`"iat":1794900000`, `"iat":-1794900000`,
			`"iat":1794900000`, `"iat":01794900000`,
		)
	}},
	"invalid_json_trailing_data": {"nothing follows a JSON text, and an operation ends in ~", func(s *scene) {
		s.wantEditsInvalid(passport(s, "a"), "",
			`"strands":[]}}`, `"strands":[]}}{}`,
			`"strands":[]}}`, `"strands":[]}}]`,
			`"strands":[]}}`, `"strands":[]}`,
		)

		good := string(s.sign("a", s.draft(Create, passport(s, "a"))))
		for _, bad := range []string{
			good + "\n", good + "x", good + "~", good[:len(good)-1], " " + good, "", "~", "{}~", good + good,
		} {
			s.wantTextRefused(Invalid, "", []byte(bad))
		}

		s.wantTextRefused(Invalid, "", []byte(strings.Replace(good, ".", "..", 1)))
		s.wantTextRefused(Invalid, "", s.signText("a", "", "[]"))
		s.wantTextRefused(Invalid, "", s.signText("a", "", "\xff"))
	}},
	"invalid_base64url": {"base64url has one spelling: no padding, no other alphabet, no stray bits", func(s *scene) {
		d := disclosure(s, strand("x", Granted))
		good := string(s.sign("a", s.draft(Create, passport(s, "a", d)), d))
		parts := strings.FieldsFunc(good, func(c rune) bool { return c == '.' || c == '~' })
		for i := range parts {
			for _, bad := range []string{
				parts[i] + "=", parts[i] + "==", parts[i] + "\n", parts[i] + "A",
				strings.Map(toStandardAlphabet, parts[i]), strayBits(parts[i]),
			} {
				if bad == parts[i] {
					continue
				}
				p := bytes.Replace([]byte(good), []byte(parts[i]), []byte(bad), 1)
				s.wantTextRefused(Invalid, "", p)
			}
		}
	}},
	"invalid_members_of_act": {"every act has its own members, and no others", func(s *scene) {
		create := s.mustApply("a", s.draft(Create, passport(s, "a")))
		id := `"id":"` + string(s.id) + `",`
		op := `"` + string(create.Name) + `"`

		s.wantEditsInvalid(passport(s, "a"), "payload.id",
			`"seq":0`, id+`"prev":`+op+`,"seq":0`,
			`"seq":0`, `"prev":`+op+`,"seq":0`,
		)

		s.wantEditsInvalid(passport(s, "a"), "payload.undo", `"seq":0`, `"undo":`+op+`,"seq":0`)
		s.wantEditsInvalid(passport(s, "a"), "payload.to", `"seq":0`, `"to":"de","seq":0`)
		s.wantEditsInvalid(passport(s, "a"), "payload.country", `"country":"fr",`, ``)

		s.wantEditsInvalid(passport(s, "a"), "payload.country",
			`"country":"fr"`, `"country":"FR"`,
			`"country":"fr"`, `"country":"fra"`,
		)

		s.wantEditsInvalid(passport(s, "a"), "payload.seq",
			`"seq":0`, `"seq":1`,
			`"seq":0,`, ``,
		)

		s.wantEditsInvalid(passport(s, "a"), "payload.iat", `"iat":1794900001,`, ``)
		s.wantEditsInvalid(passport(s, "a"), "payload.act",
			`"act":"create",`, ``,
			`"act":"create"`, `"act":"Create"`,
			`"act":"create"`, `"act":""`,
		)

		s.wantEditsInvalid(passport(s, "a"), "payload.v", `"v":1,`, ``)

		// Each case replaces c.part with c.by in the payload, which removes a required member or adds a forbidden one.
		for _, c := range []struct{ act, part, by string }{
			{"update", `"id"`, `"country":"fr","id"`}, // only a create operation has a country
			{"update", `"prev":` + op + `,`, ``},
			{"update", id, ``},
			{"update", `"seq":1`, `"seq":0`},
			{"update", `"seq"`, `"undo":` + op + `,"seq"`},
			{"deactivate", `}`, `,"record":{"kind":"passport","rotation":[],"keys":[],"strands":[]}}`},
			{"deactivate", `}`, `,"undo":` + op + `}`},
			{"erase", `}`, `,"to":"de"}`},
			{"recover", `"undo":` + op + `,`, ``},
		} {
			content := s.draft(Act(c.act), passport(s, "a"))
			content.Undo = create.Name
			s.wantTextRefused(Invalid, "payload.", s.signEdited("a", content, c.part, c.by))
		}
	}},
	"invalid_transfer": {"a transfer names a country", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		s.wantTextRefused(Invalid, "payload.to",
			s.signEdited("a", s.draft(Update, passport(s, "a")), `"act":"update"`, `"act":"transfer","to":"Germany"`))
		s.wantTextRefused(Invalid, "payload.to",
			s.signEdited("a", s.draft(Update, passport(s, "a")), `"act":"update"`, `"act":"transfer"`))
	}},
	"invalid_identifier": {"an identifier has one spelling", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		id := string(s.id)

		// The identifier is "did:dcann:fr:" (13 bytes, with the country at offsets 10 and 11), followed by the create operation's
		// OpID (56 bytes).
		for _, bad := range []string{
			strings.ToUpper(id), id[:13] + strings.ToUpper(id[13:]), id[:10] + "FR" + id[12:], "DID" + id[3:],
			id[:len(id)-1], id + "a", id + "=", "", id[:13],
			id[:13] + "z" + id[14:], id[:len(id)-1] + "b", id[:10] + "f1" + id[12:],
			strings.Replace(id, ":fr:", ":fra", 1), id[:68] + "1", " " + id[1:],
		} {
			s.wantTextRefused(Invalid, "payload.id", s.signEdited("a", s.draft(Update, passport(s, "a")), id, bad))
		}

		for _, bad := range []string{"", id, id[13:68], strings.ToUpper(id[13:]), id[13:] + "a"} {
			s.wantTextRefused(Invalid, "payload.prev",
				s.signEdited("a", s.draft(Update, passport(s, "a")), `"prev":"`+id[13:], `"prev":"`+bad))
		}
	}},
}

// toStandardAlphabet maps a character of base64url to the standard base64 alphabet.
func toStandardAlphabet(c rune) rune {
	switch c {
	case '-':
		return '+'
	case '_':
		return '/'
	}
	return c
}

// strayBits sets an unused bit in the last character of a base64url string. If the string has no unused bits, it is returned
// unchanged.
func strayBits(text string) string {
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	if len(text)%4 == 0 {
		return text
	}
	last := strings.IndexByte(alphabet, text[len(text)-1])
	return text[:len(text)-1] + alphabet[last|1:last|1+1]
}

// signText signs an arbitrary payload with an arbitrary header. An empty header defaults to a valid one.
func (s *scene) signText(signer, header, payload string) []byte {
	s.Helper()
	k := key(s, signer)
	if header == "" {
		header = fmt.Sprintf(`{"alg":"%s","kid":"%s","typ":"%s"}`, k.public.Algorithm(), k.multikey(), TypOperation)
	}
	unsigned := jws.FromParts([]byte(header), []byte(payload), nil)
	sig := must(k.Sign(unsigned.SigningInput()))(s)
	return AppendOperation(nil, jws.FromParts([]byte(header), []byte(payload), sig), nil)
}

// ed25519Multikey encodes arbitrary bytes as an Ed25519 Multikey.
func ed25519Multikey(b []byte) string { return "z" + base58.Encode(append([]byte{0xed, 0x01}, b...)) }

// badKeys returns invalid Multikeys, by description.
func badKeys(s *scene) map[string]string {
	order8 := []byte{
		0x26, 0xe8, 0x95, 0x8f, 0xc2, 0xb2, 0x27, 0xb0, 0x45, 0xc3, 0xf4, 0x89, 0xf2, 0xef, 0x98, 0xf0, 0xd5,
		0xdf, 0xac, 0x05, 0xd3, 0xc6, 0x33, 0x39, 0xb1, 0x38, 0x02, 0x88, 0x6d, 0x53, 0xfc, 0x05,
	}

	torsion := must(new(edwards25519.Point).SetBytes(order8))(s)
	honest := must(new(edwards25519.Point).SetBytes(key(s, "a").ed[32:]))(s)
	one := append([]byte{1}, make([]byte, 31)...)

	// The value y = p + 3 decodes to a point on the curve, but that point's canonical encoding is y = 3.
	notCanonical := append([]byte{0xf0}, bytes.Repeat([]byte{0xff}, 30)...)
	p256 := key(s, "p256").p256.PublicKey
	uncompressed := must(p256.Bytes())(s)
	good := string(key(s, "a").multikey())

	return map[string]string{
		"order 1":                 ed25519Multikey(one),
		"order 8":                 ed25519Multikey(order8),
		"mixed order":             ed25519Multikey(new(edwards25519.Point).Add(honest, torsion).Bytes()),
		"not canonical":           ed25519Multikey(append(notCanonical, 0x7f)),
		"not a point":             ed25519Multikey(append([]byte{2}, make([]byte, 31)...)),
		"31 bytes":                ed25519Multikey(one[:31]),
		"P-256 uncompressed":      "z" + base58.Encode(append([]byte{0x80, 0x24}, uncompressed...)),
		"P-256 not on the curve":  "z" + base58.Encode(append([]byte{0x80, 0x24, 2}, bytes.Repeat([]byte{0xff}, 32)...)),
		"secp256k1":               "z" + base58.Encode(append([]byte{0xe7, 0x01}, order8...)),
		"another multibase":       "u" + good[1:],
		"capitals":                strings.ToUpper(good),
		"leading zero":            "z1" + good[1:],
		"empty":                   "",
		"longer than any":         good + good,
		"a did:key":               "did:key:" + good,
		"zero in place of a char": good[:10] + "0" + good[11:],
	}
}

var signatureScenarios = map[string]scenario{
	"valid_both_algorithms": {"Ed25519 and P-256 sign alike", func(s *scene) {
		s.mustApply("p256-a", s.draft(Create, passport(s, "p256-a b p256-c")))
		s.mustApply("b", s.draft(Update, passport(s, "p256-a b p256-c")))
		op := s.mustApply("p256-c", s.draft(Update, passport(s, "p256-a b")))
		s.mustApply("p256-a", s.draftRecover(op, passport(s, "p256-a b")))
	}},
	"invalid_key": {"keys are canonical points of the prime-order subgroup, or compressed points of P-256", func(s *scene) {
		good := key(s, "a").multikey()
		for name, bad := range sorted(badKeys(s)) {
			s.wantTextRefused(Invalid, "", s.signEdited("a", s.draft(Create, passport(s, "a b")), string(key(s, "b").multikey()), bad))
			s.wantTextRefused(Invalid, "",
				s.signEdited("a", s.draft(Create, passport(s, "a")), string(key(s, "grant-1").multikey()), bad))

			header := fmt.Sprintf(`{"alg":"Ed25519","kid":"%s","typ":"%s"}`, bad, TypOperation)
			payload := strings.Replace(string(must(s.draft(Create, passport(s, "a")).encode())(s)), string(good), bad, 1)
			s.wantTextRefused(Invalid, "", s.signText("a", header, payload))
			if s.Failed() {
				s.Fatalf("stopped at the bad key %q", name)
			}
		}
	}},
	"invalid_small_order_signature": {"a key of small order signs anything: no such key is one", func(s *scene) {
		// If the public key A has order 1, the signature R = identity, S = 0 satisfies the verification equation for every
		// message.
		identity := append([]byte{1}, make([]byte, 31)...)
		header := fmt.Sprintf(`{"alg":"Ed25519","kid":"%s","typ":"%s"}`, ed25519Multikey(identity), TypOperation)
		payload := strings.Replace(string(must(s.draft(Create, passport(s, "a")).encode())(s)),
			string(key(s, "a").multikey()), ed25519Multikey(identity), 1)
		sig := append(identity, make([]byte, 32)...)
		s.wantTextRefused(Invalid, "order", AppendOperation(nil, jws.FromParts([]byte(header), []byte(payload), sig), nil))
	}},
	"invalid_signature": {"the signature fits the signing input and the key", func(s *scene) {
		good := s.sign("a", s.draft(Create, passport(s, "a")))
		msg := must(ParseOperation(good))(s).Message()
		header, payload, sig := msg.Parts()

		// Flip a bit near each end of R (bytes 0 to 31) and of S (bytes 32 to 63).
		for _, at := range []int{0, 31, 32, 62} {
			bad := bytes.Clone(sig)
			bad[at] ^= 1
			s.wantTextRefused(BadSignature, "", AppendOperation(nil, jws.FromParts(header, payload, bad), nil))
		}

		// A verifier that does not check whether S is canonical accepts S + ℓ too.
		s.wantTextRefused(BadSignature, "", AppendOperation(nil, jws.FromParts(header, payload, plusOrder(sig)), nil))
		other := bytes.Replace(payload, []byte(`"iat":1794900000`), []byte(`"iat":1794900001`), 1)
		s.wantTextRefused(BadSignature, "", AppendOperation(nil, jws.FromParts(header, other, sig), nil))
		s.wantTextRefused(Invalid, "", AppendOperation(nil, jws.FromParts(header, payload, sig[:63]), nil))
		s.wantTextRefused(Invalid, "", AppendOperation(nil, jws.FromParts(header, payload, append(bytes.Clone(sig), 0)), nil))
	}},
	"invalid_p256_signature": {"P-256 signatures are raw r‖s with the lower s", func(s *scene) {
		k := key(s, "p256-a")
		header := fmt.Sprintf(`{"alg":"ES256","kid":"%s","typ":"%s"}`, k.multikey(), TypOperation)
		payload := must(s.draft(Create, passport(s, "p256-a")).encode())(s)

		with := func(sig []byte) []byte {
			return AppendOperation(nil, jws.FromParts([]byte(header), payload, sig), nil)
		}

		r, sv, err := k.sign(jws.FromParts([]byte(header), payload, nil).SigningInput())
		check(s, err)
		n := elliptic.P256().Params().N
		low := sv
		high := new(big.Int).Sub(n, sv)
		if low.Cmp(high) > 0 {
			low, high = high, low
		}

		der := must(asn1.Marshal(struct{ R, S *big.Int }{r, low}))(s)
		s.wantTextRefused(Invalid, "signature", with(der))
		s.wantTextRefused(BadSignature, "high s", with(rawSignature(r, high)))
		s.wantTextRefused(BadSignature, "", with(rawSignature(new(big.Int), low)))
		s.wantTextRefused(BadSignature, "", with(rawSignature(r, new(big.Int))))
		s.wantTextRefused(BadSignature, "", with(rawSignature(low, r)))
		s.submitText(with(rawSignature(r, low)), false, "", "") // the valid form is accepted
	}},
	"invalid_algorithm": {"the key fixes the algorithm; a header never chooses", func(s *scene) {
		payload := string(must(s.draft(Create, passport(s, "a")).encode())(s))
		for _, alg := range []string{"EdDSA", "none", "HS256", "ES384", "ed25519", "ES256K", ""} {
			header := fmt.Sprintf(`{"alg":"%s","kid":"%s","typ":"%s"}`, alg, key(s, "a").multikey(), TypOperation)
			s.wantTextRefused(Invalid, "alg", s.signText("a", header, payload))
		}

		header := fmt.Sprintf(`{"alg":"ES256","kid":"%s","typ":"%s"}`, key(s, "a").multikey(), TypOperation)
		s.wantTextRefused(BadSignature, "alg", s.signText("a", header, payload))
		header = fmt.Sprintf(`{"alg":"Ed25519","kid":"%s","typ":"%s"}`, key(s, "p256-a").multikey(), TypOperation)
		payload = string(must(s.draft(Create, passport(s, "p256-a")).encode())(s))
		s.wantTextRefused(BadSignature, "alg", s.signText("p256-a", header, payload))
	}},
	"invalid_header": {"a header has exactly alg, kid and typ", func(s *scene) {
		payload := string(must(s.draft(Create, passport(s, "a")).encode())(s))
		good := fmt.Sprintf(`"alg":"Ed25519","kid":"%s","typ":"%s"`, key(s, "a").multikey(), TypOperation)
		for _, extra := range []string{
			`"crit":["b64"]`, `"b64":false`, `"jwk":{}`, `"x5c":[]`, `"cty":"JWT"`, `"Alg":"Ed25519"`,
			`"alg":"Ed25519"`, `"nonce":"x"`,
		} {
			s.wantTextRefused(Invalid, "header", s.signText("a", "{"+good+","+extra+"}", payload))
		}

		for _, missing := range []string{
			fmt.Sprintf(`{"alg":"Ed25519","typ":"%s"}`, TypOperation),
			fmt.Sprintf(`{"alg":"Ed25519","kid":"%s"}`, key(s, "a").multikey()),
			fmt.Sprintf(`{"kid":"%s","typ":"%s"}`, key(s, "a").multikey(), TypOperation),
			`{}`,
			`[]`,
			`"x"`,
		} {
			s.wantTextRefused(Invalid, "header", s.signText("a", missing, payload))
		}

		for _, typ := range []string{"dcann-op", "JWT", "dcann-op+jwt", TypStatus, "DCANN-OP+SD-JWT", TypOperation + " "} {
			s.wantTextRefused(Invalid, "typ", s.signText("a", strings.Replace("{"+good+"}", TypOperation, typ, 1), payload))
		}
	}},
}

// plusOrder returns the Ed25519 signature sig with the group order ℓ added to its S.
func plusOrder(sig []byte) []byte {
	order, _ := new(big.Int).SetString("7237005577332262213973186563042994240857116359379907606001950938285454250989", 10)
	s := make([]byte, 32)
	for i := range s {
		s[i] = sig[63-i]
	}

	sum := new(big.Int).Add(new(big.Int).SetBytes(s), order).FillBytes(make([]byte, 32))
	out := bytes.Clone(sig)
	for i := range s {
		out[63-i] = sum[i]
	}
	return out
}

var sizeScenarios = map[string]scenario{
	"invalid_too_large": {"an operation has at most 32 KiB, its payload 8 KiB: 413 before anything is parsed", func(s *scene) {
		s.wantTextRefused(TooLarge, "32768", bytes.Repeat([]byte("~"), MaxOperation+1))
		good := s.sign("a", s.draft(Create, passport(s, "a")))
		s.wantTextRefused(TooLarge, "32768", append(good, bytes.Repeat([]byte("A"), MaxOperation)...))
		s.wantTextRefused(TooLarge, "8192",
			s.signEdited("a", s.draft(Create, passport(s, "a")), `"kind"`, strings.Repeat(" ", MaxPayload)+`"kind"`))
		// These inputs are also malformed, but the size error must take precedence.
		s.wantTextRefused(TooLarge, "8192", []byte("x."+strings.Repeat("!", 12_000)+".x"))
		s.wantTextRefused(TooLarge, "8192", []byte("."+strings.Repeat("=", 12_000)))
	}},
	"valid_largest_payload": {"a payload of exactly 8 KiB passes", func(s *scene) {
		n := MaxPayload - len(must(s.draft(Create, passport(s, "a")).encode())(s))
		s.submitText(s.signEdited("a", s.draft(Create, passport(s, "a")), `"kind"`, strings.Repeat(" ", n)+`"kind"`), false, "", "")
	}},
	"invalid_payload_one_byte_over": {"a payload of 8 KiB and one byte does not pass", func(s *scene) {
		n := MaxPayload + 1 - len(must(s.draft(Create, passport(s, "a")).encode())(s))
		s.wantTextRefused(TooLarge, "8193",
			s.signEdited("a", s.draft(Create, passport(s, "a")), `"kind"`, strings.Repeat(" ", n)+`"kind"`))
	}},
	"invalid_misdirected": {"another country's identifiers are refused with the country to ask", func(s *scene) {
		content := s.draft(Create, passport(s, "a"))
		content.Country = "de"
		s.wantRefused(Misdirected, "country de", "a", content)
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		content = s.draft(Update, passport(s, "a"))
		content.ID = NewID("nl", OpIDOf(sha256.Sum256(nil)))
		s.wantRefused(Misdirected, "country nl", "a", content)
	}},
}
