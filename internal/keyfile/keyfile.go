// Package keyfile reads Ed25519 and P-256 key files written by dcann and other tools, and encrypts them with a passphrase. Errors
// never include a key or a passphrase.
//
// It reads PKCS#8, SEC1 and SubjectPublicKeyInfo as PEM or DER, OpenSSH private and public keys, JWK, and Multikey. Any of them
// may be inside a passphrase-encrypted age file. A file may also refer to a key in an ssh-agent (agent.go).
package keyfile

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/crypto/ssh"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/jws"
)

// MaxBytes is the size of the largest key file.
const MaxBytes = 64 << 10

// Key is the parsed content of a key file.
type Key struct {
	Public  jws.PublicKey
	Private *jws.PrivateKey // nil if the file has only the public key
	// Agent is set if the key is in an ssh-agent. Private then signs through the agent, with a timeout of CommandTimeout.
	Agent *AgentKey
}

// ErrEncrypted is returned by Parse for a key that needs a passphrase. See Decrypt.
var ErrEncrypted = errors.New("the key is encrypted with a passphrase")

const expectedKind = "expected Ed25519 or ECDSA P-256 (dcann key new makes one)"

// Parse parses an unencrypted key file. For an encrypted file it returns ErrEncrypted. If an encrypted file stores the public key
// in the clear, Parse still sets Key.Public.
func Parse(content []byte) (Key, error) {
	if isAge(content) {
		return Key{}, ErrEncrypted
	}
	if key, err := parseDER(content); !errors.Is(err, errNotDER) {
		return key, err
	}

	text, err := input.DecodeText(content, "expected a key")
	if err != nil {
		return Key{}, err
	}
	first, _, _ := bytes.Cut(bytes.TrimSpace(text), []byte("\n"))
	text = bytes.TrimSpace(input.NormaliseSpaces(text))
	switch {
	case len(text) == 0:
		return Key{}, fmt.Errorf("%w: expected a key", cause.FileEmpty)
	case bytes.HasPrefix(text, []byte(agentKeyword)) && !utf8.Valid(first):
		return Key{}, errors.New("the path of the agent's socket is not UTF-8: save the file as UTF-8")
	case bytes.HasPrefix(text, []byte(agentKeyword)):
		return parseAgentKey(string(text))
	case bytes.Contains(text, []byte("\n"+agentKeyword+" ")):
		return Key{}, errors.New("the line with ssh-agent must be the first of the file")
	case text[0] == '{':
		return parseJWK(text)
	case bytes.Contains(text, []byte("-----BEGIN ")):
		return parsePEM(input.CleanPEM(text))
	case bytes.HasPrefix(text, []byte("PuTTY-User-Key")), bytes.HasPrefix(text, []byte("---- BEGIN SSH2")):
		return Key{}, errors.New("the key is in PuTTY format: export it as an OpenSSH key")
	}

	if public, err := ParseMultikey(string(text)); err == nil {
		return Key{Public: public}, nil
	}
	public, _, _, rest, err := ssh.ParseAuthorizedKey(text)
	if err != nil {
		return Key{}, errors.New("unknown key format: expected PEM (-----BEGIN PRIVATE KEY-----), DER, JWK or OpenSSH")
	}
	if _, _, _, _, err := ssh.ParseAuthorizedKey(rest); err == nil {
		return Key{}, errSeveral
	}
	return fromSSH(public)
}

// ParseMultikey parses a typed or pasted Multikey, with or without the prefix "did:key:".
func ParseMultikey(userInput string) (jws.PublicKey, error) {
	return jws.ParseMultikey(strings.TrimPrefix(input.CleanToken(userInput), "did:key:"))
}

var errSeveral = errors.New("the file has several keys: expected one; give each a file of its own")

// parsePEM parses the single key among the PEM blocks. It skips other blocks, such as the curve parameters and certificates that
// OpenSSL writes.
func parsePEM(text []byte) (Key, error) {
	var keys []*pem.Block
	other := ""
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		other = block.Type
		if strings.HasSuffix(block.Type, " KEY") {
			keys = append(keys, block)
		}
	}

	switch {
	case other == "":
		return Key{}, damaged("the PEM is damaged or cut short: expected base64 between the lines -----BEGIN and -----END")
	case len(keys) == 0:
		return Key{}, fmt.Errorf("the file has a PEM block %.40q: expected a key", other)
	case len(keys) > 1:
		return Key{}, errSeveral
	case keys[0].Type == "ENCRYPTED PRIVATE KEY", keys[0].Headers["DEK-Info"] != "":
		return Key{}, errors.New("the key is encrypted by OpenSSL: decrypt it with openssl pkey, and encrypt it again with dcann key seal")
	case keys[0].Type == openSSHType:
		key, err := ssh.ParseRawPrivateKey(pem.EncodeToMemory(keys[0]))
		if encrypted, ok := errors.AsType[*ssh.PassphraseMissingError](err); ok {
			public, err := fromSSH(encrypted.PublicKey)
			if err == nil {
				err = ErrEncrypted
			}
			return public, err
		}
		if err != nil {
			return Key{}, damaged("the OpenSSH key is damaged or of an unsupported type: " + expectedKind)
		}
		return fromPrivate(key)
	}
	return parseDER(keys[0].Bytes)
}

const openSSHType = "OPENSSH PRIVATE KEY"

func damaged(message string) error { return cause.FileDamaged.Attach(errors.New(message)) }

var errNotDER = damaged("the key is damaged or of an unsupported type: " + expectedKind)

func parseDER(der []byte) (Key, error) {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return fromPrivate(key)
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return fromPrivate(key)
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return fromPrivate(key)
	}
	if key, err := x509.ParsePKIXPublicKey(der); err == nil {
		return fromPublic(key)
	}
	return Key{}, errNotDER
}

var errRSA = errors.New("the file holds an RSA key: " + expectedKind)

// fromPrivate converts a standard library private key to a Key, validating it with jws.ParsePrivateKey.
func fromPrivate(key any) (Key, error) {
	switch k := key.(type) {
	case *ed25519.PrivateKey: // from package ssh
		key = *k
	case *rsa.PrivateKey:
		return Key{}, errRSA
	}

	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Key{}, errNotDER
	}
	private, err := jws.ParsePrivateKey(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	if err != nil {
		return Key{}, err
	}
	return Key{Public: private.Public(), Private: &private}, nil
}

func fromPublic(key any) (Key, error) {
	if _, ok := key.(*rsa.PublicKey); ok {
		return Key{}, errRSA
	}
	public, err := jws.NewPublicKey(key)
	return Key{Public: public}, err
}

// fromSSH converts an SSH public key. It rejects security token keys (sk-…), whose signatures have a different format.
func fromSSH(key ssh.PublicKey) (Key, error) {
	public, ok := key.(ssh.CryptoPublicKey)
	if !ok || strings.HasPrefix(key.Type(), "sk-") {
		return Key{}, errors.New("the file holds an OpenSSH certificate, or the key of a security token: " + expectedKind)
	}
	return fromPublic(public.CryptoPublicKey())
}
