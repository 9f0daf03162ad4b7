package gate

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// bearer is the content of an access token: this client has proved that it holds this key. The token allows
// nothing by itself. Each request checks the grant and the key again.
type bearer struct {
	scope   vault.Scope
	client  registry.ID
	key     jws.Multikey
	expires int64
}

func (b bearer) grant() (grant.Name, bool) {
	text, ok := strings.CutPrefix(string(b.scope), vault.ScopePrefix)
	if !ok {
		return "", false
	}
	name, err := grant.ParseName(text)
	return name, err == nil
}

// seal returns the token.
func (b bearer) seal(secret []byte) string {
	text := fmt.Appendf(nil, "%s %s %s %d", b.scope, b.client, b.key, b.expires)
	return jws.EncodeBase64(append(mac(secret, text), text...))
}

func mac(secret, text []byte) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write(text)
	return h.Sum(nil)
}

var errNoToken = grant.Errorf(vault.Unauthorised,
	"expected the header Authorization: Bearer, with a token from %s", vault.PathToken)
