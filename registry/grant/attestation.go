package grant

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json/v2"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// The reasons why an attestation is rejected, in addition to KeyGone and NotYours. Gates never return them.
const (
	AttestorInactive Reason = "attestor-inactive"
	FalseLink        Reason = "false-link"   // the attestor did not sign the attestation
	LinkExpired      Reason = "link-expired" // the attestation has expired or is not valid yet
)

// The JWT type and the limits of an attestation.
const (
	TypAttestation     = "dc+sd-jwt" // SD-JWT VC
	MaxAttestation     = 4 << 10     // in bytes, including the disclosures
	MaxAttestationLife = registry.Days(90)

	maxDigests = 16
)

// Attested holds an attestor's statement about a passport. Times are seconds since 1970.
type Attested struct {
	Iss       registry.ID    `json:"attestor"`
	Sub       registry.ID    `json:"passport"`
	Kind      LinkKind       `json:"kind"`
	Assurance Assurance      `json:"assurance"`
	Iat       int64          `json:"iat"`
	Exp       int64          `json:"exp"`
	Claims    map[string]any `json:"claims"` // the disclosed claims; see LinkKind.CheckClaim for their types
}

// Attestation is a well-formed attestation. It may still be forged: see Verify. Do not modify it.
type Attestation struct {
	Attested
	KeyID       string // the attestor's signing key, according to the header
	message     jws.Message
	disclosures map[string]string // by claim name
}

type attestationPayload struct {
	Iss       registry.ID       `json:"iss"`
	Sub       registry.ID       `json:"sub"`
	VCT       string            `json:"vct"`
	Assurance Assurance         `json:"assurance"`
	Iat       int64             `json:"iat"`
	Exp       int64             `json:"exp"`
	Alg       string            `json:"_sd_alg"`
	Digests   []registry.Digest `json:"_sd"`
}

func digestOf(disclosure string) registry.Digest {
	return registry.DigestOf(sha256.Sum256([]byte(disclosure)))
}

// Sign signs the statement and returns it as an Attestation, with a disclosure for each claim. The signer must use one of the
// attestor's signing keys. Sign sets Iss to the signer's identifier, and returns the same errors as ParseAttestation.
func (a Attested) Sign(signer Signer) (*Attestation, error) {
	if len(a.Claims) == 0 {
		return nil, invalid("the attestation has no claims: expected at least one of %s", strings.Join(a.Kind.Claims(), ", "))
	}

	p := attestationPayload{signer.ID, a.Sub, a.Kind.VCT(), a.Assurance, a.Iat, a.Exp, "sha-256", nil}
	tail := "~"
	for claim, value := range a.Claims {
		var salt [16]byte
		rand.Read(salt[:])
		plain, err := json.Marshal([]any{jws.EncodeBase64(salt[:]), claim, value}, json.Deterministic(true))
		if err != nil {
			return nil, invalid("the claim %.40q cannot be encoded as JSON", claim)
		}
		disclosure := jws.EncodeBase64(plain)
		p.Digests = append(p.Digests, digestOf(disclosure))
		tail += disclosure + "~"
	}
	slices.Sort(p.Digests)

	m, err := signer.sign(TypAttestation, p)
	if err != nil {
		return nil, err
	}
	return ParseAttestation(m.Compact() + tail)
}

// ParseAttestation checks the size and format of an attestation, and that each disclosure belongs to it. The
// error's kind is TooLarge or Invalid.
func ParseAttestation(sdJWT string) (*Attestation, error) {
	if len(sdJWT) > MaxAttestation {
		return nil, registry.Errorf(registry.TooLarge, "the attestation has %d bytes: expected at most %d", len(sdJWT), MaxAttestation)
	}
	parts := strings.Split(sdJWT, "~")
	if len(parts) < 2 || parts[len(parts)-1] != "" {
		return nil, invalid("the attestation does not end in ~, so it is cut off or has text appended: " +
			"expected a whole attestation (an SD-JWT), without a key binding JWT after the last ~")
	}

	var p attestationPayload
	m, err := parseStrict(parts[0], TypAttestation, &p)
	if err != nil {
		return nil, err
	}

	a := &Attestation{Attested{p.Iss, p.Sub, "", p.Assurance, p.Iat, p.Exp, map[string]any{}}, "", m, map[string]string{}}
	if a.KeyID, err = keyIDIn(m.Header().Kid, p.Iss); err != nil {
		return nil, err
	}
	if a.Kind, err = kindOf(p.VCT); err != nil {
		return nil, err
	}
	if err := p.check(); err != nil {
		return nil, err
	}

	for _, disclosure := range parts[1 : len(parts)-1] {
		if !slices.Contains(p.Digests, digestOf(disclosure)) {
			return nil, invalid("a disclosed claim was altered, or belongs to another attestation")
		}
		if err := a.disclose(disclosure); err != nil {
			return nil, err
		}
	}
	return a, nil
}

func (p *attestationPayload) check() error {
	if _, err := registry.ParseID(string(p.Sub)); err != nil {
		return invalid("sub: %v", err)
	}

	goodTimes := 0 < p.Iat && p.Iat < p.Exp && p.Exp <= maxTimestamp
	switch n := len(p.Digests); {
	case !goodTimes || p.Exp-p.Iat > seconds(MaxAttestationLife):
		return invalid("the issue time (iat) is %d and the expiry (exp) %d: expected seconds since 1970, "+
			"and a life of at most %d days", p.Iat, p.Exp,
			MaxAttestationLife)
	case p.Alg != "sha-256":
		return invalid("the attestation's hash algorithm _sd_alg %.16q: expected sha-256", p.Alg)
	case n == 0 || n > maxDigests:
		return invalid("the attestation's claim list _sd has %d digests: expected 1 to %d", n, maxDigests)
	}

	for i, d := range p.Digests {
		if _, err := registry.ParseDigest(string(d)); err != nil || i > 0 && d <= p.Digests[i-1] {
			return invalid("the digests in the attestation's claim list are not in strictly ascending order, at _sd[%d]", i)
		}
	}
	_, err := ParseAssurance(string(p.Assurance))
	return err
}

// disclose parses a disclosure, and adds its claim to the attestation.
func (a *Attestation) disclose(text string) error {
	var parts []any
	plain, err := jws.DecodeBase64(text)
	if err != nil || jws.DecodeJSON(plain, &parts) != nil || len(parts) != 3 {
		return invalid("a disclosed claim of the attestation is malformed: expected [salt, claim, value] in base64url")
	}

	salt, _ := parts[0].(string)
	if random, err := jws.DecodeBase64(salt); err != nil || len(random) != 16 {
		return invalid("the salt of a disclosed claim is malformed: expected 16 bytes in base64url")
	}

	claim, _ := parts[1].(string)
	if err := a.Kind.CheckClaim(claim, parts[2]); err != nil {
		return err
	}
	if a.disclosures[claim] != "" {
		return invalid("the claim %s is disclosed twice", claim)
	}

	a.Claims[claim] = parts[2]
	a.disclosures[claim] = text
	return nil
}

// Text returns the attestation with all the disclosures that it has.
func (a *Attestation) Text() string { return a.Show(a.claimNames()...) }

func (a *Attestation) claimNames() []string { return slices.Sorted(maps.Keys(a.Claims)) }

// Show returns the attestation with only the given claims disclosed. It ignores claims that the attestation lacks.
func (a *Attestation) Show(claimsToDisclose ...string) string {
	text := a.message.Compact() + "~"
	for _, claim := range linkKinds[a.Kind].claims {
		if d := a.disclosures[claim]; d != "" && slices.Contains(claimsToDisclose, claim) {
			text += d + "~"
		}
	}
	return text
}

// Verify checks that the attestation is currently valid for this passport. The "attestor" argument is the verified record of
// a.Iss. The error is attestor.Unproved, NotYours, AttestorInactive, KeyGone, FalseLink or LinkExpired.
func (a *Attestation) Verify(attestor Party, passport registry.ID, now time.Time) error {
	switch {
	case a.Sub != passport:
		return Errorf(NotYours, "the attestation belongs to another passport: it is about %s, and not about %s", a.Sub, passport)
	case attestor.Unproved != nil:
		return attestor.Unproved
	case !attestor.ActiveAttestor():
		return Errorf(AttestorInactive, "%s is not an active, accredited attestor", a.Iss)
	}

	if err := a.verifyKey(attestor.Keyring); err != nil {
		return err
	}
	switch {
	case a.Iat > now.Unix()+skew:
		return Errorf(LinkExpired, "the attestation is not valid before %s, and the time here is %s", date(a.Iat), date(now.Unix()))
	case now.Unix() >= a.Exp:
		return Errorf(LinkExpired, "the attestation expired at %s: its holder can get a new one", date(a.Exp))
	}
	return nil
}

// verifyKey checks the signature with the keys that were in use at the attestation's iat. It rejects stolen keys, because a thief
// can backdate iat.
func (a *Attestation) verifyKey(ring registry.Keyring) error {
	refusal := Errorf(KeyGone, "the attestation is dated %s, but the attestor %s either had no key %s in use at that time, "+
		"or has declared that key stolen",
		date(a.Iat), a.Iss, a.KeyID)
	for _, k := range ring.At(time.Unix(a.Iat, 0)) {
		if k.ID != a.KeyID || k.Stolen {
			continue
		}
		if public, err := jws.ParseMultikey(string(k.Key)); err == nil && a.message.Verify(public) == nil {
			return nil
		}
		refusal = Errorf(FalseLink, "%s has not signed the attestation", a.Iss)
	}
	return refusal
}
