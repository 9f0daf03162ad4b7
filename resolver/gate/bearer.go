package gate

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

// tokenLife is how long a token is valid.
const tokenLife = 5 * time.Minute

// bearer is the content of an access token. It states that the client has proved possession of the key. The token allows
// nothing by itself: each request checks the grant and the key again.
type bearer struct {
	scope   vault.Scope
	client  registry.ID
	key     jws.Multikey
	expires int64 // Unix time
}

// grant returns the name of the grant that the token is for. It reports false for a token that is not for one grant, such as
// a holder's token for their own data.
func (b bearer) grant() (grant.Name, bool) {
	text, ok := strings.CutPrefix(string(b.scope), vault.ScopePrefix)
	if !ok {
		return "", false
	}
	name, err := grant.ParseName(text)
	return name, err == nil
}

// seal returns the token: the base64 of an HMAC and of the text that it authenticates. tokens.open verifies it.
func (b bearer) seal(secret []byte) string {
	text := fmt.Appendf(nil, "%s %s %s %d", b.scope, b.client, b.key, b.expires)
	return jws.EncodeBase64(append(mac(secret, text), text...))
}

func mac(secret, text []byte) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write(text)
	return h.Sum(nil)
}
