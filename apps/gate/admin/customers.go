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

// customerRoutes registers the handlers for customers and invitations.
func customerRoutes(cs *gate.CustomerManager, reply func(string, func(context.Context, Request) (any, error))) {
	reply(PathInvite, func(ctx context.Context, c Request) (any, error) {
		request := gate.InvitationRequest{Secret: c.Secret, Folders: c.Folders}
		c.Profile.ApplyTo(&request.Profile)
		results, err := cs.IssueInvitations(ctx, gate.InvitationBatch{Valid: c.valid(), Requests: []gate.InvitationRequest{request}})
		if err != nil {
			return nil, err
		}
		return invitationOf(results[0]), results[0].Refusal
	})
	reply(PathInviteList, func(ctx context.Context, c Request) (any, error) {
		batch := gate.InvitationBatch{Valid: c.valid(), Requests: c.Invitations, Run: c.Run, Recover: c.Recover}
		results, err := cs.IssueInvitations(ctx, batch)
		var all []Invitation
		for _, result := range results {
			all = append(all, invitationOf(result))
		}
		return all, err
	})
	reply(PathCancelInvitation, func(ctx context.Context, c Request) (any, error) { return c, cs.CancelInvitation(ctx, c.ID) })

	reply(PathCustomer, func(ctx context.Context, c Request) (_ any, err error) {
		if c.Passport == "" && c.ID != "" {
			if c.Passport, err = cs.InvitationRedeemer(ctx, c.ID); err != nil {
				return nil, err
			}
		}
		return cs.Get(ctx, c.Passport)
	})
	reply(PathSetCustomer, func(ctx context.Context, c Request) (any, error) {
		if err := cs.UpdateProfile(ctx, c.Passport, c.Profile.ApplyTo); err != nil {
			return nil, err
		}
		return cs.Get(ctx, c.Passport)
	})
	reply(PathPurge, func(ctx context.Context, c Request) (any, error) {
		if err := cs.PurgeTrash(ctx, c.Passport); err != nil {
			return nil, err
		}
		return cs.Get(ctx, c.Passport)
	})
	reply(PathErase, func(ctx context.Context, c Request) (any, error) { return erase(ctx, cs, c) })
}

func (c Request) valid() time.Duration {
	const century = 100 * 365 * 24 * 3600 // a longer time could overflow
	return time.Duration(min(max(c.ValidSeconds, -century), century)) * time.Second
}

func invitationOf(result gate.InvitationResult) Invitation {
	if result.Refusal != nil {
		return Invitation{Refusal: result.Refusal.Error()}
	}
	return Invitation{Code: result.Code, Until: result.Until, ID: result.ID}
}

// listCustomers writes a JSON array that contains the customer named by c.Passport. If c.Passport is empty, the array contains
// everyone who had joined by c.Month. The array is streamed, not held in memory.
func listCustomers(ctx context.Context, cs *gate.CustomerManager, c Request, w io.Writer) error {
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
		return cs.ForEachCustomer(ctx, c.After, func(one gate.Customer) error {
			// Skip a customer who joined after this month, and so must not be billed for it.
			if one.Since.Format("2006-01") > c.Month {
				return nil
			}
			one.Months = []gate.Usage{UsageInMonth(one, c.Month)}
			one.Status = one.BillingStatusInMonth(c.Month)
			return write(one)
		})
	})
}

// UsageInMonth returns a customer's usage in a month, which is zero if none was recorded.
func UsageInMonth(c gate.Customer, month string) gate.Usage {
	if i := slices.IndexFunc(c.Months, func(u gate.Usage) bool { return u.Month == month }); i >= 0 {
		return c.Months[i]
	}
	return gate.Usage{Month: month}
}

func erase(ctx context.Context, cs *gate.CustomerManager, c Request) (_ EraseResponse, err error) {
	var confirmed []string
	if c.FilesDeleted {
		if confirmed, err = cs.ConfirmUpstreamFoldersDeleted(ctx, c.Passport); err != nil {
			return EraseResponse{}, err
		}
	}

	result, err := eraseCustomer(ctx, cs, c)
	result.Confirmed = confirmed
	result.Known = result.Known || len(confirmed) > 0
	if errors.Is(err, gate.ErrFilesMayRemainUpstream) {
		result.Remains = strings.ReplaceAll(err.Error(), "\n", "; ")
		return result, nil
	}
	return result, err
}

func eraseCustomer(ctx context.Context, cs *gate.CustomerManager, c Request) (EraseResponse, error) {
	if !c.Quick {
		known, err := cs.Erase(ctx, c.Passport)
		return EraseResponse{Passport: c.Passport, Known: known}, err
	}

	done, err := cs.BeginErase(ctx, c.Passport)
	result := EraseResponse{Passport: c.Passport, Known: done.Known, Searching: done.Searching}
	if done.DeletionBlocked != nil {
		result.Held = done.DeletionBlocked.Error()
	}
	if done.GrantsPending != nil {
		result.Undecided = done.GrantsPending.Error()
	}
	return result, err
}
