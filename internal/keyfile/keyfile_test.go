package keyfile

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"
	jwx "github.com/lestrrat-go/jwx/v4/jwk"
	"golang.org/x/crypto/ssh"
	"golang.org/x/text/encoding/unicode"

	"github.com/dcann/dcann/registry/jws"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func block(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func asJWK(key any) string { return string(must(json.Marshal(must(jwx.Import[jwx.Key](key))))) }

func newKeys() []crypto.Signer {
	_, ed, _ := ed25519.GenerateKey(rand.Reader)
	return []crypto.Signer{ed, must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))}
}

// The function formats returns a key in each supported file format. Other libraries do the encoding.
func formats(key crypto.Signer) map[string]string {
	pkcs8 := must(x509.MarshalPKCS8PrivateKey(key))
	spki := must(x509.MarshalPKIXPublicKey(key.Public()))
	files := map[string]string{
		"PKCS#8":               block("PRIVATE KEY", pkcs8),
		"DER":                  string(pkcs8),
		"JWK":                  asJWK(key),
		"JWK set":              `{"keys":[` + asJWK(key) + "]}",
		"beside a certificate": "Bag Attributes\n" + block("CERTIFICATE", nil) + block("PRIVATE KEY", pkcs8),
		"OpenSSH":              string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(key, "a comment")))),
		"public PEM":           block("PUBLIC KEY", spki),
		"public DER":           string(spki),
		"public JWK":           asJWK(key.Public()),
		"public OpenSSH":       string(ssh.MarshalAuthorizedKey(must(ssh.NewPublicKey(key.Public())))),
		"public Multikey":      "did:key:" + string(must(jws.NewPublicKey(key.Public())).Multikey()) + "\n",
	}

	if ec, ok := key.(*ecdsa.PrivateKey); ok {
		sec1 := must(x509.MarshalECPrivateKey(ec))
		files["SEC1"] = block("EC PARAMETERS", nil) + block("EC PRIVATE KEY", sec1)
		files["SEC1 DER"] = string(sec1)
	}
	return files
}

// resaved returns text as a Windows editor might save it: indented, with empty lines and CRLF, in UTF-16.
func resaved(text string) string {
	return must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(
		"\r\n" + strings.ReplaceAll(text, "\n", " \r\n\r\n\u00a0 ")))
}

func TestAllFormatsParseToSameKey(t *testing.T) {
	t.Parallel()
	for _, key := range newKeys() {
		want := must(jws.NewPublicKey(key.Public())).Multikey()
		for name, file := range formats(key) {
			saved := []string{file}
			if !strings.HasSuffix(name, "DER") {
				saved = append(saved, resaved(file), "\xa0"+strings.ReplaceAll(file, "\n", "\xa0\r\n")) // no-break spaces in Windows-1252
			}
			for i, file := range saved {
				got, err := Parse([]byte(file))
				if err != nil || got.Public.Multikey() != want || (got.Private == nil) != strings.HasPrefix(name, "public") {
					t.Errorf("%T as %s, variant %d: got %v, %v, want %s", key, name, i, got, err, want)
				}
			}
		}
	}
}

func TestParseErrorExplainsWhyKeyFileIsInvalid(t *testing.T) {
	t.Parallel()
	one, other := formats(newKeys()[0]), formats(newKeys()[0])
	var mixed, public map[string]any
	if err := errors.Join(json.Unmarshal([]byte(one["JWK"]), &mixed), json.Unmarshal([]byte(other["JWK"]), &public)); err != nil {
		t.Fatal(err)
	}
	mixed["x"] = public["x"] // one key's private part with another's public part
	p384 := must(x509.MarshalPKCS8PrivateKey(must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader))))

	// Each map key is a file's content, and its value is a substring of the expected error.
	tests := map[string]string{
		"":                                  "empty",
		"hello":                             "unknown key format: expected PEM",
		"ssh-agent /home/m\xfcller/agent\n": "not UTF-8",
		one["PKCS#8"][:60]:                  "cut short",
		one["PKCS#8"] + other["PKCS#8"]:     "several",
		one["public OpenSSH"] + other["public OpenSSH"]: "several",
		block("CERTIFICATE", nil):                       `"CERTIFICATE"`,
		block("ENCRYPTED PRIVATE KEY", nil):             "openssl pkey",
		`{"kty":"RSA"}`:                                 "RSA",
		string(p384):                                    "P-256",
		string(must(json.Marshal(mixed))):               "the same key",
		"PuTTY-User-Key-File-3":                         "PuTTY",
	}

	for file, want := range tests {
		if _, err := Parse([]byte(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got %v, want %s", file, err, want)
		}
	}
}

// encryptTo encrypts text with age, and returns the binary and the armored form.
func encryptTo(r age.Recipient, text string) (binary, armored string) {
	var file, ascii bytes.Buffer
	w := must(age.Encrypt(&file, r))
	must(w.Write([]byte(text)))
	must(0, w.Close())
	w = armor.NewWriter(&ascii)
	must(w.Write(file.Bytes()))
	must(0, w.Close())
	return file.String(), ascii.String()
}

// A key encrypted by age or OpenSSH can be decrypted only with the exact passphrase, including its trailing space.
func TestDecryptRequiresExactPassphrase(t *testing.T) {
	t.Parallel()
	key := newKeys()[0]
	plain := formats(key)["PKCS#8"]
	quick := must(age.NewScryptRecipient("right "))
	quick.SetWorkFactor(1)
	binary, armored := encryptTo(quick, plain)
	openSSH := string(pem.EncodeToMemory(must(ssh.MarshalPrivateKeyWithPassphrase(key, "", []byte("right ")))))

	for i, file := range []string{binary, armored, resaved(armored), openSSH} {
		if _, err := Parse([]byte(file)); !errors.Is(err, ErrEncrypted) {
			t.Errorf("Parse of file %d: got %v, want ErrEncrypted", i, err)
		}
		if got, err := Decrypt([]byte(file), "right "); string(got) != plain {
			t.Errorf("Decrypt of file %d: got the error %v, want the original key", i, err)
		}
		if _, err := Decrypt([]byte(file), "right"); !errors.Is(err, ErrWrongPassphrase) {
			t.Errorf("Decrypt of file %d with a wrong passphrase: got %v, want ErrPassphrase", i, err)
		}
	}

	// Decrypting these files fails even with the right passphrase. Each value is a substring of the expected error.
	//lint:ignore SA1019 X25519 keys are supported
	toKey, _ := encryptTo(must(age.GenerateX25519Identity()).Recipient(), plain)
	tests := map[string]string{
		binary[:len(binary)-1]:                   "damaged",
		strings.Replace(binary, "/v1", "/v2", 1): "newer",
		toKey:                                    "an age key",
		strings.Replace(binary, " 1\n", " 30\n", 1): "work factor",
	}

	for file, want := range tests {
		if _, err := Decrypt([]byte(file), "right "); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, key := range newKeys() {
		for _, file := range formats(key) {
			f.Add([]byte(file))
		}
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		if key, err := Parse(file); err == nil {
			must(jws.ParseMultikey(string(key.Public.Multikey())))
		}
	})
}
