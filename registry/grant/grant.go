package grant

import (
	"crypto/rand"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Anyone is used instead of a company's ID in an open grant, which lets anyone read.
const Anyone registry.ID = "anyone"

// Grantee is the company that receives a grant. Selling the company raises its epoch, so the buyer inherits no grants.
type Grantee struct {
	ID    registry.ID `json:"id"`
	Epoch uint64      `json:"epoch,omitzero"` // 0 for Anyone
}

// Content is the payload of a grant. Times are seconds since 1970.
type Content struct {
	V        int         `json:"v"`
	Iss      registry.ID `json:"iss"` // the passport
	Aud      registry.ID `json:"aud"` // the provider
	Grantee  Grantee     `json:"grantee"`
	Nonce    string      `json:"nonce,omitzero"` // the request's nonce; an open grant has none
	Jti      string      `json:"jti"`            // 128 random bits, so that nobody can guess the grant's ID
	Iat      int64       `json:"iat"`
	Exp      int64       `json:"exp"`
	Replaces Name        `json:"replaces,omitzero"`
	Paths    []string    `json:"paths,omitempty"` // strand paths at the provider; none for a links-only grant
	Links    []string    `json:"links,omitempty"` // attestations, with the claims that the holder discloses: see Shown
	Permission
}

// Grant is a well-formed grant. Its signature may still be invalid: see Verify. Do not modify it.
type Grant struct {
	Content
	Name    Name
	KeyID   string // the passport's signing key, according to the header
	message jws.Message
}

// Open reports whether this is an open grant, which lets anyone read.
func (c *Content) Open() bool { return c.Grantee.ID == Anyone }

// Sign signs the content and returns the grant. It sets V and Iss, and fills in Jti if that field is empty. The signer must use
// one of the passport's grant keys. Sign returns the same errors as Parse.
func (c Content) Sign(signer Signer) (*Grant, error) {
	c.V = 1
	c.Iss = signer.ID
	if c.Jti == "" {
		var random [16]byte
		rand.Read(random[:])
		c.Jti = jws.EncodeBase64(random[:])
	}
	m, err := signer.sign(TypGrant, c)
	if err != nil {
		return nil, err
	}
	return Parse(m.Compact())
}

// Parse checks the size and format of a grant. The error's kind is TooLarge or Invalid.
func Parse(grantJWT string) (*Grant, error) {
	g := new(Grant)
	var err error
	if g.message, err = parseStrict(grantJWT, TypGrant, &g.Content); err != nil {
		return nil, err
	}
	if g.KeyID, err = keyIDIn(g.message.Header().Kid, g.Iss); err != nil {
		return nil, err
	}
	if err := g.Content.check(); err != nil {
		return nil, err
	}
	g.Name = Name(g.message.Name())
	return g, nil
}

// Text returns the grant as a compact JWS. An ES256 signature is in low-S form: see jws.Normalize.
func (g *Grant) Text() string { return g.message.Compact() }

// Verify checks the grant's signature, and returns the signing key. The passport's verified record must list that key under
// KeyID, as a grant key. Verify accepts a retired key, because Check decides whether the grant was deposited before the key was
// retired. The error is KeyGone, or of kind BadSignature.
func (g *Grant) Verify(passportRecord *registry.Record) (registry.Key, error) {
	key, public, err := lookupKey(g.Iss, passportRecord, g.KeyID, registry.UseGrant)
	if err == nil {
		err = g.message.Verify(public)
	}
	return key, err
}

// Successor returns the content of a grant that replaces g. The new grant starts at the given time, and has the same lifetime. To
// use the new grant at another vault, set Aud and Paths in the result.
func (g *Grant) Successor(now time.Time) Content {
	c := g.Content
	c.Replaces = g.Name
	c.Jti = ""
	c.Paths = slices.Clone(g.Paths)
	c.Iat = now.Unix()
	c.Exp = now.Unix() + g.Exp - g.Iat
	return c
}

// Succeeds checks that c is a valid successor of an earlier grant, given that grant's ID and content. The error's kind is
// Invalid.
func (c *Content) Succeeds(oldGrantID Name, oldContent *Content) error {
	moreShapes := oldContent.Shapes != nil && (len(c.Shapes) == 0 || !subset(c.Shapes, oldContent.Shapes))
	switch {
	case c.Replaces != oldGrantID:
		return invalid("the successor grant does not say that it replaces %s", oldGrantID)
	case c.Iss != oldContent.Iss:
		return invalid("the successor grant was issued by %s: expected one issued by %s", c.Iss, oldContent.Iss)
	case c.Grantee != oldContent.Grantee || c.Nonce != oldContent.Nonce:
		return invalid("the successor grant must have the same company, epoch and nonce as the grant that it replaces, %s", oldGrantID)
	case moreShapes || c.Since < oldContent.Since:
		return invalid("the successor grant covers more record shapes or earlier months than the grant %s that it replaces, "+
			"which is not allowed", oldGrantID)
	}
	return nil
}

func (c *Content) check() error {
	if c.V != 1 {
		return invalid("the format version v is %d: expected 1", c.V)
	}
	if _, err := registry.ParseID(string(c.Aud)); err != nil {
		return invalid("aud: %v", err)
	}
	if err := c.checkGrantee(); err != nil {
		return err
	}

	if random, err := jws.DecodeBase64(c.Jti); err != nil || len(random) != 16 {
		return invalid("invalid unique id jti: expected 128 random bits in base64url, 22 characters")
	}
	if c.Iat <= 0 || c.Exp <= c.Iat || c.Exp-c.Iat > seconds(MaxLife) {
		return invalid("the issue time (iat) is %d and the expiry (exp) %d: expected seconds since 1970, "+
			"and a life of at most %d days", c.Iat, c.Exp, MaxLife)
	}
	if _, err := ParseName(string(c.Replaces)); err != nil && c.Replaces != "" {
		return invalid("replaces: %v", err)
	}

	if err := c.checkLinks(); err != nil {
		return err
	}
	if c.LinksAlone() {
		return c.Permission.checkLinksOnly()
	}

	if n := len(c.Paths); n == 0 || n > registry.MaxStrands {
		return invalid("the grant's list of paths has %d entries: expected 1 to %d", n, registry.MaxStrands)
	}
	for i, path := range c.Paths {
		if !registry.ValidPath(path) || slices.Contains(c.Paths[:i], path) {
			return invalid("paths[%d] %.80q: expected the path of a strand, without duplicates", i, path)
		}
	}
	return c.Permission.check(c.Open())
}

func (c *Content) checkGrantee() error {
	if c.Open() {
		if c.Grantee.Epoch != 0 || c.Nonce != "" {
			return invalid("an open grant is for everybody, so it must not set the field 'grantee.epoch' or 'nonce'")
		}
		return nil
	}
	if _, err := registry.ParseID(string(c.Grantee.ID)); err != nil {
		return invalid("grantee.id: %v", err)
	}
	if c.Grantee.Epoch == 0 {
		return invalid("grantee.epoch is missing or 0: expected the company's ownership epoch, 1 or more")
	}
	return checkNonce("nonce", c.Nonce)
}
