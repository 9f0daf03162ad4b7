package accreditation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// The values of Outcome.Result. Result can also be the verdict Declined, which means that the decline has taken effect.
const (
	Accredited        = "accredited"
	AlreadyAccredited = "already-accredited"
	AwaitingSignature = "prepared" // the decision was written to a file for "dcann sign"
	Refused           = "refused"
	NoResponse        = "unanswered" // the result is unknown; send again to find out
)

// Outcome is the result of submitting one decision.
type Outcome struct {
	ID     registry.ID `json:"id"`
	Name   string      `json:"name"`
	Result string      `json:"result"`
	Detail string      `json:"detail,omitzero"`
}

// RecordFailure records err as the reason why the decision has not taken effect.
func (o *Outcome) RecordFailure(err error) {
	o.Result = Refused
	o.Detail = err.Error()
	if errors.Is(err, registry.Unavailable) || errors.Is(err, registry.Stale) || errors.Is(err, context.Canceled) {
		o.Result = NoResponse
	}
}

// sentAtOnce is the number of statuses that are sent concurrently, so that the registry can batch their disk writes.
const sentAtOnce = 8

// Send submits the statuses of a signed file, and is safe to repeat. The client must use linearizable reads.
//
// For a handed-in update, Send first waits until the agreed time, and calls printf to announce the wait. For each status that
// fails, Send calls addAdvice with the status's iat and the error, so that the caller can add advice.
func (f *DecisionFile) Send(ctx context.Context, c *client.Client, printf func(format string, args ...any),
	addAdvice func(iat int64, refusal error) error) ([]Outcome, error) {
	statuses := make([]*registry.StatusStatement, len(f.Decisions))
	for i, d := range f.Decisions {
		if !d.NeedsSignature() {
			continue
		}
		status, err := registry.ParseStatus([]byte(d.Status))
		signed := err == nil && status.Sub == f.heads[i].ID && status.Head == f.heads[i].Name
		if !signed || status.Status != d.statement(f.heads[i], status.Iat).Status {
			return nil, errtag.Usagef("decision %d is not signed: first sign the file with dcann sign", i+1)
		}
		statuses[i] = status
	}

	if f.handedIn() != nil {
		if err := f.awaitAgreedTime(ctx, c, statuses[0], printf); err != nil {
			return nil, err
		}
	}

	outcomes := make([]Outcome, len(statuses))
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(sentAtOnce)
	for i, status := range statuses {
		if status == nil {
			continue
		}
		work.Go(func() (err error) {
			o := &outcomes[i]
			o.ID = status.Sub
			o.Name = f.heads[i].Record.Name
			o.Result, err = f.send(ctx, c, i, status)
			if err != nil {
				o.RecordFailure(addAdvice(status.Iat, cmp.Or(context.Cause(ctx), err)))
			} else if f.Decisions[i].Verdict == Declined {
				o.Result = string(Declined)
			}
			if o.Result == NoResponse {
				return err // cancel the other submissions, which would probably get no response either
			}
			return nil
		})
	}
	_ = work.Wait() // the error is already in outcomes

	return slices.DeleteFunc(outcomes, func(o Outcome) bool { return o.ID == "" }), nil
}

// send sends the status of decision i, together with its update if that was handed in.
func (f *DecisionFile) send(ctx context.Context, c *client.Client, i int, status *registry.StatusStatement) (result string, _ error) {
	d := f.Decisions[i]
	done, err := d.check(ctx, c, f.heads[i], status)
	if done || err != nil {
		return AlreadyAccredited, err
	}

	var sent client.Result
	if d.HandedIn {
		if err := checkAgreedTime(f.heads[i], f.Policy, registryTime(c)); err != nil {
			return "", err
		}
		sent, err = c.SubmitApproval(ctx, wire.Approval{Operation: d.Operation, Status: d.Status})
	} else {
		sent, err = c.Submit(ctx, []byte(d.Status))
	}

	if sent.Known && sent.Tries == 1 {
		return AlreadyAccredited, err
	}
	return Accredited, err
}

// check returns an error if the organisation has changed since the operator reviewed it. The result "done" is true if the status
// has already taken effect. head is the operation that the status refers to.
//
// This check is stricter than the registry's. The registry accepts a status for an earlier operation if the organisation's
// identity is unchanged. It also lets a status lift a suspension that the operator never saw.
func (d Decision) check(ctx context.Context, c *client.Client, head *registry.Operation,
	status *registry.StatusStatement) (done bool, _ error) {
	now, err := c.Record(ctx, status.Sub)
	if err != nil {
		return false, err
	}

	orgStatus := now.Organisation
	isHead := now.Head == head.Name
	isNext := d.HandedIn && now.Head == head.Prev
	if orgStatus == nil || !isHead && !isNext {
		return false, errors.New("the organisation's record has changed since it was read, so nothing is sent: review it again")
	}

	sameStatus := orgStatus.Status == status.Status && orgStatus.Epoch == status.Epoch && orgStatus.Reason == status.Reason
	usesSettled := d.Verdict == Declined || len(now.AccreditedUses) == countUses(now)
	if isHead && sameStatus && usesSettled {
		return true, nil
	}

	// If somebody has submitted the handed-in update without its approval, the organisation has become pending. The status must
	// still be sent, because it makes the organisation active again.
	sentAlone := d.HandedIn && isHead && orgStatus.Status == registry.OrgPending && orgStatus.Epoch == d.Accreditation.Epoch
	if *orgStatus != d.Accreditation && !sentAlone {
		return false, fmt.Errorf("the organisation's status has changed since it was read, so nothing is sent: it is %s now",
			orgStatus.Status)
	}
	return false, nil
}

// countUses returns the number of uses in a record, accredited or not.
func countUses(shown wire.Record) int {
	var r struct {
		Uses []registry.Purpose `json:"uses"`
	}
	_ = wire.Decode(shown.Record, &r) // a closed organisation has no record, and so no uses
	return len(r.Uses)
}
