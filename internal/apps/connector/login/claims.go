package login

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/zitadel/oidc/v3/pkg/oidc"

	"github.com/dcann/dcann/internal/apps/connector/customers"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// claimPermission is the id of the login's permission in the API.
const claimPermission = "dcann_permission"

// vaultTime is how long a vault may take for all claims.
const vaultTime = 20 * time.Second

// claims returns what the ID token and userinfo say of her. A claim is left out if she has no such record, or if the
// permission does not allow reading it now. The error is customers.ErrNotFound if she is signed out, or an outage.
func (p *Provider) claims(ctx context.Context, a *accessClaims) (map[string]any, error) {
	customer, err := p.config.Store.Customer(ctx, a.Application, a.Passport)
	switch {
	case err != nil:
		return nil, err
	case !customer.SignedIn(a.Key):
		return nil, customers.ErrNotFound
	}

	claims := map[string]any{"sub": a.Passport}
	if customer.Permission(a.Permission) == nil {
		return claims, nil
	}
	claims[claimPermission] = a.Permission

	ask, _ := p.config.Scopes.Ask(strings.Fields(a.Scope), p.now()) // her grant may cover more than the login asked for
	ctx, cancel := context.WithTimeout(ctx, vaultTime)
	defer cancel()
	for _, name := range StandardShapes {
		if !slices.Contains(ask.Shapes, name) || !ask.Allows(grant.Read) {
			continue
		}
		record, err := p.currentRecord(ctx, a, name)
		if customers.Passing(err) && !errors.Is(err, grant.TooFrequent) && !errors.Is(err, vault.Damaged) {
			return nil, err
		}
		addClaims(claims, name, record)
	}
	return claims, nil
}

// currentRecord returns her record of a small shape, or nil.
func (p *Provider) currentRecord(ctx context.Context, a *accessClaims, shape string) ([]byte, error) {
	access, err := p.config.Store.Access(ctx, a.Application, a.Passport, a.Permission)
	if err != nil {
		return nil, err
	}
	for file, err := range access.Records(ctx, shape, company.Months{}) {
		if err != nil {
			return nil, err
		}
		if len(file.Records) > 0 {
			return file.Records[0], nil
		}
	}
	return nil, nil
}

// addClaims copies only the members of the record's shape. She writes the record, and could put "sub" or
// "email_verified" into it.
func addClaims(claims map[string]any, shape string, record []byte) {
	var name struct {
		Name   string `json:"name"`
		Given  string `json:"given_name"`
		Family string `json:"family_name"`
	}
	var email struct {
		Email string `json:"email"`
	}
	var address struct {
		Address oidc.UserInfoAddress `json:"address"`
	}

	switch {
	case shape == "name" && json.Unmarshal(record, &name) == nil:
		for claim, value := range map[string]string{"name": name.Name, "given_name": name.Given, "family_name": name.Family} {
			if value != "" {
				claims[claim] = value
			}
		}
	case shape == "email" && json.Unmarshal(record, &email) == nil:
		claims["email"] = email.Email
		claims["email_verified"] = false
	case shape == "address" && json.Unmarshal(record, &address) == nil:
		claims["address"] = address.Address
	}
}
