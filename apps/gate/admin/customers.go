package admin

import (
	"context"
	"encoding/json/v2"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/registry/vault"
)

// customerRoutes adds the calls about customers and invitations.
func customerRoutes(cs *gate.Customers, reply func(string, func(context.Context, Call) (any, error))) {
	reply(PathInvite, func(ctx context.Context, c Call) (any, error) {
		var profile gate.Profile
		c.Profile.apply(&profile)
		code, i, err := cs.Invite(ctx, time.Duration(c.ValidSeconds)*time.Second, profile)
		return Invitation{code, i.Until, i.ID}, err
	})
	reply(PathCancel, func(ctx context.Context, c Call) (any, error) { return c, cs.Cancel(ctx, c.ID) })

	reply(PathCustomer, func(ctx context.Context, c Call) (any, error) { return cs.Get(ctx, c.Passport) })
	reply(PathSetCustomer, func(ctx context.Context, c Call) (any, error) {
		if err := cs.Change(ctx, c.Passport, c.Profile.apply); err != nil {
			return nil, err
		}
		return cs.Get(ctx, c.Passport)
	})
	reply(PathPurge, func(ctx context.Context, c Call) (any, error) {
		if err := cs.Purge(ctx, c.Passport); err != nil {
			return nil, err
		}
		return cs.Get(ctx, c.Passport)
	})
	reply(PathErase, func(ctx context.Context, c Call) (any, error) { return erase(ctx, cs, c) })
}

// listCustomers writes the customer with the call's passport if there is one, or else those of the call's month. It keeps no
// list in memory.
func listCustomers(ctx context.Context, cs *gate.Customers, c Call, w io.Writer) error {
	if c.Passport != "" {
		one, err := cs.Get(ctx, c.Passport)
		if errors.Is(err, vault.NotFound) {
			return json.MarshalWrite(w, []gate.Customer{})
		} else if err != nil {
			return err
		}
		return json.MarshalWrite(w, []gate.Customer{one})
	}

	return writeArray(w, func(write func(gate.Customer) error) error {
		return cs.Each(ctx, c.After, func(one gate.Customer) error {
			if one.Since.Format("2006-01") > c.Month { // a bill by plan must not have her yet
				return nil
			}
			one.Months = []gate.Usage{UsageIn(one, c.Month)}
			one.Status = one.StatusIn(c.Month)
			return write(one)
		})
	})
}

// UsageIn returns a customer's usage in a month, which may be none.
func UsageIn(c gate.Customer, month string) gate.Usage {
	if i := slices.IndexFunc(c.Months, func(u gate.Usage) bool { return u.Month == month }); i >= 0 {
		return c.Months[i]
	}
	return gate.Usage{Month: month}
}

// erase answers PathErase.
func erase(ctx context.Context, cs *gate.Customers, c Call) (_ Erased, err error) {
	var confirmed []string
	if c.FilesDeleted {
		if confirmed, err = cs.ConfirmDeleted(ctx, c.Passport); err != nil {
			return Erased{}, err
		}
	}

	result, err := eraseCustomer(ctx, cs, c)
	result.Confirmed = confirmed
	result.Known = result.Known || len(confirmed) > 0
	if errors.Is(err, gate.ErrFilesMayRemain) {
		result.Remains = strings.ReplaceAll(err.Error(), "\n", "; ")
		return result, nil
	}
	return result, err
}

func eraseCustomer(ctx context.Context, cs *gate.Customers, c Call) (Erased, error) {
	if !c.Quick {
		known, err := cs.Erase(ctx, c.Passport)
		return Erased{Passport: c.Passport, Known: known}, err
	}

	done, err := cs.BeginErase(ctx, c.Passport)
	result := Erased{Passport: c.Passport, Known: done.Known, Searching: done.Searching}
	if done.Held != nil {
		result.Held = done.Held.Error()
	}
	if done.Undecided != nil {
		result.Undecided = done.Undecided.Error()
	}
	return result, err
}
