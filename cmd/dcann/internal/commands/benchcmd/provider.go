package benchcmd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// peopleFlags are the flags of all commands that create passports.
type peopleFlags struct {
	seed          string
	country       string
	provider      string
	accreditation string
}

func (f *peopleFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.seed, "seed", "1", "seed for the passports' keys")
	c.Flags().StringVar(&f.country, "country", "", "the registry's country (default: query the registry)")
	c.Flags().StringVar(&f.provider, "provider", "", "DID of the provider that hosts the strands (default: find or create one)")
	c.Flags().StringVar(&f.accreditation, "accreditation-key", "", "the registry's accreditation key file, to accredit a newly created provider")
}

// The method people returns the population that the flags describe. It queries the registry for the country and the provider if
// they are not set.
func (f *peopleFlags) people(ctx context.Context, a *program.Session, t host) (*population, error) {
	p := &population{seed: f.seed, country: registry.Country(f.country), provider: registry.ID(f.provider)}
	if f.provider != "" {
		if _, err := registry.ParseID(f.provider); err != nil {
			return nil, errtag.Usagef("--provider: %v", err)
		}
	}
	if f.provider != "" && f.country != "" {
		return p, nil // send no query, because the target may be a baseline server rather than a registry
	}

	c, err := a.Network().ClientWithOptions(client.Options{Timeout: a.Timeout, Retry: a.Retry})
	if err != nil {
		return nil, err
	}
	if f.country == "" {
		about, err := c.Registry(ctx)
		if err != nil {
			return nil, err
		}
		p.country = about.Country
	}
	if f.provider == "" {
		p.provider, err = f.findProvider(ctx, a, c, p)
	}
	return p, err
}

const providerName = "Bench Vault"

// findProvider returns the benchmark's provider, and creates it if necessary. All runs share this provider, whatever their seed.
func (f *peopleFlags) findProvider(ctx context.Context, a *program.Session, c *client.Client, p *population) (registry.ID, error) {
	signer, err := providerKey('o')
	if err != nil {
		return "", err
	}

	var named []wire.Record
	for page, err := range c.OrganisationPages(ctx, wire.OrganisationQuery{Name: providerName}) {
		if err != nil {
			return "", err
		}
		named = append(named, page.Organisations...)
	}

	for _, o := range named {
		op, err := c.History(ctx, o.ID, nil, 1)
		if err != nil {
			return "", err
		}
		if len(op.Operations) == 1 && createdBy(op.Operations[0].Operation, signer.Public().Multikey()) {
			return o.ID, f.accredit(ctx, a, c, o.ID, o.Head, o.Organisation != nil && o.Organisation.Status == registry.OrgActive)
		}
	}

	signing, err := providerKey('p')
	if err != nil {
		return "", err
	}
	op, err := registry.Content{
		Act: registry.Create, Country: p.country, Iat: a.Now().Unix(),
		Record: &registry.Record{
			Kind: registry.Organisation, Rotation: []jws.Multikey{signer.Public().Multikey()},
			Keys: []registry.Key{{ID: providerKeyID, Key: signing.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
			Name: providerName, Jurisdiction: p.country, Roles: []registry.Role{registry.RoleProvider},
			Endpoints: []registry.Endpoint{{Protocol: "https://solidproject.org/TR/protocol", URL: "https://vault.example/"}},
		},
	}.Sign(signer)
	if err != nil {
		return "", err
	}

	done, err := c.Submit(ctx, op.Bytes())
	if err != nil {
		return "", fmt.Errorf("cannot create a test provider: %w", err)
	}
	return done.ID, f.accredit(ctx, a, c, done.ID, done.Op, false)
}

// accredit activates the provider if --accreditation-key is set. Lookups show a strand's endpoints only if its provider is
// active.
func (f *peopleFlags) accredit(ctx context.Context, a *program.Session, c *client.Client, id registry.ID, head registry.OpID, active bool) error {
	if f.accreditation == "" || active {
		return nil
	}
	key, err := a.Keyring().LoadSigner(f.accreditation)
	if err != nil {
		return err
	}
	status, err := registry.StatusContent{Sub: id, Head: head, Status: registry.OrgActive, Epoch: 1, Reason: "benchmark", Iat: a.Now().Unix()}.Sign(key)
	if err != nil {
		return err
	}
	_, err = c.Submit(ctx, []byte(status.Compact()))
	return err
}

func createdBy(operation string, key jws.Multikey) bool {
	op, err := registry.ParseOperation([]byte(operation))
	return err == nil && op.Record != nil && slices.Contains(op.Record.Rotation, key)
}

// providerKeyID is the id of the provider's key that signs acceptances.
const providerKeyID = "sign-1"

// providerKey returns a key of the shared provider. The key does not depend on the seed. Kind 'o' is the rotation key, and kind
// 'p' signs acceptances.
func providerKey(kind byte) (signingKey, error) {
	shared := population{seed: "provider"}
	return newSigningKey(shared.key(kind, 0))
}

// acceptAll signs and sends the provider's acceptances for the strands of the first n passports, 32 at a time.
func (f *fill) acceptAll(ctx context.Context, n int) (int, error) {
	if n == 0 {
		return 0, nil
	}

	ids, err := os.ReadFile(f.file.Name())
	if err != nil {
		return 0, err
	}
	signer, err := providerKey('p')
	if err != nil {
		return 0, err
	}
	c, err := f.app.Network().ClientWithOptions(client.Options{Timeout: f.app.Timeout, Retry: max(f.app.Retry, time.Minute)})
	if err != nil {
		return 0, err
	}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var all sync.WaitGroup
	for range 32 {
		all.Go(func() {
			for i := next.Add(1) - 1; i < int64(n) && ctx.Err() == nil; i = next.Add(1) - 1 {
				id := registry.ID(passports(ids).at(int(i)))
				if err := f.accept(ctx, c, signer, id, uint64(i)); err != nil {
					cancel(fmt.Errorf("the test provider cannot accept the strand of passport %s: %w", id, err))
				}
			}
		})
	}
	all.Wait()

	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	return n, nil
}

func (f *fill) accept(ctx context.Context, c *client.Client, signer jws.Signer, id registry.ID, n uint64) error {
	yes := true
	statement, err := registry.AcceptanceContent{
		Iss: f.people.provider, Sub: id, Strand: f.people.digestOf(n), Accepted: &yes, Iat: f.app.Now().Unix(),
	}.Sign(signer, providerKeyID)
	if err != nil {
		return err
	}
	_, err = c.Submit(ctx, []byte(statement.Compact()))
	return err
}
