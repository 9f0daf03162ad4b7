// Package export writes all records of one shape, for every customer of an application, to one file. It is a client of
// the connector's API.
//
// Each vault has its own workers, so a dead or slow vault does not delay the others. A customer's records are written
// completely or not at all. See output.go for how a later run resumes.
package export

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/apps/connector/api"
	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// WorkersPerVault is the number of customers that are read concurrently from one vault.
const WorkersPerVault = 8

// Config specifies what to export, from which connector, and to which file.
type Config struct {
	API       string // the API's base URL, such as http://127.0.0.1:7481
	Secret    string
	Transport http.RoundTripper

	Shape  shape.Shape
	Months company.Months
	CSV    bool
	File   string

	Progress func(done, all int) // may be nil; never called concurrently
}

// SkippedCustomer identifies a customer whose records could not be read, and why.
type SkippedCustomer struct {
	Customer  registry.ID  `json:"customer"`
	Reason    grant.Reason `json:"reason"`
	Detail    string       `json:"detail"`
	Retryable bool         `json:"again"` // true if a retry may succeed, which leaves the export unfinished
}

// Result summarises one run of an export.
type Result struct {
	Customers int               `json:"customers"` // customers in the file, including those from earlier runs
	Records   int               `json:"records"`   // written by this run
	BadLines  int               `json:"badLines"`  // malformed lines that this run skipped
	Skipped   []SkippedCustomer `json:"unread"`    // sorted by customer ID
	Finished  bool              `json:"finished"`  // if false, the next run resumes the export
}

type run struct {
	Config
	out  *output
	fail context.CancelCauseFunc

	mu        sync.Mutex
	result    Result
	done, all int
}

// Run starts an export, or resumes an unfinished one. A customer who cannot be read is not an error, but is listed in
// Result.Skipped.
func Run(ctx context.Context, config Config) (Result, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	r := &run{Config: config, fail: fail}
	byVault, err := r.list(ctx)
	if err != nil {
		return Result{}, err
	}
	if r.out, err = open(config); err != nil {
		return Result{}, err
	}
	for provider, ids := range byVault {
		byVault[provider] = slices.DeleteFunc(ids, r.out.had)
		r.all += len(byVault[provider])
	}

	var workers sync.WaitGroup
	for _, ids := range byVault {
		// Shuffle, so that a few failing customers at the front cannot make every run give up on the vault.
		rand.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
		l := &lane{ids: ids}
		for range min(WorkersPerVault, len(ids)) {
			workers.Go(func() { r.work(ctx, l) })
		}
	}
	workers.Wait()

	r.result.Customers = r.out.customers
	r.result.Finished = ctx.Err() == nil && !slices.ContainsFunc(r.result.Skipped, func(u SkippedCustomer) bool { return u.Retryable })
	slices.SortFunc(r.result.Skipped, func(a, b SkippedCustomer) int { return cmp.Compare(a.Customer, b.Customer) })
	err = r.out.close(r.result.Finished)
	return r.result, cmp.Or(context.Cause(ctx), err)
}

// vaultOf returns the provider that serves the customer's records, or "" if no permission covers them.
func (r *run) vaultOf(c api.Customer) (provider registry.ID) {
	for _, p := range c.Permissions {
		usable := !p.State.IsRevokedOrExpired() && slices.Contains(p.Classes, r.Shape.Class)
		if usable && (provider == "" || p.State == customers.Active) {
			provider = p.Provider
		}
	}
	return provider
}

// lane is the work queue of one vault's customers.
type lane struct {
	ids     []registry.ID
	next    atomic.Int64
	outages atomic.Int64 // consecutive outages; when this reaches WorkersPerVault, the run gives up on the vault
}

var outages = []grant.Reason{vault.Unreachable, vault.Unavailable, vault.UpstreamFailed, vault.WrongGate}

func (r *run) work(ctx context.Context, l *lane) {
	s := &spool{beside: r.File}
	defer s.reset()

	for ctx.Err() == nil {
		i := int(l.next.Add(1)) - 1
		if i >= len(l.ids) {
			return
		}

		got := reading{refusal: &api.ProblemDetails{Reason: vault.Unreachable, Temporary: true,
			Detail: "not tried: the customer's vault has failed for several customers in a row"}}
		var err error
		if l.outages.Load() < WorkersPerVault {
			s.reset()
			got, err = r.read(ctx, l.ids[i], s)
			if got.refusal != nil && slices.Contains(outages, got.refusal.Reason) {
				l.outages.Add(1)
			} else {
				l.outages.Store(0)
			}
		}

		if err == nil && got.refusal == nil {
			err = r.out.add(l.ids[i], s)
		}
		if err != nil {
			r.fail(err)
			return
		}
		r.count(l.ids[i], got)
	}
}

func (r *run) count(id registry.ID, got reading) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := got.refusal; p != nil {
		final := !p.Temporary && (p.Status == http.StatusForbidden && p.Reason != vault.Unauthorised || p.Reason == api.NoCustomer)
		r.result.Skipped = append(r.result.Skipped, SkippedCustomer{id, p.Reason, p.Detail, !final})
	} else {
		r.result.Records += got.records
		r.result.BadLines += got.bad
	}
	r.done++
	if r.Progress != nil {
		r.Progress(r.done, r.all)
	}
}
