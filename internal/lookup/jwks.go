package lookup

import (
	"crypto/ed25519"
	"crypto/elliptic"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/labstack/echo/v5"
	"github.com/mr-tron/base58"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

var valueJWKSet = []string{wire.TypeJWKSet}

// jwks serves GET /v1/records/{did}/jwks. It returns the keys that may currently sign, as a JWK Set (RFC 7517): a passport's
// grant-signing keys, or an organisation's signing keys. The set omits retired keys and authentication-only keys, because a JOSE
// library accepts every key in a set.
func (s *resolveHandlers) jwks(c *echo.Context) error {
	q, fresh, err := ParseReadQuery(c.Request(), wire.ParamHint, wire.ParamAccredited)
	if err != nil {
		return err
	}
	if !q.Has(wire.ParamAccredited) {
		return s.serveRecord(c, q, fresh, asJWKSet, renderJWKSet)
	}

	role := registry.Role(q.Get(wire.ParamAccredited))
	as, known := accreditedSets[role]
	if !known {
		return InvalidRequestf("%s %.20q: expected provider, recipient or attestor", wire.ParamAccredited, role)
	}
	// Do not allow a stale read, because a partitioned node may have missed a revocation.
	if fresh.Consistency == wire.Stale {
		fresh.Consistency = wire.Bounded
	}
	return s.serveRecord(c, q, fresh, as, func(buffer []byte, v *view.Record, now registry.Millis) (*rendered, error) {
		return renderAccreditedSet(buffer, v, role, now)
	})
}

var accreditedSets = map[registry.Role]representation{
	registry.RoleProvider:  asProviderKeys,
	registry.RoleRecipient: asDestinationKeys,
	registry.RoleAttestor:  asAttestorKeys,
}

// renderAccreditedSet is like renderJWKSet, but the set is empty unless v is an active organisation with the given role. A stale
// proof is an error, because a JOSE library would ignore the Dcann-Stale header.
func renderAccreditedSet(buffer []byte, v *view.Record, role registry.Role, now registry.Millis) (*rendered, error) {
	if v.Proof != nil && v.Proof.Stale {
		return nil, &registry.Error{Kind: registry.Unavailable, RetryAfter: time.Second,
			Detail: fmt.Sprintf("cannot confirm that %s is still accredited, because its registry is not serving a current proof: try again", v.ID)}
	}

	o := v.Organisation
	if o == nil || o.OrgStatus != registry.OrgActive || !o.Record.HasRole(role) {
		v.Keys = nil
	}
	return renderJWKSet(buffer, v, now)
}

// renderJWKSet renders a record's keys as a JWK Set. For a moved passport it returns an error and not an empty set, because the
// passport has keys in its new country. A suspended or revoked organisation gets an empty set, although its record still lists
// keys. A JOSE library cannot see the organisation's status, and would trust any key in the set.
func renderJWKSet(buffer []byte, v *view.Record, now registry.Millis) (*rendered, error) {
	if v.Status == registry.Moved {
		return nil, movedAway(v)
	}

	if o := v.Organisation; o != nil && (o.OrgStatus == registry.OrgSuspended || o.OrgStatus == registry.OrgRevoked) {
		v.Keys = nil
	}

	var set struct {
		Keys []jwk `json:"keys"`
	}
	for i := range v.Keys {
		key := &v.Keys[i]
		if v.Status != registry.Active || !asserts(key) {
			continue
		}

		public, err := jwkOf(v.ID, key)
		if err != nil {
			return nil, err
		}
		set.Keys = append(set.Keys, public)
	}
	return newRendered(http.StatusOK, valueJWKSet, nil, AppendJSON(buffer, &set), v, now), nil
}

// jwk is a public key in a JWK Set.
type jwk struct {
	ID        string `json:"kid"`
	Use       string `json:"use"`
	Algorithm string `json:"alg,omitzero"`
	Type      string `json:"kty"`
	Curve     string `json:"crv"`
	X         string `json:"x"`
	Y         string `json:"y,omitzero"`
}

// jwkOf converts a key to a JWK. The JWK's "kid" is the key's DID URL, as in the header of a JWS that the key has signed.
//
// Ed25519 keys omit "alg", because no value works everywhere. PyJWT skips a key whose "alg" is "Ed25519". The jose library would
// skip a key whose "alg" is "EdDSA", since our JWS headers say "Ed25519" (RFC 9864). The drawback of omitting "alg" is that some
// other libraries then ignore the key.
func jwkOf(owner registry.ID, key *registry.Key) (jwk, error) {
	x, y, err := coordinates(key.Key)
	if err != nil {
		return jwk{}, err
	}

	id := fragmentURL(owner, key.ID)
	encode := base64.RawURLEncoding.EncodeToString
	if y == nil {
		return jwk{ID: id, Use: "sig", Type: "OKP", Curve: "Ed25519", X: encode(x)}, nil // RFC 8037
	}
	// RFC 7518, section 6.2
	return jwk{ID: id, Use: "sig", Algorithm: "ES256", Type: "EC", Curve: "P-256", X: encode(x), Y: encode(y)}, nil
}

// The function coordinates decodes a key into the JWK members "x" and "y". For Ed25519, y is nil. The function avoids
// jws.ParseMultikey, whose validation takes longer than all the rest of a lookup. The key was already validated when its
// operation was accepted.
func coordinates(key jws.Multikey) (x, y []byte, err error) {
	// A Multikey is "z", followed by the base58 of a two-byte codec and the public key.
	const codecBytes, coordinateBytes = 2, 32
	raw, err := base58.Decode(strings.TrimPrefix(string(key), "z"))
	if err != nil || len(raw) < codecBytes {
		return nil, nil, fmt.Errorf("the stored key %q is not a Multikey", key)
	}

	point := raw[codecBytes:]
	if len(point) == ed25519.PublicKeySize {
		return point, nil, nil
	}

	px, py := elliptic.UnmarshalCompressed(elliptic.P256(), point)
	if px == nil {
		return nil, nil, fmt.Errorf("the stored key %q is neither an Ed25519 nor a P-256 key", key)
	}
	return px.FillBytes(make([]byte, coordinateBytes)), py.FillBytes(make([]byte, coordinateBytes)), nil
}
