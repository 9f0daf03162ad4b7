package jws

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/multiformats/go-multibase"
	"github.com/multiformats/go-multihash"
)

// libraryName computes a name with the multiformats libraries.
func libraryName(tb testing.TB, code uint64, input []byte) string {
	tb.Helper()
	hash, err := multihash.Sum(input, code, -1)
	if err != nil {
		tb.Fatal(err)
	}
	s, err := multibase.Encode(multibase.Base32, hash)
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// NameOf returns "b", followed by the input's SHA-256 multihash in lower-case base32. ParseName returns the digest.
func TestHashNameAgreesWithMultihashLibrary(t *testing.T) {
	t.Parallel()
	// The SHA-256 of "abc" (FIPS 180-2), encoded with Python's hashlib and base64 modules.
	if got, want := NameOf([]byte("abc")), "bciqlu6awx6hqdt7kifaubxs5vyrchmadmgrzmf32ts2bb73b6iablli"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	for _, input := range []string{"", "a", "abc", strings.Repeat("x", 1000)} {
		name := NameOf([]byte(input))
		if want := libraryName(t, multihash.SHA2_256, []byte(input)); name != want {
			t.Errorf("NameOf(%q) = %s, want %s as go-multihash has it", input, name, want)
		}

		digest, err := ParseName(name)
		if err != nil {
			t.Fatal(err)
		}
		switch {
		case digest != sha256.Sum256([]byte(input)):
			t.Errorf("round trip of %s: digest = %v, want %v", name, digest, sha256.Sum256([]byte(input)))
		case FormatName(digest) != name:
			t.Errorf("round trip of %s: FormatName(digest) = %v, want %v", name, FormatName(digest), name)
		case len(name) != NameLen:
			t.Errorf("round trip of %s: len(name) = %v, want %v", name, len(name), NameLen)
		}
	}
}

// A name has only one valid encoding. Each case is an invalid name and a substring of its error.
func TestParseNameRefusesMalformedNames(t *testing.T) {
	t.Parallel()
	good := NameOf([]byte("abc"))

	// When 34 bytes are encoded in base32, the last character has three unused bits. They are zero in the characters a, i, q and
	// y.
	last := strings.IndexByte(nameAlphabet, good[NameLen-1])
	long, err := multihash.Encode(make([]byte, 32), multihash.SHA3_256)
	if err != nil {
		t.Fatal(err)
	}
	sha3, err := multibase.Encode(multibase.Base32, long)
	if err != nil {
		t.Fatal(err)
	}

	cases := map[string]struct{ text, message string }{
		"empty":                {"", "expected the letter b"},
		"too short":            {good[:NameLen-1], "expected the letter b"},
		"too long":             {good + "a", "expected the letter b"},
		"padded":               {good + "=", "expected the letter b"},
		"very long":            {strings.Repeat("b", 1<<20), "expected the letter b"},
		"upper-case multibase": {"B" + good[1:], "expected the letter b"},
		"upper case":           {"b" + strings.ToUpper(good[1:]), "lower-case base32"},
		"one upper case":       {good[:20] + strings.ToUpper(good[20:21]) + good[21:], "lower-case base32"},
		"digit 1":              {good[:20] + "1" + good[21:], "canonical lower-case base32"},
		"digit 8":              {good[:20] + "8" + good[21:], "canonical lower-case base32"},
		"newline":              {good[:NameLen-1] + "\n", "canonical lower-case base32"},
		"newline inside":       {good[:20] + "\n" + good[21:], "canonical lower-case base32"},
		"not ASCII":            {good[:NameLen-2] + "é", "canonical lower-case base32"},
		"trailing bit":         {good[:NameLen-1] + nameAlphabet[last^1:last^1+1], "canonical lower-case base32"},
		"trailing bits":        {good[:NameLen-1] + nameAlphabet[last^4:last^4+1], "canonical lower-case base32"},
		"SHA3-256":             {sha3, "not a sha2-256 multihash"},
		"length 33":            {"bciqq" + good[5:], "not a sha2-256 multihash"},
		"all zero":             {"b" + strings.Repeat("a", NameLen-1), "not a sha2-256 multihash"},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			digest, err := ParseName(c.text)
			wantError(t, err, Invalid, c.message)
			if digest != [32]byte{} {
				t.Error("a digest came with the error")
			}
			if len(err.Error()) > 600 {
				t.Errorf("the message has %d bytes, want at most 600", len(err.Error()))
			}
		})
	}
}

// The two bytes before the digest must be 0x12 0x20. Other values must be rejected, even if they form a valid multihash, such as
// one for another hash function or one with a longer code.
func TestParseNameAcceptsOnlySHA256Prefix(t *testing.T) {
	t.Parallel()
	for prefix := range 1 << 16 {
		hash := append([]byte{byte(prefix >> 8), byte(prefix), 31}, make([]byte, 31)...)
		if _, err := ParseName("b" + nameEncoding.EncodeToString(hash)); (err == nil) != (prefix == 0x1220) {
			t.Fatalf("prefix %04x: got error %v, want success for 1220 only", prefix, err)
		}
	}
}

// FuzzName checks that ParseName accepts the same names as the multiformats libraries.
func FuzzName(f *testing.F) {
	for _, s := range []string{"", "b", NameOf(nil), NameOf([]byte("abc")), strings.ToUpper(NameOf(nil)), NameOf(nil) + "\n"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		digest, err := ParseName(s)
		if (err == nil) != libraryAccepts(s) {
			t.Errorf("%q: got %v, but the multiformats' libraries say %v", s, err, libraryAccepts(s))
		}
		if err == nil && FormatName(digest) != s {
			t.Errorf("%q has the other spelling %q", s, FormatName(digest))
		}
	})
}

// libraryAccepts reports whether s is a base32 SHA-256 multihash that survives a round trip through the multiformats libraries.
func libraryAccepts(s string) bool {
	base, raw, err := multibase.Decode(s)
	if err != nil || base != multibase.Base32 {
		return false
	}
	hash, err := multihash.Decode(raw)
	if err != nil || hash.Code != multihash.SHA2_256 || hash.Length != 32 {
		return false
	}

	again, err := multibase.Encode(base, raw)
	return err == nil && again == s
}
