package customers

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

type JobKind string

// The job kinds. Every job is idempotent.
const (
	ApplyDeadlines JobKind = "timer"          // applies a customer's expiry warnings, expiries and retention
	CheckPassport  JobKind = "check-passport" // compares a customer's sign-in keys with the passport's record
	CheckCountry   JobKind = "check-country"  // schedules CheckPassport for all customers after a registry has been restored
	CheckGrant     JobKind = "check-grant"    // queries the vault about a permission's grant
	CheckVault     JobKind = "check-vault"    // schedules CheckGrant for all grants at a vault
	// ResetVault is like CheckVault, but runs after a vault has been restored. The restore may also have changed files.
	ResetVault   JobKind = "reset-vault"
	InspectGrant JobKind = "inspect-grant" // fetches an unknown grant, which may be a successor or an answer to an offer
	GiveUpGrant  JobKind = "give-up-grant" // ends a grant that no permission uses any more
	// EndGrant runs when a vault reports that a grant's successor was revoked. It revokes the permission if the original grant no
	// longer works.
	EndGrant JobKind = "end-grant"
)

// Job is a stored unit of work. It identifies a passport only by its hash, because a pending job can remain after RemoveCustomer.
type Job struct {
	Kind JobKind `json:"kind"`
	// Lane is the name of the queue that holds the job. Each provider and each country that jobs query has its own lanes.
	Lane     string      `json:"lane"`
	Due      time.Time   `json:"due"`               // in whole seconds
	FirstDue time.Time   `json:"firstDue,omitzero"` // the original Due, set after the first failure
	Subject  string      `json:"subject,omitzero"`  // a grant ID, a passport's subject hash, or a scan's position
	Provider registry.ID `json:"provider,omitzero"` // the grant's provider
	Tries    int         `json:"tries,omitzero"`    // failed attempts so far
	Scanned  int         `json:"scanned,omitzero"`  // rows scanned so far
	Size     uint64      `json:"size,omitzero"`     // the smallest log size that includes the event that triggered the job

	// Version increases when a job with the same key is scheduled. If that happens while the job runs, the job runs again.
	Version int64 `json:"version"`
}

// localLane is the lane for jobs that contact no server.
const localLane = "local"

// Two kinds of bulk work run in separate lanes, so that they never delay incoming changes. A scan checks all customers or grants.
// A recheck repeats the check of a suspended permission. The name of such a lane is one of these prefixes, followed by the
// provider or country. If both kinds shared a lane, each page of a scan would wait for all overdue rechecks.
const (
	scanLanes    = "scan:"    // a scan, and the checks that it has scheduled
	recheckLanes = "recheck:" // the repeated checks of suspended permissions
)

// The method "in" returns a copy of j whose lane has the given prefix, scanLanes or recheckLanes.
func (j Job) in(lanes string) Job {
	j.Lane = lanes + j.Lane
	return j
}

// IsScanOrRecheck reports whether the job is part of a scan or a periodic recheck. The caller rate-limits such jobs.
func (j Job) IsScanOrRecheck() bool {
	return strings.HasPrefix(j.Lane, scanLanes) || strings.HasPrefix(j.Lane, recheckLanes)
}

func grantJob(kind JobKind, ref GrantRef, due time.Time) Job {
	j := Job{Kind: kind, Lane: string(ref.Provider), Due: due, Subject: string(ref.Grant), Provider: ref.Provider}
	if kind == CheckVault || kind == ResetVault {
		return j.in(scanLanes)
	}
	return j
}

func passportJob(kind JobKind, passport registry.ID, due time.Time) Job {
	j := Job{Kind: kind, Lane: string(passport.Country()), Due: due, Subject: subjectOf(passport)}
	if kind == ApplyDeadlines {
		j.Lane = localLane
	}
	return j
}

// GrantRef returns the grant that the job works on. It is meaningful only for jobs about a grant.
func (j Job) GrantRef() GrantRef { return GrantRef{j.Provider, grant.Name(j.Subject)} }

// firstDue returns when the job was due before any retry. For an EndGrant job, that is the time of the revocation.
func (j Job) firstDue() time.Time { return cmp.Or(j.FirstDue, j.Due) }

// Key returns the job's row key, which identifies it.
func (j Job) Key() string {
	return jobs + j.Lane + "/" + timeKey(j.Due) + "/" + string(j.Kind) + "/" + j.Subject
}

func (t *tx) schedule(j Job) {
	var old Job
	j.Version = 0
	if t.Get(j.Key(), &old) {
		j.Version = old.Version + 1
		j.Size = max(j.Size, old.Size)
	}
	t.Put(j.Key(), j)
	t.woke = true
}

// finish removes a job, unless it was rescheduled meanwhile. It reports whether the job was removed.
func (t *tx) finish(j Job) bool {
	var stored Job
	if !t.Get(j.Key(), &stored) || stored.Version != j.Version {
		return false
	}
	t.Delete(j.Key())
	return true
}

// JobQueue is the connector's persistent queue of background jobs. It also implements the job steps that need the store.
type JobQueue struct{ store *Store }

func (s *Store) JobQueue() JobQueue { return JobQueue{s} }

// LanesWithDueJobs returns the lanes that have at least one due job.
func (q JobQueue) LanesWithDueJobs(ctx context.Context) (lanes []string, _ error) {
	err := q.store.db.view(ctx, func(t *tx) {
		lanes = slices.DeleteFunc(t.keySegments(jobs), func(lane string) bool { return len(t.dueJobs(lane, 1)) == 0 })
	})
	return lanes, err
}

// DueJobsInLane returns at most limit jobs of a lane that are due, oldest first.
func (q JobQueue) DueJobsInLane(ctx context.Context, lane string, limit int) (due []Job, _ error) {
	err := q.store.db.view(ctx, func(t *tx) { due = t.dueJobs(lane, limit) })
	return due, err
}

// longestWait exceeds the longest interval between two checks of a grant.
const longestWait = 48 * time.Hour

func (t *tx) dueJobs(lane string, limit int) (due []Job) {
	for _, r := range scan[Job](t, jobs+lane+"/", "", limit) {
		// Only ApplyDeadlines and CheckPassport jobs are scheduled more than longestWait ahead. If any other job is due that far
		// ahead, it was scheduled by a connector whose clock was fast. Run such a job now.
		misdated := r.Value.Kind != ApplyDeadlines && r.Value.Kind != CheckPassport && r.Value.Due.Sub(t.now) > longestWait
		if !r.Value.Due.After(t.now) || misdated {
			due = append(due, r.Value)
		}
	}
	return due
}

// IsQueued reports whether a job is still in the queue.
func (q JobQueue) IsQueued(ctx context.Context, j Job) (queued bool, _ error) {
	err := q.store.db.view(ctx, func(t *tx) { queued = t.has(j.Key()) })
	return queued, err
}

// MarkDone removes a finished job from the queue, unless it was rescheduled meanwhile.
func (q JobQueue) MarkDone(ctx context.Context, j Job) error {
	return q.store.db.update(ctx, func(t *tx) { t.finish(j) })
}

// Retry counts a failed attempt, and reschedules the job after the given delay.
func (q JobQueue) Retry(ctx context.Context, j Job, delay time.Duration) error {
	return q.store.db.update(ctx, func(t *tx) {
		if t.finish(j) {
			j.FirstDue = j.firstDue()
			j.Due = t.now.Add(delay).Truncate(time.Second)
			j.Tries++
			t.schedule(j)
		}
	})
}

// RunJob runs a job of any kind except CheckPassport and InspectGrant. After an error, the caller should retry the job.
func (q JobQueue) RunJob(ctx context.Context, j Job) error {
	switch j.Kind {
	case CheckGrant:
		return q.checkGrant(ctx, j)
	case EndGrant:
		return q.endGrant(ctx, j)
	case GiveUpGrant:
		return q.giveUp(ctx, j.GrantRef())
	case CheckVault, ResetVault, CheckCountry:
		return q.scanPage(ctx, j)
	case ApplyDeadlines:
		return q.editSubject(ctx, j, (*account).applyDeadlines)
	}
	return errors.New("this release does not know this kind of job: a newer release of the connector may have queued it")
}

func (q JobQueue) editSubject(ctx context.Context, j Job, fn func(*account)) error {
	return q.store.db.update(ctx, func(t *tx) {
		var passport registry.ID
		if !t.Get(subjects+j.Subject, &passport) {
			return
		}

		t.edit(passport, func(p *person) {
			for _, c := range p.accounts {
				fn(c)
			}
			// Schedule the job again, because Options.Retention may have changed since the job was scheduled.
			if next := p.timer(); j.Kind == ApplyDeadlines && !next.IsZero() {
				t.schedule(passportJob(ApplyDeadlines, passport, next))
			}
		})
	})
}

// permissionUsing returns a live permission that uses this grant, or nil. It prefers a suspended permission.
func (q JobQueue) permissionUsing(ctx context.Context, ref GrantRef) (held *Permission, _ error) {
	err := q.store.db.view(ctx, func(t *tx) {
		var passport registry.ID
		if !t.Get(ref.key(), &passport) {
			return
		}
		for _, p := range t.load(passport).live {
			if p.ref() == ref && (held == nil || p.State == Suspended) {
				held = p
			}
		}
	})
	return held, err
}

func (q JobQueue) checkGrant(ctx context.Context, j Job) error {
	held, err := q.permissionUsing(ctx, j.GrantRef())
	if err != nil || held == nil {
		return err
	}

	if voided, err := q.store.endIfVoided(ctx, held); voided { // this check comes first, because it needs no vault
		return err
	}
	if held.Overdue {
		return q.store.checkExpiry(ctx, held)
	}

	if j.IsScanOrRecheck() {
		err = q.store.recheck(ctx, held)
	} else {
		_, err = q.store.connect(ctx, held, nil)
	}
	if IsOutage(err) {
		return err
	}
	return nil
}

const (
	// endGrantTimeout limits one attempt, and lets endGrant tell a dead gate from a slow one. It is longer than the timeout of a
	// direct dial, so a dead host causes a dial error first. It is shorter than the request timeout, so a slow gate hits
	// endGrantTimeout first.
	endGrantTimeout = 20 * time.Second

	// endGrantRetries allows about a day of retries. Without a limit, a vault that only returns errors could hide a revocation.
	endGrantRetries = 36
)

// endGrant runs when another vault reports that the holder revoked the grant's successor. The reporting vault must not be able to
// end a working grant, so endGrant first queries the grant's own vault. If that vault is down but may still come back, endGrant
// returns the error so that the job is retried.
func (q JobQueue) endGrant(ctx context.Context, j Job) error {
	held, err := q.permissionUsing(ctx, j.GrantRef())
	if err != nil || held == nil {
		return err
	}

	asking, cancel := context.WithTimeout(ctx, endGrantTimeout)
	defer cancel()
	_, err = q.store.connect(asking, held, nil)
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}

	noGate := errors.Is(err, vault.Unreachable) || errors.Is(err, vault.WrongGate)
	gone := noGate && asking.Err() == nil // a timeout is inconclusive: the gate may just be waiting for a registry
	if IsOutage(err) && !gone {
		if j.Tries < endGrantRetries {
			return err
		}
		q.store.db.options.Log.Warn("revoking a permission on another vault's word, since it could not be checked for a day",
			"provider", j.Provider, "reason", grant.ReasonOf(err))
	}

	return q.store.db.update(ctx, func(t *tx) {
		t.editGrant(j.GrantRef(), func(c *account, p *Permission) { c.end(p, Revoked, "", j.firstDue()) })
	})
}

func (q JobQueue) giveUp(ctx context.Context, ref GrantRef) error {
	if held, err := q.IsGrantInUse(ctx, ref); held || err != nil { // the holder may have approved the grant again
		return err
	}
	_, err := q.store.company.GiveUp(ctx, &grant.Grant{Name: ref.Grant, Content: grant.Content{Aud: ref.Provider}})
	switch grant.ReasonOf(err) {
	case grant.Revoked, grant.Expired, vault.NotFound:
		return nil
	case company.FalseSuccessor: // the grant was replaced, but the job cannot verify the successor without the passport ID
		return nil
	}
	return err
}

// IsGrantInUse reports whether an active or suspended permission uses this grant.
func (q JobQueue) IsGrantInUse(ctx context.Context, ref GrantRef) (inUse bool, _ error) {
	err := q.store.db.view(ctx, func(t *tx) { inUse = t.has(ref.key()) })
	return inUse, err
}

const fanOutPage = 100

// scanPage runs one step of a scan of all customers or grants. It schedules the checks for one page, and then reschedules itself
// for the next page. The next step queues behind those checks, so the queue stays short. The first step, the last step and every
// hundredth step are logged.
func (q JobQueue) scanPage(ctx context.Context, j Job) error {
	prefix := subjects
	if j.Kind != CheckCountry {
		prefix = GrantRef{Provider: j.Provider}.key()
	}

	db := q.store.db
	var found []storage.KeyValue[registry.ID]
	if err := db.view(ctx, func(t *tx) { found = scan[registry.ID](t, prefix, j.Subject, fanOutPage) }); err != nil {
		return err
	}
	for some := range slices.Chunk(found, batch) {
		if err := db.update(ctx, func(t *tx) { t.fanOut(j, some) }); err != nil {
			return err
		}
	}

	finished := len(found) < fanOutPage
	err := db.update(ctx, func(t *tx) {
		if t.finish(j) && !finished {
			next := j
			next.Subject = found[len(found)-1].Key
			next.Due = t.now.Add(2 * time.Second)
			next.Tries = 0
			next.Scanned += len(found)
			t.schedule(next)
		}
	})
	if err != nil {
		return err
	}

	if finished || j.Scanned%(100*fanOutPage) == 0 {
		db.options.Log.Info("checking customers again",
			"kind", j.Kind, "lane", j.Lane, "scheduled", j.Scanned+len(found), "finished", finished)
	}
	return nil
}

// fanOut schedules a check for each row that the scan job j has found.
func (t *tx) fanOut(j Job, some []storage.KeyValue[registry.ID]) {
	for _, r := range some {
		switch ref := (GrantRef{j.Provider, grant.Name(r.Key)}); j.Kind {
		case CheckCountry:
			t.schedule(passportJob(CheckPassport, r.Value, t.now).in(scanLanes))
		case ResetVault:
			t.editGrant(ref, (*account).changed)
			fallthrough
		default:
			t.schedule(grantJob(CheckGrant, ref, t.now).in(scanLanes))
		}
	}
}

// PassportOfJob returns the passport of a CheckPassport job, or ErrNotFound if its holder is no longer a customer.
func (q JobQueue) PassportOfJob(ctx context.Context, j Job) (passport registry.ID, _ error) {
	err := q.store.db.view(ctx, func(t *tx) {
		if !t.Get(subjects+j.Subject, &passport) {
			t.RecordError(ErrNotFound)
		}
	})
	return passport, err
}

// PassportStatus is the verified state of a customer's passport.
type PassportStatus struct {
	grant.Party
	Ended   bool      // the passport is erased, or its deactivation is final
	FinalAt time.Time // when a deactivation that can still be undone becomes final
}

// ApplyPassportStatus ends the sign-ins whose keys are retired or missing in the holder's record. It also stores whether the
// passport has ended. The status must come from a proof that was requested at or after proofRequestedAt.
//
// A sign-in after proofRequestedAt may use a key that is newer than the proof. Such a sign-in is kept, and another job checks it.
func (q JobQueue) ApplyPassportStatus(ctx context.Context, j Job, status PassportStatus, proofRequestedAt time.Time) error {
	gone := func(s SignIn) bool { return !status.Lists(s.Key, registry.UseGrant) }
	return q.editSubject(ctx, j, func(c *account) {
		before := len(c.SignIns)
		c.SignIns = slices.DeleteFunc(c.SignIns, func(s SignIn) bool { return gone(s) && s.Time.Unix() < proofRequestedAt.Unix() })
		if len(c.SignIns) < before {
			c.raise(EventSignedOut, nil)
		}

		c.applyPassport(status, proofRequestedAt)
		// Schedule another check, because the registry emits no event when the recovery window ends.
		if !status.FinalAt.IsZero() {
			due := status.FinalAt
			if !due.After(c.t.now) {
				due = c.t.now.Truncate(time.Minute).Add(time.Minute)
			}
			c.t.schedule(passportJob(CheckPassport, c.Passport, due))
		}
		if slices.ContainsFunc(c.SignIns, gone) {
			c.t.schedule(passportJob(CheckPassport, c.Passport, c.t.now.Add(time.Second)))
		}
	})
}

// SaveSuccessorGrant stores a verified successor grant in each matching permission that was not revoked. It reports whether the grant
// belongs to any permission.
func (q JobQueue) SaveSuccessorGrant(ctx context.Context, successor *grant.Grant) (hasPermission bool, _ error) {
	err := q.editSubject(ctx, Job{Subject: subjectOf(successor.Iss)}, func(c *account) {
		hasPermission = c.storeSuccessor(successor) || hasPermission
	})
	return hasPermission, err
}
