package company

import (
	"context"
	"iter"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Receipt is a receipt that its provider has signed.
type Receipt struct {
	*grant.Receipt
	Cursor string // as after, it selects the receipts that follow this one

	// Fault is not nil if the receipt does not follow the one before it, as grant.Chains.Add says. Keep such a
	// receipt: it is evidence against the provider.
	Fault error
}

// Receipts yields the receipts of all the company's grants at one provider, oldest first. So a company also learns of
// revocations. after is a Cursor, or "" for all. A chain is checked from the first of its receipts that is yielded. An
// error ends the sequence.
func (c *Company) Receipts(ctx context.Context, provider registry.ID, after string) iter.Seq2[Receipt, error] {
	return func(yield func(Receipt, error) bool) {
		if err := c.receipts(ctx, provider, after, func(r Receipt) bool { return yield(r, nil) }); err != nil {
			yield(Receipt{}, err)
		}
	}
}

func (c *Company) receipts(ctx context.Context, provider registry.ID, after string, yield func(Receipt) bool) error {
	gate, err := c.gateOf(ctx, provider)
	if err != nil {
		return err
	}
	var keys registry.Keyring // the provider's, once they have verified a receipt
	chains := grant.Chains{}
	for line, err := range gate.As(c.by, vault.ScopeGrantee).Receipts(ctx, after) {
		if err != nil {
			return err
		}
		r, err := grant.ParseReceipt(line.Receipt)
		if err != nil {
			return grant.Errorf(vault.WrongGate, "a receipt from %s: %v", provider, err)
		}
		if r.Iss != provider || r.VerifyAt(keys) != nil {
			if keys, err = c.keysOf(ctx, provider, r); err != nil {
				return err
			}
		}
		if after != "" && chains[r.Grant] == nil {
			chains[r.Grant] = r
		}
		if !yield(Receipt{r, line.Cursor, chains.Add(r)}) {
			break
		}
	}
	return nil
}

// keysOf returns the proved keyring of a provider, if a key that counted then has signed r.
func (c *Company) keysOf(ctx context.Context, provider registry.ID, r *grant.Receipt) (keys registry.Keyring, _ error) {
	err := c.withParty(ctx, provider, func(p grant.Party) error {
		if r.Iss != provider {
			return grant.Errorf(vault.WrongGate, "%s gave a receipt of %s", provider, r.Iss)
		}
		if err := r.VerifyAt(p.Keyring); err != nil {
			return grant.Errorf(vault.WrongGate, "receipt %d of the grant %s: %v", r.Seq, r.Grant, err)
		}
		keys = p.Keyring
		return nil
	})
	return keys, err
}

// GiveUp ends a grant for good, and returns the verified receipt for that. If the grant was replaced, it ends the
// successor. It can be repeated. The errors are those of Resume.
func (c *Company) GiveUp(ctx context.Context, g *grant.Grant) (*grant.Receipt, error) {
	for range maxSuccessors {
		gate, err := c.gateOf(ctx, g.Aud)
		if err != nil {
			return nil, err
		}
		r, err := gate.As(c.by, vault.ScopeGrantee).Revoke(ctx, g.Name)
		if err != nil {
			return nil, err
		}
		if _, err := c.keysOf(ctx, g.Aud, r); err != nil {
			return nil, err
		}
		if r.Event == grant.EventRevoked {
			return r, nil
		}
		conn, err := c.follow(ctx, g, nil) // verifies it: a gate could name the grant of another customer
		if err != nil {
			return nil, err
		}
		g = conn.grant
	}
	return nil, grant.Errorf(FalseSuccessor, "the gates name successors of the grant %s without end", g.Name)
}
