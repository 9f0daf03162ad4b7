// Package attest has what an attestor and a wallet share (FORMAT.md, "The attestor's routes"): the routes, the wallet's
// side of a login, and the claims as people and other systems write them. Start reading at login.go.
package attest

import (
	"net/url"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The paths on an attestor's accredited domain.
const (
	PathIssuer    = "/dcann/attestor/"
	PathMetadata  = vault.WellKnown + "/dcann/attestor"
	PathAuthorize = PathIssuer + "authorize"
	PathCallback  = PathIssuer + "callback" // the redirect URI at its OpenID Connect provider
	PathToken     = PathIssuer + "token"
)

// AccountLinked says that the account has a live link to another passport.
const AccountLinked grant.Reason = "account-linked"

// Origin returns the scheme and host of an accredited domain.
func Origin(domain string) string {
	if strings.HasPrefix(domain, "localhost:") {
		return "http://" + domain
	}
	return "https://" + domain
}

// Metadata is that of RFC 8414.
type Metadata struct {
	Issuer         string   `json:"issuer"`
	Authorize      string   `json:"authorization_endpoint"`
	Token          string   `json:"token_endpoint"`
	Scopes         []string `json:"scopes_supported"`
	ResponseTypes  []string `json:"response_types_supported"`
	ResponseModes  []string `json:"response_modes_supported"`
	GrantTypes     []string `json:"grant_types_supported"`
	Challenges     []string `json:"code_challenge_methods_supported"`
	AuthMethods    []string `json:"token_endpoint_auth_methods_supported"`
	AuthAlgorithms []string `json:"token_endpoint_auth_signing_alg_values_supported"`
	NamesIssuer    bool     `json:"authorization_response_iss_parameter_supported"`

	Attestor  registry.ID     `json:"dcann_attestor"`
	Assurance grant.Assurance `json:"dcann_assurance"`
	Wallets   []string        `json:"dcann_wallets"`
}

// Answer is the answer at PathToken: an attestation, or a refusal of RFC 6749.
type Answer struct {
	Attestation string       `json:"attestation,omitzero"`
	Error       string       `json:"error,omitzero"`
	Description string       `json:"error_description,omitzero"`
	Reason      grant.Reason `json:"reason,omitzero"`
}

// OnLoopback reports whether a browser takes an address for an http URL, without a fragment, on its own machine.
func OnLoopback(address string) bool {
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
