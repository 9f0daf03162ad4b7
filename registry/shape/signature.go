package shape

import (
	"bytes"
	"crypto/sha256"
	"encoding/json/v2"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// TypSignature is the JWS typ header of a company's signature over records (apps/FORMAT.md, "Signed records").
const TypSignature = "dcann-records+jwt"

// Reasons for rejecting a signature, in addition to grant.EpochChanged and the reasons in grant.Party.Unproved.
const (
	FalseSignature grant.Reason = "false-signature" // the signature covers other content, or its key is not valid
	SignerInactive grant.Reason = "signer-inactive" // the signature is genuine, but the company is not currently accredited
)

// Signed is the JWS payload of a signature over records.
type Signed struct {
	V     int             `json:"v"`
	Iss   registry.ID     `json:"iss"`   // the company
	Epoch uint64          `json:"epoch"` // the company's epoch
	Sub   registry.ID     `json:"sub"`   // the passport
	Shape string          `json:"shape"`
	S256  registry.Digest `json:"s256"` // SHA-256 of all bytes before the signature line
	Iat   int64           `json:"iat"`
}

// Sign returns the given lines, followed by their signature line. The last given line must end in a line feed. Sign sets V, Iss
// and S256.
func (s Signed) Sign(signer grant.Signer, recordLines []byte) ([]byte, error) {
	if !bytes.HasSuffix(recordLines, []byte("\n")) {
		return nil, registry.Errorf(registry.Invalid, "the lines to sign do not end in a line feed")
	}

	s.V = 1
	s.Iss = signer.ID
	s.S256 = registry.DigestOf(sha256.Sum256(recordLines))
	payload, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}

	m, err := jws.Sign(signer.Key, string(signer.ID)+"#"+signer.KeyID, TypSignature, payload)
	if err != nil {
		return nil, err
	}
	return fmt.Appendf(slices.Clip(recordLines), "{\"dcann_signature\":%q}\n", m.Compact()), nil
}

// Signature is a parsed signature whose payload matches its file. It may be forged until Verify has accepted it.
type Signature struct {
	Signed
	keyID   string
	message jws.Message
}

var signatureLine = regexp.MustCompile(`^[ \t]*\{[ \t]*"dcann_signature"[ \t]*:[ \t]*"([^"]*)"[ \t]*\}$`)

// CutSignature splits a file into its record lines and its signature. The signature is nil if the file is unsigned. The
// "passport" argument identifies the holder whose vault stores the file. CutSignature rejects a signature that is malformed, or
// was made for other lines, another passport or another shape. It then returns the lines, and an error with the reason
// FalseSignature.
func (s Shape) CutSignature(fileContent []byte, passport registry.ID) (lines []byte, _ *Signature, _ error) {
	trimmed := bytes.TrimRight(fileContent, " \t\r\n")
	start := bytes.LastIndexByte(trimmed, '\n') + 1
	found := signatureLine.FindSubmatch(trimmed[start:])
	if found == nil {
		return fileContent, nil, nil
	}

	lines = fileContent[:start]
	sig, err := parseSignature(found[1])
	switch {
	case err != nil:
		err = grant.Errorf(FalseSignature, "the signature is malformed: %.200q", err.Error())
	case sig.Sub != passport:
		err = grant.Errorf(FalseSignature, "the signature was made for another passport")
	case sig.Shape != s.Name:
		err = grant.Errorf(FalseSignature, "the signature was made for another shape (record type)")
	case sig.S256 != registry.DigestOf(sha256.Sum256(lines)):
		err = grant.Errorf(FalseSignature, "the lines were changed after they were signed")
	default:
		return lines, sig, nil
	}
	return lines, nil, err
}

func parseSignature(text []byte) (_ *Signature, err error) {
	s := new(Signature)
	if s.message, err = jws.Parse(jws.Normalize(text), grant.MaxText); err != nil {
		return nil, err
	}
	if err := jws.DecodeJSON(s.message.Payload(), &s.Signed); err != nil {
		return nil, err
	}
	if _, err := registry.ParseID(string(s.Iss)); err != nil {
		return nil, err
	}

	header := s.message.Header()
	keyID, ok := strings.CutPrefix(header.Kid, string(s.Iss)+"#")
	goodHeader := ok && registry.ValidLabel(keyID) && header.Typ == TypSignature
	goodPayload := s.V == 1 && s.Epoch != 0 && s.Iat > 0
	if !goodHeader || !goodPayload {
		return nil, fmt.Errorf("the records' signature has an invalid field: 'typ' must be %s, "+
			"'kid' must name a key of the issuer, 'v' must be 1, and 'epoch' and 'iat' must be positive", TypSignature)
	}
	s.keyID = keyID
	return s, nil
}

// Verify checks that the company named in s.Iss signed the records, and is still accredited in the same epoch. The "signer"
// argument is the company's verified record. The error is signer.Unproved, FalseSignature, SignerInactive or grant.EpochChanged.
// SignerInactive and grant.EpochChanged are only returned for a genuine signature.
func (s *Signature) Verify(signer grant.Party) error {
	switch {
	case signer.Unproved != nil:
		return signer.Unproved
	case !s.signedBy(signer.Keyring):
		return grant.Errorf(FalseSignature, "the records are not signed with a valid key of %s", s.Iss)
	case signer.Record == nil || signer.OrgStatus != registry.OrgActive || !signer.Record.HasRole(registry.RoleRecipient):
		return grant.Errorf(SignerInactive, "%s has signed the records, but is not an active, accredited company now", s.Iss)
	case signer.Epoch != s.Epoch:
		return grant.Errorf(grant.EpochChanged, "%s has signed the records in ownership epoch %d, but is in epoch %d now, "+
			"as after a sale of the company",
			s.Iss, s.Epoch, signer.Epoch)
	}
	return nil
}

// signedBy reports whether a key that was valid at Iat made the signature. It ignores stolen keys, because a thief can backdate
// iat.
func (s *Signature) signedBy(ring registry.Keyring) bool {
	return slices.ContainsFunc(ring.At(time.Unix(s.Iat, 0)), func(k registry.KeySpan) bool {
		if k.ID != s.keyID || k.Stolen {
			return false
		}
		public, err := jws.ParseMultikey(string(k.Key))
		return err == nil && s.message.Verify(public) == nil
	})
}
