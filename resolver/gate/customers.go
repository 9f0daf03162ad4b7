package gate

import (
	"context"
	"crypto/sha256"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// customers keeps the invitations, and blocks passports.
type customers struct {
	store        store
	now          func() time.Time
	byInvitation bool // Config.Invitations
}

// invite returns a new invitation code.
func (cs *customers) invite(ctx context.Context, valid time.Duration) (code string, _ error) {
	if valid <= 0 {
		return "", grant.Errorf(vault.Invalid, "an invitation is valid for %s: expected more than 0", valid)
	}
	code = randomName()
	return code, cs.store.update(ctx, invitations, func(t *rows) error {
		t.put(invitationKey(code), cs.now().Add(valid).Unix())
		return nil
	})
}

// invitationKey returns the row key of a code. It ignores case, spaces, and quotes or dots around the code.
func invitationKey(code string) string {
	sum := sha256.Sum256([]byte(strings.Trim(strings.ToLower(strings.Join(strings.Fields(code), "")), `"'.`)))
	return invitations + jws.EncodeBase64(sum[:])
}

// admit checks that an account may get a new place. A new customer uses up an invitation, if the gate needs one.
func (cs *customers) admit(t *rows, a account, invitation string) error {
	switch {
	case a.Blocked:
		return errBlocked
	case cs.byInvitation && !a.Customer:
		return cs.useInvitation(t, invitation)
	}
	return nil
}

func (cs *customers) useInvitation(t *rows, code string) error {
	var until int64
	key := invitationKey(code)
	if t.lock(registry.ID(key)); code == "" {
		return grant.Errorf(vault.InvitationNeeded, "this vault takes new customers by invitation: ask its provider for one")
	}
	if !t.get(key, &until) || cs.now().Unix() >= until {
		return grant.Errorf(vault.InvitationNeeded, "the invitation is mistyped, used or expired: ask the provider for a new one")
	}
	t.delete(key)
	return nil
}

// block blocks or unblocks a customer.
func (cs *customers) block(ctx context.Context, passport registry.ID, blocked bool) error {
	return cs.store.update(ctx, passport, func(t *rows) error {
		if !t.account(passport).Customer {
			return grant.Errorf(vault.NotFound, "%.80s has never had a place here", passport)
		}
		kind := actUnblock
		if blocked {
			kind = actBlock
		}
		counter := t.record(passport, cs.now(), act{kind: kind, subject: alias(string(passport))})
		a := t.account(passport)
		a.Blocked, a.BlockAct = blocked, counter
		t.putAccount(passport, a)
		return nil
	})
}
