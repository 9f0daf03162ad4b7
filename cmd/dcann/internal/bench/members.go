package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/protocols/compare"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/vault"
)

// membersAtOnce is high because each member waits for two seals of the registry.
const membersAtOnce = 64

func newMembersCommand(a *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "members DID --provider DID",
		Short: "make up people who answer a coalition's questions",
		Long: `Makes passports that belong to nobody. Each gets a place at a vault, stores a random answer, and
grants it to the coalition DID, as a wallet would. Their keys are thrown away.

The registry, the vaults and the coalition must be of test countries. The coalition must demand
no identity link.`,
		Example: "  dcann bench members did:dcann:xz:b… --provider did:dcann:xz:b… -n 500",
		Args:    cli.Exactly("DID"),
	}
	providers := c.Flags().StringSlice("provider", nil, "the providers whose vaults they use, in turn")
	n := c.Flags().IntP("count", "n", 300, "how many")
	cli.Required(c, "provider")
	c.RunE = func(c *cobra.Command, args []string) error {
		if *n < 1 || len(*providers) == 0 {
			return cli.Usagef("--provider is required, and --count must be at least 1")
		}
		m, err := newMembers(c.Context(), a, args[0], *providers)
		if err != nil {
			return err
		}
		work, ctx := errgroup.WithContext(c.Context())
		work.SetLimit(membersAtOnce)
		for i := 0; i < *n && ctx.Err() == nil; i++ {
			work.Go(func() error { return m.join(ctx, m.gates[i%len(m.gates)], madeUpAnswer(m.Questions, uint64(i))) })
		}
		if err := work.Wait(); err != nil {
			return err
		}
		return a.Show(map[string]int{"members": *n}, func(w io.Writer) { fmt.Fprintf(w, "%d made-up people have answered\n", *n) })
	}
	return c
}

// members makes the members of one coalition.
type members struct {
	*compare.Coalition
	registry *client.Client
	country  registry.Country
	gates    []*vault.Gate
	steps    atomic.Int64 // that have succeeded, of all members
}

func newMembers(ctx context.Context, a *cli.Session, coalition string, providers []string) (*members, error) {
	c, err := a.Network().Client()
	if err != nil {
		return nil, err
	}
	about, err := a.Network().Describe(ctx)
	if err != nil {
		return nil, err
	}

	m := &members{registry: c, country: about.Country}
	for i, typed := range append([]string{coalition}, providers...) {
		id, err := cli.ParseID(typed)
		if err != nil {
			return nil, err
		}
		if !id.Country().UserAssigned() || !m.country.UserAssigned() {
			return nil, cli.Usagef("the organisation %s or the registry belongs to a real country: "+
				"made-up people are allowed only in test countries",
				id)
		}

		party, err := m.party(ctx, id)
		if err != nil {
			return nil, err
		}
		transport, err := a.Network().GateTransport(id, id, false)
		if err != nil {
			return nil, err
		}

		if i == 0 {
			m.Coalition, err = compare.Fetch(ctx, transport, id, party, time.Now())
		} else {
			var gate *vault.Gate
			gate, err = vault.Discover(ctx, id, party.Record, transport)
			m.gates = append(m.gates, gate)
		}
		if err != nil {
			return nil, err
		}
	}

	if len(m.Offer.Links) > 0 {
		return nil, cli.Usagef("the coalition demands an identity link, which made-up people do not have")
	}
	return m, nil
}

// party returns an organisation as the registry shows it, without a proof.
func (m *members) party(ctx context.Context, id registry.ID) (grant.Party, error) {
	shown, err := m.registry.Record(ctx, id)
	if err != nil {
		return grant.Party{}, err
	}
	if shown.Organisation == nil || shown.Record == nil {
		return grant.Party{}, cli.Usagef("%s is not an active organisation", id)
	}
	record, err := registry.ReplayRecord(shown.Record)
	return grant.Party{Record: record, Standing: shown.Organisation.Status, Epoch: shown.Organisation.Epoch,
		Uses: shown.AccreditedUses}, err
}

// madeUpAnswer draws a value that rises with the other answers.
func madeUpAnswer(q *compare.Questions, seed uint64) compare.Answer {
	a := compare.Answer{}
	random := rand.New(rand.NewPCG(seed, 1))
	mean := 0.0
	for _, name := range q.Names()[:len(q.By)] {
		at := random.Float64()
		a[name] = int(at * float64(len(q.By[name])))
		mean = mean + at/float64(len(q.By))
	}
	a[compare.Value] = min(max(int((0.2+0.55*mean+0.2*random.NormFloat64())*float64(len(q.Edges))), 0), len(q.Edges)-1)
	return a
}

// join makes one passport with its strand, answer and grant.
func (m *members) join(ctx context.Context, gate *vault.Gate, answer compare.Answer) error {
	var keys [3]jws.PrivateKey // rotation, auth, grant
	for i := range keys {
		var err error
		if keys[i], err = jws.GenerateKey(jws.Ed25519); err != nil {
			return err
		}
	}

	record := registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{keys[0].Public().Multikey()},
		Strands: registry.PadStrands(nil), Keys: []registry.Key{
			{ID: "auth-1", Key: keys[1].Public().Multikey(), Use: []registry.Use{registry.UseAuth}},
			{ID: "grant-1", Key: keys[2].Public().Multikey(), Use: []registry.Use{registry.UseGrant}}}}
	create, err := m.submit(ctx, keys[0], registry.Content{Act: registry.Create, Country: m.country, Record: &record})
	if err != nil {
		return err
	}

	s := gate.As(grant.Signer{ID: create.ID, KeyID: "auth-1", Key: keys[1]}, vault.ScopeHolder)
	id := m.Questions.StrandID(m.ID)
	var place vault.Place
	err = m.patiently(ctx, func() (err error) {
		place, err = s.Place(ctx, id, "")
		return err
	})
	if err != nil {
		return err
	}

	d, err := registry.NewDisclosure(registry.Strand{ID: id, Provider: gate.Provider, Path: place.Path,
		Visibility: registry.Granted, Class: m.Offer.Class})
	if err != nil {
		return err
	}
	record.Strands = registry.PadStrands([]registry.Digest{d.Digest})
	update := registry.Content{Act: registry.Update, ID: create.ID, Prev: create.Name, Seq: 1, Record: &record}
	if _, err := m.submit(ctx, keys[0], update, d); err != nil {
		return err
	}

	g, err := m.Offer.Request().Approve(gate.Provider, []string{place.Path}, m.Party.Epoch, 0, gate.Now()).
		Sign(grant.Signer{ID: create.ID, KeyID: "grant-1", Key: keys[2]})
	if err != nil {
		return err
	}

	text := m.Questions.File(answer)
	return m.patiently(ctx, func() error {
		if _, err := s.Disclose(ctx, id, d.Text); err != nil {
			return err
		}
		err := s.Put(ctx, place.Path, compare.AnswerFile, vault.Upload{Body: bytes.NewReader(text), Size: int64(len(text))})
		if err == nil {
			_, err = s.Deposit(ctx, g)
		}
		return err
	})
}

// patiently repeats a step while a gate is too busy, or has not seen the passport's last change. Members compete for the
// gate, so it gives up only after two minutes in which none has got on: a gate may cache a record for one.
func (m *members) patiently(ctx context.Context, step func() error) error {
	seen := m.steps.Load()
	since := time.Now()
	for {
		err := step()
		if err == nil {
			m.steps.Add(1)
			return nil
		}

		if steps := m.steps.Load(); steps != seen {
			seen = steps
			since = time.Now()
		}
		lags := errors.Is(err, vault.Unauthorised) || errors.Is(err, grant.NotYours)
		retryable := lags || vault.Temporary(err)
		if !retryable || ctx.Err() != nil || time.Since(since) > 2*time.Minute {
			return err
		}
		time.Sleep(500 * time.Millisecond)
	}
}

// submit returns when gates can prove the operation.
func (m *members) submit(ctx context.Context, key jws.Signer, c registry.Content,
	d ...registry.Disclosure) (*registry.Operation, error) {
	c.Iat = time.Now().Unix()
	op, err := c.Sign(key, d...)
	if err == nil {
		_, err = m.registry.Submit(ctx, op.Bytes())
	}
	if err == nil {
		_, err = m.registry.SubjectBundle(ctx, merkle.RecordKey(string(op.ID)), true)
	}
	return op, err
}
