package witness

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"regexp"
	"strings"
	"time"

	formats "github.com/transparency-dev/formats/note"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// Cosigner creates timestamped cosignatures (C2SP tlog-cosignature, Ed25519). A cosignature is a witness's signature on a
// checkpoint. A checkpoint is the size and root hash that a transparency log has signed. A Cosigner is safe for concurrent use.
type Cosigner struct {
	key      jws.Signer
	text     string // the public key as a note verifier key
	verifier note.Verifier
}

// NewCosigner returns a cosigner whose key has the given name. The name begins with the operator's host, as in
// "witness.example/1". The error's kind is Invalid.
func NewCosigner(keyName string, key jws.Signer) (*Cosigner, error) {
	public := key.Public().Ed25519()
	if public == nil {
		return nil, registry.Errorf(registry.Invalid, "the signing key is for %s: expected Ed25519; "+
			"create such a key with dcann key new", key.Public().Algorithm())
	}

	c := &Cosigner{key: key}
	plain, err := note.NewEd25519VerifierKey(keyName, public)
	if err == nil {
		c.text, err = formats.VKeyToCosignatureV1(plain)
	}
	if err == nil {
		c.verifier, err = formats.NewVerifierForCosignatureV1(c.text)
	}
	if err != nil || !namePattern.MatchString(keyName) {
		return nil, registry.Errorf(registry.Invalid,
			"name %.80q: expected a host name in lower case with an optional path, such as witness.example/1", keyName)
	}
	return c, nil
}

var namePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{0,127}(/[\w./-]{1,127})?$`)

// Key returns the public key in the form used in trust files.
func (c *Cosigner) Key() string { return c.text }

// Cosign returns the signature line to append to a signed checkpoint. It does not validate the checkpoint.
func (c *Cosigner) Cosign(signedCheckpoint string, now time.Time) (string, error) {
	text := signedCheckpoint[:strings.LastIndex(signedCheckpoint, "\n\n")+1] // the checkpoint without its signatures
	signature, err := c.key.Sign(fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", now.Unix(), text))
	if err != nil {
		return "", fmt.Errorf("cosign: %w", err)
	}

	raw := binary.BigEndian.AppendUint32(nil, c.verifier.KeyHash())
	raw = binary.BigEndian.AppendUint64(raw, uint64(now.Unix()))
	raw = append(raw, signature...)
	return "— " + c.verifier.Name() + " " + base64.StdEncoding.EncodeToString(raw) + "\n", nil
}

// checkKeyNotReused returns an error if the trust file lists c's key under another name. A cosignature does not cover the key's
// name, so anybody can relabel the cosignature. If a witness and an auditor shared a key, the witness's cosignature could pass
// for the auditor's, although the witness has checked less.
func (c *Cosigner) checkKeyNotReused(trust *proof.Trust) error {
	var keys []string
	for _, log := range trust.Logs() {
		keys = append(keys, log.Keys...)
	}
	for _, w := range trust.Witnesses("") { // "" selects the witnesses of all logs
		keys = append(keys, w.Key)
	}

	for _, key := range keys {
		// A verifier key is NAME+HASH+BASE64. The decoded bytes are one byte for the algorithm, then the public key.
		parts := strings.SplitN(key, "+", 3)
		raw, _ := base64.StdEncoding.DecodeString(parts[2])
		if parts[0] != c.verifier.Name() && bytes.Equal(raw[1:], c.key.Public().Ed25519()) {
			return registry.Errorf(registry.Invalid, "the trust file already knows this key as %s, "+
				"so the key cannot also be used for %s: each witness and each auditor needs a key of its own (dcann key new)",
				parts[0], c.verifier.Name())
		}
	}
	return nil
}
