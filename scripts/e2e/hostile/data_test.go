//go:build e2e && linux

package hostile

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// organisations is the number of organisations in the registry. A page of organisations is one of the largest responses that a
// registry sends.
const organisations = 2000

// fill creates organisations of the maximum allowed size, and returns their identifiers.
func fill(ctx context.Context, c *client.Client) ([]registry.ID, error) {
	var ids []registry.ID
	var made [][]byte
	for i := range organisations {
		op, err := organisation(i)
		if err != nil {
			return nil, err
		}
		ids = append(ids, op.ID)
		made = append(made, op.Bytes())
	}

	var refused error
	err := c.SubmitBatch(ctx, slices.Values(made), func(l wire.BatchLine) error {
		if l.Problem != nil {
			refused = l.Problem.Err()
		}
		return refused
	})
	if err != nil {
		return nil, fmt.Errorf("make organisations: %w", err)
	}
	return ids, nil
}

func organisation(number int) (*registry.Operation, error) {
	key := testkit.Key()
	r := &registry.Record{
		Kind: registry.Organisation, Rotation: []jws.Multikey{key.Public().Multikey()},
		Name: fmt.Sprintf("Vault %d", number), Jurisdiction: fleet.Country, Roles: []registry.Role{registry.RoleProvider},
	}
	for i := range registry.MaxEndpoints {
		r.Endpoints = append(r.Endpoints, registry.Endpoint{
			Protocol: "https://solidproject.org/TR/protocol",
			URL:      fmt.Sprintf("https://vault%d-%d.example/%s", number, i, strings.Repeat("x", registry.MaxURL-60)+"/"),
		})
	}
	return registry.Content{Act: registry.Create, Country: fleet.Country, Iat: time.Now().Unix(), Record: r}.Sign(key)
}
