//go:build e2e && linux

package aged

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

const strandClass = "PurchasesAndSpendingHabit"

// passport is one of the measured passports. As in a wallet, a weaker rotation key signs its changes, and a stronger one is kept
// in reserve.
type passport struct {
	operations, strands int

	name    string // prefix of the passport's file names
	id      registry.ID
	created registry.OpID
	visitor *http.Client // the HTTP client that looks up this passport
}

// expand fills in the placeholders of a command line or a URL.
func (p *passport) expand(text string) string {
	return strings.NewReplacer("$DID", string(p.id), "$CREATED", string(p.created), "$NAME", p.name,
		"$COUNT", fmt.Sprint(p.operations)).Replace(text)
}

// populate registers the passports, and returns them in order of history length. The longest history has the given number of
// operations.
func (s *site) populate(ctx context.Context, longest int) ([]*passport, error) {
	c, err := client.New(s.node, client.Options{Retry: time.Minute})
	if err != nil {
		return nil, err
	}
	defer c.Close()

	passports := []*passport{
		{operations: 1, strands: 1},
		{operations: 1, strands: registry.MaxStrands},
		{operations: max(longest/30, 1), strands: 8},
		{operations: longest, strands: 1},
		{operations: longest, strands: registry.MaxStrands},
	}
	for i, p := range passports {
		p.name = fmt.Sprint("passport", i)
		p.visitor = newVisitor(i)
		if err := s.register(ctx, c, p); err != nil {
			return nil, err
		}
	}

	for _, p := range passports {
		s.WriteFile(p.name+".json", s.Run("prove %s", p.id))
	}
	return passports, nil
}

// register creates p with public strands that the provider accepts. Each later operation replaces the passport's grant key.
func (s *site) register(ctx context.Context, c *client.Client, p *passport) error {
	device := testkit.Key()
	if err := wallet.CreateKey(s.Path(p.name+".pem"), device); err != nil {
		return err
	}

	strands, err := s.newStrands(p.strands)
	if err != nil {
		return err
	}
	sheet := testkit.Key()
	draft := wallet.Create(country, &registry.Record{
		Kind:     registry.Passport,
		Rotation: []jws.Multikey{sheet.Public().Multikey(), device.Public().Multikey()},
	})
	if err := draft.Pad(device, strands...); err != nil {
		return err
	}

	for seq := range uint64(p.operations) {
		draft.Record.Keys = []registry.Key{
			{ID: fmt.Sprint("grant-", seq), Key: testkit.Key().Public().Multikey(), Use: []registry.Use{registry.UseGrant}},
		}
		op, err := draft.Sign(device, time.Now())
		if err != nil {
			return err
		}
		if _, err := c.Submit(ctx, op.Bytes()); err != nil {
			return err
		}

		if seq == 0 {
			p.id = op.ID
			p.created = op.Name
		}
		next := registry.Content{Act: registry.Update, ID: op.ID, Prev: op.Name, Seq: seq + 1, Record: draft.Record}
		draft = &wallet.Draft{Content: next}
	}
	return s.accept(ctx, c, p.id, strands)
}

func (s *site) newStrands(count int) (strands []registry.Disclosure, err error) {
	for i := range count {
		strand, err := registry.NewDisclosure(registry.Strand{ID: fmt.Sprint("s", i), Provider: s.provider,
			Path: fmt.Sprint("s/", i), Visibility: registry.Public, Class: []string{dpv.PersonalDataPrefix + strandClass}})
		if err != nil {
			return nil, err
		}
		strands = append(strands, strand)
	}
	return strands, nil
}

func (s *site) accept(ctx context.Context, c *client.Client, id registry.ID, strands []registry.Disclosure) error {
	key, err := wallet.ReadKey(s.Path("vault-sign.pem"))
	if err != nil {
		return err
	}

	accepted := true
	for _, strand := range strands {
		content := registry.AcceptanceContent{Iss: s.provider, Sub: id, Strand: strand.Digest, Accepted: &accepted,
			Iat: time.Now().Unix()}
		statement, err := content.Sign(key, "sign-1")
		if err != nil {
			return err
		}
		if _, err := c.Submit(ctx, []byte(statement.Compact())); err != nil {
			return err
		}
	}
	return nil
}
