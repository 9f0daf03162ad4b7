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

// Life is how long a token is valid.
const Life = 5 * time.Minute

// WhatANameIs ends each refusal that a client may get for another idea of a grant's name.
const WhatANameIs = "A grant's name is the parameter 'grant' of the wallet's answer, 56 characters that begin with bciq. " +
	"It is not the grant's text, its jti, or a hash of its whole text"

// Bearer is the content of an access token. It states that the client has proved possession of the key. The token allows
// nothing by itself: each request checks the grant and the key again.
type Bearer struct {
	Scope   vault.Scope
	client  registry.ID
	Key     jws.Multikey
	Expires int64 // Unix time
}

// Grant returns the name of the grant that the token is for. It reports false for a token that is not for one grant, such as
// a holder's token for their own data.
func (b Bearer) Grant() (grant.Name, bool) {
	text, ok := strings.CutPrefix(string(b.Scope), vault.ScopePrefix)
	if !ok {
		return "", false
	}
	name, err := grant.ParseName(text)
	return name, err == nil
}

// Seal returns the token: the base64 of an HMAC and of the text that it authenticates. Service.Open verifies it.
func (b Bearer) Seal(secret []byte) string {
	text := fmt.Appendf(nil, "%s %s %s %d", b.Scope, b.client, b.Key, b.Expires)
	return jws.EncodeBase64(append(mac(secret, text), text...))
}

func mac(secret, text []byte) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write(text)
	return h.Sum(nil)
}
