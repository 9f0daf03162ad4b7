package company

import (
	"cmp"
	"context"
	"errors"
	"iter"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file reads and verifies receipts. A receipt is a provider's signed record of one event of a grant, such as an access or a
// revocation. The receipts of each grant form a hash chain, so a missing or altered one is noticed. Receipts come from the gate,
// which is the server in front of the provider's vault. The gate is not trusted.

// Receipt is a receipt that its provider has signed.
type Receipt struct {
	*grant.Receipt
	Cursor string // pass to Company.Receipts to continue after this receipt

	// Fault is non-nil if the receipt is void, or if it breaks the hash chain (see grant.Chains.Add). Keep such a
	// receipt: it is evidence against the provider.
	Fault error

	// Void means that the signing key was not valid at the receipt's time, as after a theft. Such a receipt proves nothing.
	Void bool
}

// Receipts yields the receipts of all the company's grants at one provider, oldest first. They include revocations.
// afterCursor is a Cursor, or "" to start at the beginning. Each grant's hash chain is checked from its first yielded receipt. An
// error ends the sequence. A line that is not signed by any of the provider's keys is skipped, and its error is yielded last.
func (c *Company) Receipts(ctx context.Context, provider registry.ID, afterCursor string) iter.Seq2[Receipt, error] {
	return func(yield func(Receipt, error) bool) {
		if err := c.receipts(ctx, provider, afterCursor, func(r Receipt) bool { return yield(r, nil) }); err != nil {
			yield(Receipt{}, err)
		}
	}
}

func (c *Company) receipts(ctx context.Context, provider registry.ID, after string, yield func(Receipt) bool) error {
	// Once a receipt has been yielded, an error is saved here instead of being returned to atGate. Otherwise atGate could retry,
	// and yield the same receipts again.
	var late error
	err := c.atGate(ctx, provider, defaultTTL, func(d discovered) error {
		begun := false
		err := c.receiptsAt(ctx, d, provider, after, func(r Receipt) bool {
			begun = true
			return yield(r)
		})
		if begun {
			late = err
			return nil
		}
		return err
	})
	return cmp.Or(err, late)
}

func (c *Company) receiptsAt(ctx context.Context, d discovered, provider registry.ID, after string, yield func(Receipt) bool) error {
	list := c.newReceiptList(provider, after != "")
	var forged error
	for line, err := range d.companySession.Receipts(ctx, after) {
		if err != nil {
			return err
		}
		r, err := list.check(ctx, line)
		switch {
		case errors.Is(err, vault.WrongGate):
			forged = cmp.Or(forged, err)
		case err != nil:
			return err
		case !yield(r):
			return nil
		}
	}
	return forged
}

// receiptList verifies a sequence of receipts from one provider, in order.
type receiptList struct {
	company  *Company
	provider registry.ID
	resumed  bool // the list begins after a cursor

	keys registry.Keyring
	// refetched marks the key IDs whose signature was still invalid after the keyring was fetched again. Later receipts with such
	// a key ID do not trigger another fetch.
	refetched map[string]bool
	chains    grant.Chains // the last valid receipt of each grant
	void      grant.Chains // the last void receipt of each grant
}

func (c *Company) newReceiptList(provider registry.ID, resumed bool) *receiptList {
	return &receiptList{company: c, provider: provider, resumed: resumed, chains: grant.Chains{}, void: grant.Chains{},
		refetched: map[string]bool{}}
}

// check verifies a receipt line. It fails with WrongGate if the line is not signed by any current or former key of the
// provider.
func (l *receiptList) check(ctx context.Context, line vault.ReceiptLine) (Receipt, error) {
	r, err := grant.ParseReceipt(line.Receipt)
	if err != nil {
		return Receipt{}, grant.Errorf(vault.WrongGate, "a receipt from %s: %v", l.provider, err)
	}
	if r.Iss != l.provider {
		return Receipt{}, grant.Errorf(vault.WrongGate, "the provider %s returned a receipt that names another provider, %s, "+
			"as its issuer", l.provider, r.Iss)
	}

	signatureErr := r.VerifyAt(l.keys)
	if signatureErr != nil && !l.refetched[r.KeyID] { // the provider may have added a key
		l.keys, err = l.company.keysOf(ctx, l.provider, r)
		if err != nil && !errors.Is(err, vault.WrongGate) {
			return Receipt{}, err
		}
		signatureErr = r.VerifyAt(l.keys)
		l.refetched[r.KeyID] = signatureErr != nil
	}

	// A receipt that none of the provider's keys has signed is forged. A receipt signed outside the key's validity
	// period is void.
	if signatureErr != nil {
		if r.VerifyAt(atAnyTime(l.keys)) != nil {
			return Receipt{}, grant.Errorf(vault.WrongGate, "receipt %d of the grant %s: %v", r.Seq, r.Grant, signatureErr)
		}
		l.void[r.Grant] = r
		fault := registry.Errorf(registry.Unverifiable, "receipt %d of the grant %s is void: %v", r.Seq, r.Grant, signatureErr)
		return Receipt{Receipt: r, Cursor: line.Cursor, Fault: fault, Void: true}, nil
	}

	// Chains.Add reports a gap if r's predecessor is not in the chain. That gap is harmless if the predecessor is void, or came
	// before the cursor, so restart the chain at r in those cases. Chains.Add then accepts r as a duplicate of the chain's last
	// receipt. Never restart a chain that has ended, for example with a revocation.
	last := l.chains[r.Grant]
	void := l.void[r.Grant]
	followsVoid := void != nil && r.Prev == void.Name && (last == nil || !last.Event.Ends())
	if followsVoid || last == nil && l.resumed {
		l.chains[r.Grant] = r
	}
	return Receipt{Receipt: r, Cursor: line.Cursor, Fault: l.chains.Add(r)}, nil
}

// atAnyTime returns a copy of ring in which every key is valid at any time.
func atAnyTime(ring registry.Keyring) (all registry.Keyring) {
	for _, k := range ring {
		all = append(all, registry.KeySpan{ID: k.ID, Key: k.Key})
	}
	return all
}

// keysOf returns the verified keyring of a provider. It fails with WrongGate unless r is signed by a key that was valid at the
// receipt's time.
func (c *Company) keysOf(ctx context.Context, provider registry.ID, r *grant.Receipt) (keys registry.Keyring, _ error) {
	err := c.withParty(ctx, provider, func(p grant.Party) error {
		keys = p.Keyring
		if r.Iss != provider {
			return grant.Errorf(vault.WrongGate, "the provider %s returned a receipt that names another provider, %s, as its issuer",
				provider, r.Iss)
		}
		if err := r.VerifyAt(p.Keyring); err != nil {
			return grant.Errorf(vault.WrongGate, "receipt %d of the grant %s: %v", r.Seq, r.Grant, err)
		}
		return nil
	})
	return keys, err
}

// GiveUp permanently revokes a grant, and returns the verified receipt. If the grant was replaced, GiveUp revokes the successor.
// GiveUp is idempotent. The errors are those of Resume.
func (c *Company) GiveUp(ctx context.Context, unwantedGrant *grant.Grant) (*grant.Receipt, error) {
	for range maxSuccessors {
		r, err := c.revoke(ctx, unwantedGrant)
		if err == nil && r.Event == grant.EventRevoked {
			return r, nil
		}
		if err != nil && !errors.Is(err, grant.ProviderInactive) { // an inactive provider may still name a successor
			return nil, err
		}

		// The grant was replaced, so revoke its successor next. Company.follow verifies the successor first: a gate could
		// otherwise make us give up the grant of another customer.
		conn, err := c.follow(ctx, unwantedGrant, nil)
		if err != nil {
			return nil, err
		}
		unwantedGrant = conn.grant
	}
	return nil, grant.Errorf(FalseSuccessor, "the gates name too many successors (replacement grants) of the grant %s", unwantedGrant.Name)
}

// revoke asks the vault to end one grant, and returns the grant's last receipt after verifying it.
func (c *Company) revoke(ctx context.Context, g *grant.Grant) (*grant.Receipt, error) {
	var r *grant.Receipt
	err := c.atGate(ctx, g.Aud, defaultTTL, func(d discovered) (err error) {
		r, err = d.companySession.Revoke(ctx, g.Name)
		return err
	})
	if err == nil {
		_, err = c.keysOf(ctx, g.Aud, r)
	}
	return r, err
}
