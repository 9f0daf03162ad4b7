package attestor

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// pathKeys is the path of the JWK set with which the identity provider authenticates the attestor.
const pathKeys = attest.PathIssuer + "jwks"

// publicKey returns the public JWK of p.Key. If p.KeyID is empty, the kid is the key's thumbprint (RFC 7638).
func (p IdentityProvider) publicKey() jose.JSONWebKey {
	key := jose.JSONWebKey{Key: p.Key.Public(), KeyID: p.KeyID, Use: "sig"}
	if key.KeyID == "" {
		sum, _ := key.Thumbprint(crypto.SHA256) // cannot fail for the supported key types
		key.KeyID = jws.EncodeBase64(sum)
	}
	return key
}

// algorithm returns the signature algorithm for Key. An RSA key uses PS256, as FAPI requires, if the identity
// provider supports it.
func (l *login) algorithm() jose.SignatureAlgorithm {
	switch l.Key.(type) {
	case *ecdsa.PrivateKey:
		return jose.ES256
	case ed25519.PrivateKey:
		return jose.EdDSA
	}
	if slices.Contains(l.offers.Algorithms, string(jose.PS256)) {
		return jose.PS256
	}
	return jose.RS256
}

// assertion returns the private_key_jwt parameters for one request (OpenID Connect Core, section 9), or nil if Key is nil.
func (l *login) assertion(now time.Time) (url.Values, error) {
	if l.Key == nil {
		return nil, nil
	}

	audience := l.oidc.Endpoint().TokenURL
	if l.offers.PushURL != "" {
		// Identity providers must accept the issuer as the audience (RFC 9126, section 2). FAPI 2.0 allows no other audience.
		audience = l.Issuer
	}
	payload, _ := json.Marshal(map[string]any{"iss": l.ClientID, "sub": l.ClientID, "aud": audience, "jti": rand.Text(),
		"iat": now.Unix(), "exp": now.Add(2 * time.Minute).Unix()}) // Marshal cannot fail on strings and numbers

	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: l.algorithm(), Key: l.Key},
		new(jose.SignerOptions).WithHeader("kid", l.publicKey().KeyID))
	if err != nil {
		return nil, err
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		return nil, err
	}
	text, err := signed.CompactSerialize()
	return url.Values{"client_assertion_type": {vault.AssertionType}, "client_assertion": {text}}, err
}

// pushed is the response to a pushed authorization request.
type pushed struct {
	URI         string `json:"request_uri"`
	Error       string `json:"error"`
	Description string `json:"error_description"`
}

// push sends a login's parameters to the identity provider (RFC 9126), and returns the request_uri that refers to them.
func (l *login) push(ctx context.Context, form url.Values, now time.Time) (string, error) {
	assertion, err := l.assertion(now)
	if err != nil {
		return "", err
	}
	for name := range assertion {
		form.Set(name, assertion.Get(name))
	}

	answer, err := l.post(ctx, form, l.secret() != "")
	if err == nil && answer.Error == "invalid_client" && l.secret() != "" {
		// Basic authentication failed, so retry with the secret in the form. The provider's metadata does not say which
		// authentication method to use.
		form.Set("client_secret", l.secret())
		answer, err = l.post(ctx, form, false)
	}
	if err == nil && answer.URI == "" {
		err = fmt.Errorf("the identity provider says %.60q: %.200q", answer.Error, answer.Description)
	}
	return answer.URI, err
}

func (l *login) post(ctx context.Context, form url.Values, basic bool) (p pushed, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, l.offers.PushURL, strings.NewReader(form.Encode()))
	if err != nil {
		return p, err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Accept", "application/json")
	if basic {
		request.SetBasicAuth(url.QueryEscape(l.ClientID), url.QueryEscape(l.secret()))
	}

	answer, err := l.Client.Do(request)
	if err != nil {
		return p, err
	}
	defer answer.Body.Close()
	if json.UnmarshalRead(io.LimitReader(answer.Body, 64<<10), &p) != nil {
		return p, fmt.Errorf("the identity provider answers with status %d, and no JSON", answer.StatusCode)
	}
	return p, nil
}
