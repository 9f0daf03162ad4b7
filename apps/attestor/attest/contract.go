// Package attest holds the code that attestors and wallets share (FORMAT.md, "The attestor's routes"): the route definitions, the
// wallet's side of a login, and the normalisation and formatting of claims. Start reading at login.go.
package attest

import (
	"net/url"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The URL paths that an attestor serves on its accredited domain.
const (
	PathIssuer    = "/dcann/attestor/"
	PathMetadata  = vault.WellKnown + "/dcann/attestor"
	PathAuthorize = PathIssuer + "authorize"
	PathCallback  = PathIssuer + "callback" // the redirect URI registered with the identity provider
	PathToken     = PathIssuer + "token"
)

// ReasonAccountAlreadyLinked is the error reason for an account that is already linked to another passport.
const ReasonAccountAlreadyLinked grant.Reason = "account-linked"

// BaseURLForDomain returns the scheme and host of an accredited domain.
func BaseURLForDomain(domain string) string {
	if strings.HasPrefix(domain, "localhost:") {
		return "http://" + domain
	}
	return "https://" + domain
}

// Metadata is an attestor's OAuth authorization server metadata (RFC 8414).
type Metadata struct {
	Issuer            string   `json:"issuer"`
	Authorize         string   `json:"authorization_endpoint"`
	Token             string   `json:"token_endpoint"`
	Scopes            []string `json:"scopes_supported"`
	ResponseTypes     []string `json:"response_types_supported"`
	ResponseModes     []string `json:"response_modes_supported"`
	GrantTypes        []string `json:"grant_types_supported"`
	Challenges        []string `json:"code_challenge_methods_supported"`
	AuthMethods       []string `json:"token_endpoint_auth_methods_supported"`
	AuthAlgorithms    []string `json:"token_endpoint_auth_signing_alg_values_supported"`
	SendsIssParameter bool     `json:"authorization_response_iss_parameter_supported"`

	Attestor  registry.ID     `json:"dcann_attestor"`
	Assurance grant.Assurance `json:"dcann_assurance"`
	Wallets   []string        `json:"dcann_wallets"`
}

// TokenResponse is the response at PathToken: an attestation, or an OAuth error (RFC 6749).
type TokenResponse struct {
	Attestation string       `json:"attestation,omitzero"`
	Error       string       `json:"error,omitzero"`
	Description string       `json:"error_description,omitzero"`
	Reason      grant.Reason `json:"reason,omitzero"`
}

// IsLoopbackURL reports whether address is an http URL that has no fragment, and whose host a browser resolves to the local
// machine.
func IsLoopbackURL(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" || u.User != nil {
		return false
	}
	odd := func(c rune) bool { return c <= ' ' || c > '~' || strings.ContainsRune(`\#"<>`, c) }
	if len(address) > grant.MaxURL || strings.ContainsFunc(address, odd) {
		return false
	}

	host := u.Hostname()
	byNumber := host == "127.0.0.1" || host == "::1"
	return byNumber || host == "localhost" || strings.HasSuffix(host, ".localhost")
}
