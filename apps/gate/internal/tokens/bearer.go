package tokens

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// Lifetime is how long an access token is valid.
const Lifetime = 5 * time.Minute

// HowToFindGrantID is appended to the errors that a client may get when it uses the wrong value as a grant ID.
const HowToFindGrantID = "A grant's name is the parameter 'grant' of the wallet's answer, 56 characters that begin with bciq. " +
	"It is not the grant's text, its jti, or a hash of its whole text"

// BearerToken is the content of an access token. It states that the client has proved possession of the key. The token allows
// nothing by itself: the gate checks the grant and the key again for each request.
type BearerToken struct {
	Scope   vault.Scope
	client  registry.ID
	Key     jws.Multikey
	Expires int64 // Unix time
}

// GrantName returns the grant ID in the token's scope. It returns false if the token is not scoped to a single grant, such as a
// holder's token for their own data.
func (b BearerToken) GrantName() (grant.Name, bool) {
	text, ok := strings.CutPrefix(string(b.Scope), vault.ScopePrefix)
	if !ok {
		return "", false
	}
	name, err := grant.ParseName(text)
	return name, err == nil
}

// Sign returns the access token: an HMAC followed by the text that it authenticates, in base64. Service.ParseToken verifies it.
func (b BearerToken) Sign(secret []byte) string {
	text := fmt.Appendf(nil, "%s %s %s %d", b.Scope, b.client, b.Key, b.Expires)
	return jws.EncodeBase64(append(mac(secret, text), text...))
}

func mac(secret, text []byte) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write(text)
	return h.Sum(nil)
}
