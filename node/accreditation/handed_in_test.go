package accreditation_test

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// The method accredited registers a company, and accredits it.
func (c *country) accredited(name string) registry.ID {
	c.t.Helper()
	id := c.apply(name)
	c.setStatus(id, registry.OrgActive, "")
	return id
}

// approveUpdate returns the signed approval of a handed-in update.
func (c *country) approveUpdate(update *registry.Operation) *accreditation.DecisionFile {
	c.t.Helper()
	asked, err := accreditation.FetchApplicationWithUpdate(c.t.Context(), c.client, update)
	c.must(err)
	return c.sign(c.fileOf(asked.NewDecision(accreditation.Approved, 0, nil)).Bytes())
}

func TestPreapprovedUpdateIsSubmittedAtScheduledTime(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		id := c.accredited("Vault")
		agreed := time.Now().Add(12 * time.Minute).Truncate(time.Second)
		signed := c.approveUpdate(c.signUpdate(id, 12*time.Minute, named("Harbour")))
		c.expectShown(id, "Vault: active, epoch 1")

		// The only write must be the update with its approval, at the agreed time. The proxy drops the response to that write.
		lossy := c.losingResponses(func(r *http.Request) {
			if r.URL.Path != wire.PathApprovals || time.Now().Before(agreed) {
				t.Errorf("POST %s at %v, want the approval at %v", r.URL.Path, time.Now(), agreed)
			}
		})
		first := sendTo(t.Context(), lossy, signed)
		expectMatch(t, first.said+first.outcomes, "^waiting until .*\nunanswered Harbour")

		c.expectSent(signed, "already-accredited Harbour")
		c.expectShown(id, "Harbour: active, epoch 1")
	})
}

func TestPreapprovalOfInvalidOrOutdatedUpdateFails(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		id := c.accredited("Vault")
		fetch := func(update *registry.Operation) error {
			_, err := accreditation.FetchApplicationWithUpdate(t.Context(), c.client, update)
			return err
		}

		far := c.signUpdate(id, 31*24*time.Hour, named("Far"))
		expectRefusal(t, fetch(far), "more than 30 days ahead")

		// The update has another update's signature.
		content, _, _ := bytes.CutLast(c.signUpdate(id, 0, named("Forged")).Bytes(), []byte("."))
		_, signature, _ := bytes.CutLast(far.Bytes(), []byte("."))
		forged := rogue.Must(registry.ParseOperation(slices.Concat(content, []byte("."), signature)))
		expectRefusal(t, fetch(forged), "the registry would refuse the update")

		// After the deadline, fetching, signing and sending all fail.
		late := c.signUpdate(id, 0, named("Late"))
		signed := c.approveUpdate(late)
		time.Sleep(11 * time.Minute)
		expectRefusal(t, fetch(late), "too late")
		expectRefusal(t, signed.Sign(c.operatorKey, time.Now()), "too late")
		c.expectSent(signed, "refused Late it is too late.*")

		// First the operator interrupts the wait. On the second attempt, the organisation is suspended during the wait.
		waits := c.signUpdate(id, 2*time.Minute, named("Waits"))
		signed = c.approveUpdate(waits)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		expectRefusal(t, sendTo(ctx, c.client, signed).err, "nothing was sent")

		time.AfterFunc(10*time.Second, func() { c.setStatus(id, registry.OrgSuspended, "") })
		c.expectSent(signed, "refused Waits .*it is suspended now")

		// The organisation submits a different update in the meantime.
		c.update(id, using("Location"))
		expectRefusal(t, fetch(waits), "has changed since this update was prepared")
		expectRefusal(t, sendTo(t.Context(), c.client, signed).err, "has changed since it was read")
		c.expectShown(id, "Vault: suspended, epoch 1")
	})
}

func TestApprovalByUnknownSignerIsRejectedImmediately(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		f := c.approveUpdate(c.signUpdate(c.accredited("Vault"), 2*time.Minute, named("Other")))

		// The file is signed with a key that is in the file's policy, but not in the registry's current policy.
		former := testkit.Key()
		f.Policy.Accreditation = []jws.Multikey{former.Public().Multikey()}
		c.must(f.Sign(former, time.Now()))

		s := sendTo(t.Context(), c.client, f)
		expectRefusal(t, s.err, "not an accreditation key of the policy in force")
		expectNoText(t, s.said, "waiting until")
	})
}

func TestScheduledApprovalIsNotSentEarlyIfClocksDrift(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		id := c.accredited("Vault")
		began := time.Now()
		signed := c.approveUpdate(c.signUpdate(id, 2*time.Minute, named("Other")))

		// The registry's clock is a minute ahead when the wait begins, and correct when it ends.
		proxy := c.newProxy()
		proxy.ModifyResponse = func(res *http.Response) error {
			if time.Since(began) < 30*time.Second {
				res.Header.Set("Date", time.Now().Add(time.Minute).UTC().Format(http.TimeFormat))
			}
			return nil
		}

		s := sendTo(t.Context(), c.clientOf(memnet.Serve(t, proxy).URL), signed)
		expectMatch(t, s.outcomes, "^accredited Other\n$")
		if agreed := began.Add(2 * time.Minute).Truncate(time.Second); time.Now().Before(agreed) {
			t.Errorf("the approval was sent by %v, want not before %v", time.Now(), agreed)
		}
	})
}

// Anyone who has the signed update can submit it without the approval. The organisation then becomes pending. Sending the
// approval afterwards must make the organisation active again.
func TestApprovalSucceedsIfUpdateWasAlreadySubmitted(t *testing.T) {
	inCountry(t, func(_ *testing.T, c *country) {
		id := c.accredited("Vault")
		update := c.signUpdate(id, 0, named("Other"))
		signed := c.approveUpdate(update)

		c.submit(update.Bytes())
		c.expectShown(id, "Other: pending, epoch 1")
		c.expectSent(signed, "accredited Other")
		c.expectShown(id, "Other: active, epoch 1")
	})
}
