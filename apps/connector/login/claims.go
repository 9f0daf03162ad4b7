package login

import (
	"context"
	"encoding/json/v2"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zitadel/oidc/v3/pkg/oidc"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// claimPermission is the name of the claim that holds the permission's ID, as used in the API.
const claimPermission = "dcann_permission"

// vaultTime is the timeout for reading all claims from the vault.
const vaultTime = 20 * time.Second

// The method claims returns the customer's claims for the ID token and userinfo. It omits a claim if the vault has no such
// record, or if the permission does not currently allow reading that record. The error is customers.ErrNotFound if the customer
// is signed out. Any other error is an outage.
func (p *Provider) claims(ctx context.Context, a *accessClaims) (map[string]any, error) {
	customer, err := p.config.Store.Customer(ctx, a.Application, a.Passport)
	switch {
	case err != nil:
		return nil, err
	case !customer.IsSignedInWith(a.Key):
		return nil, customers.ErrNotFound
	}

	claims := map[string]any{"sub": a.Passport}
	if customer.Permission(a.Permission) == nil {
		return claims, nil
	}
	claims[claimPermission] = a.Permission

	ask, _ := p.config.Scopes.BuildGrantRequest(strings.Fields(a.Scope), p.now()) // the grant may cover more than the login requested
	ctx, cancel := context.WithTimeout(ctx, vaultTime)
	defer cancel()
	for _, name := range ShapesByStandardScope {
		if !slices.Contains(ask.Shapes, name) || !ask.Allows(grant.Read) {
			continue
		}
		record, err := p.currentRecord(ctx, a, name)
		if customers.IsOutage(err) && !errors.Is(err, grant.TooFrequent) && !errors.Is(err, vault.Damaged) {
			return nil, err
		}
		addClaims(claims, name, record)
	}
	return claims, nil
}

// currentRecord returns the customer's record of a single-record shape such as name, or nil.
func (p *Provider) currentRecord(ctx context.Context, a *accessClaims, shape string) ([]byte, error) {
	access, err := p.config.Store.VaultAccess(ctx, a.Application, a.Passport, a.Permission)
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

// addClaims copies a record's fields to the claims. It copies only the fields that belong to the record's shape. The holder
// controls the record's content, and could otherwise inject a claim such as "sub" or "email_verified".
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
