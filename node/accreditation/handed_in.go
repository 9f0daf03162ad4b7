package accreditation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/walletdir"
)

// This file handles handed-in updates. An organisation signs such an update and gives it to the operator instead of submitting
// it. The operator approves the update, and submits the update and the approval together. Both are signed for one agreed time,
// which is the update's iat.

// maxNotice is how far in the future the agreed time may be. A signed approval cannot be withdrawn, so it must not stay unused
// for long.
const maxNotice = 30 * 24 * time.Hour

// FetchApplicationWithUpdate is like FetchApplication, but returns the application as it would be after the update. It verifies
// the update's signature, and rejects an update that the registry would not accept at the agreed time.
func FetchApplicationWithUpdate(ctx context.Context, c *client.Client, update *registry.Operation) (*Application, error) {
	asked, history, err := fetchApplication(ctx, c, update.ID)
	if err != nil {
		return nil, err
	}
	if asked.Head.Name == update.Name { // the update is already submitted, so only the status is missing
		return asked, nil
	}
	if asked.Head.Name != update.Prev {
		return nil, registry.Errorf(registry.Conflict, "the record of %s has changed since this update was prepared: "+
			"ask the organisation to prepare and sign it again", update.ID)
	}

	about, err := c.Registry(ctx)
	if err != nil {
		return nil, err
	}
	if err := checkAgreedTime(update, about.Policy, registryTime(c)); err != nil {
		return nil, err
	}
	if err := history.Check(update, max(registry.MillisOf(agreedTime(update)), history.Lineage().Updated)); err != nil {
		return nil, fmt.Errorf("the registry would refuse the update: %w", err)
	}

	asked.Head = update
	asked.handedIn = true
	return asked, nil
}

func agreedTime(update *registry.Operation) time.Time { return time.Unix(update.Iat, 0).UTC() }

// lastChance returns the latest time at which a registry with this policy accepts the update.
func lastChance(update *registry.Operation, policy registry.Policy) time.Time {
	return time.Unix(update.Iat+policy.MaxClockSkew, 0).UTC()
}

func describeHandedIn(update *registry.Operation) string {
	return "these details are those of a handed-in update, which takes effect together with the approval, at " +
		agreedTime(update).Format(time.RFC3339)
}

// checkAgreedTime returns an error if it is too late or too early to approve an update.
func checkAgreedTime(update *registry.Operation, policy registry.Policy, now time.Time) error {
	if until := lastChance(update, policy); now.After(until) {
		return fmt.Errorf("it is too late, so nothing is changed: the update had to be sent by %s. "+
			"Ask the organisation to sign it again, with a later --send-at", until.Format(time.RFC3339))
	}
	if at := agreedTime(update); at.Sub(now) > maxNotice {
		return fmt.Errorf("the update is signed for %s, which is more than %d days ahead: approve it nearer to that time",
			at.Format(time.RFC3339), maxNotice/(24*time.Hour))
	}
	return nil
}

// registryTime returns the registry's current time according to its last response, or else the local time.
func registryTime(c *client.Client) time.Time {
	if now, known := c.Now(); known {
		return now
	}
	return time.Now()
}

// handedIn returns the handed-in update that the file approves, or nil if there is none.
func (f *DecisionFile) handedIn() *registry.Operation {
	if len(f.Decisions) != 1 || !f.Decisions[0].HandedIn || f.Decisions[0].Verdict != Approved {
		return nil
	}
	return f.heads[0]
}

// SubmissionWindow returns the time at which the file's handed-in update is due, and the deadline for sending it. ok is false if
// the file has no such update.
func (f *DecisionFile) SubmissionWindow() (due, deadline time.Time, ok bool) {
	update := f.handedIn()
	if update == nil {
		return due, deadline, false
	}
	return agreedTime(update), lastChance(update, f.Policy), true
}

// awaitAgreedTime waits until the file's handed-in update is due. It fails at once if the approval cannot succeed.
//
// The registry would accept the approval a few minutes early, but sending it early is unsafe. Its status would be dated in the
// future, and the operator could not suspend the organisation before that date.
func (f *DecisionFile) awaitAgreedTime(ctx context.Context, c *client.Client, status *registry.StatusStatement,
	say func(format string, args ...any)) error {
	update := f.handedIn()
	if done, err := f.Decisions[0].check(ctx, c, update, status); done || err != nil {
		return err
	}

	at := agreedTime(update)
	// If the update retires a key, the registry rejects it before the agreed time. Wait a little longer, because registryTime is
	// accurate only to a second.
	if walletdir.RetiresKeyAtIssueTime(update.Content) {
		at = at.Add(2 * time.Second)
	}
	if !registryTime(c).Before(at) {
		return nil
	}

	if err := checkRegistryAccepts(ctx, c, status); err != nil {
		return err
	}
	say("waiting until %s, the time for which the update is signed. Ctrl-C stops this", agreedTime(update).Format(time.RFC3339))

	for registryTime(c).Before(at) {
		if err := sleepUntil(ctx, c, at); err != nil {
			return err
		}

		// The clocks may have drifted apart during the wait. Any response updates the client's estimate of the registry's time.
		if _, err := c.Record(ctx, update.ID); err != nil {
			return fmt.Errorf("cannot read the registry at the agreed time, so nothing was sent: %w", err)
		}
	}
	return nil
}

// checkRegistryAccepts returns an error if the approval's signer is not an accreditation key of the registry's current policy.
func checkRegistryAccepts(ctx context.Context, c *client.Client, status *registry.StatusStatement) error {
	about, err := c.Registry(ctx)
	if err != nil {
		return err
	}
	if !slices.Contains(about.Policy.Accreditation, status.Signer) {
		return registry.Errorf(registry.Forbidden, "the approval is signed by %s, which is not an accreditation key of the policy "+
			"in force, so nothing is sent: run dcann org accredit again, and sign with one of %v", status.Signer, about.Policy.Accreditation)
	}
	return nil
}

// sleepUntil waits until registryTime has reached the given time.
func sleepUntil(ctx context.Context, c *client.Client, at time.Time) error {
	for {
		left := at.Sub(registryTime(c))
		if left <= 0 {
			return nil
		}

		// Sleep in short steps, because timers stop while the machine is suspended.
		if !timeutil.Sleep(ctx, min(left, time.Minute)) {
			return errors.New("interrupted before the agreed time: nothing was sent")
		}
	}
}
