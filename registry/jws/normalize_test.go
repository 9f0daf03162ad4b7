package jws

import (
	"bytes"
	"strings"
	"testing"
)

func TestSignatureIsNormalisedToLowS(t *testing.T) {
	key, err := GenerateKey(ES256)
	if err != nil {
		t.Fatal(err)
	}
	m, err := Sign(key, "k", "t", []byte("{}"))
	if err != nil {
		t.Fatal(err)
	}
	header, payload, sig := m.Parts()
	high := FromParts(header, payload, negateS(sig)).Compact()

	for _, disclosures := range []string{"", "~", "~YQ~Yg~"} {
		input := []byte(high + disclosures)
		if got := string(Normalize(input)); got != m.Compact()+disclosures {
			t.Errorf("got %s, want %s%s", got, m.Compact(), disclosures)
		}
		if string(input) != high+disclosures {
			t.Error("Normalize has modified its input")
		}
	}

	for name, text := range map[string]string{
		"a low s":            m.Compact(),
		"Ed25519":            FromParts([]byte(`{"alg":"Ed25519","kid":"ES256"}`), payload, negateS(sig)).Compact(),
		"s beyond the order": FromParts(header, payload, bytes.Repeat([]byte{0xff}, SignatureLen)).Compact(),
		"a broken header":    "!" + high,
		"a short signature":  high[:len(high)-2],
		"line ends":          string(m.SigningInput()) + "." + strings.Repeat("\n", 86),
		"nothing":            "",
	} {
		if got := string(Normalize([]byte(text))); got != text {
			t.Errorf("%s: got %q, want it unchanged", name, got)
		}
	}
}
