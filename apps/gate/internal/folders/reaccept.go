package folders

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/storewalk"
	"github.com/dcann/dcann/registry"
)

// AcceptanceRenewer submits new acceptances for the vault's public strands after the provider has reported a signing key as
// stolen. That report voids the key's acceptances, and lookups then show no endpoint for those strands.
//
// One pass visits all folders. A folder may fail, for example because its holder's country is unreachable. Each failure is
// recorded in a row under rows.PrefixUnaccepted, and a second pass retries those rows.
type AcceptanceRenewer struct {
	Store     rows.Store
	Lookups   *lookups.Resolver
	Provider  *lookups.Provider
	Acceptor  *AcceptanceSubmitter
	Ownership *ownership.DeletionGuard
}

const (
	reacceptPass    = "acceptances"
	reacceptWorkers = 8
)

// theftsOf returns a hash that changes with each report of a stolen key, or "" if no key was reported.
func theftsOf(ring registry.Keyring) string {
	var thefts []string
	for _, key := range ring {
		if key.Stolen {
			thefts = append(thefts, fmt.Sprintf("%s %s %d", key.ID, key.Key, key.Until))
		}
	}
	if thefts == nil {
		return ""
	}
	return rows.HashedAlias(thefts...)
}

// BackgroundScans returns the pass over all folders, and the pass that retries its failures.
func (r *AcceptanceRenewer) BackgroundScans() []storewalk.Pass {
	all := storewalk.Pass{Name: reacceptPass, Poll: 5 * time.Second, Hold: r.hold}
	all.Stages = func(string) []storewalk.Stage {
		return []storewalk.Stage{storewalk.NewRowScanStage(r.Store, rows.PrefixHolderFolder, r.visit)}
	}
	all.Due = func(ctx context.Context, last storewalk.PassState) (string, error) {
		if thefts := theftsOf(r.Lookups.LookUp(ctx, r.Provider.ID).OrgKeyring); thefts != last.Goal {
			return thefts, nil
		}
		return "", nil
	}

	failed := storewalk.Pass{Name: "failed-acceptances", Poll: time.Minute, Hold: r.hold}
	failed.Stages = func(string) []storewalk.Stage {
		return []storewalk.Stage{storewalk.NewRowScanStage(r.Store, rows.PrefixUnaccepted, r.visit)}
	}
	failed.Due = func(ctx context.Context, _ storewalk.PassState) (string, error) {
		if found, err := r.Store.HasRows(ctx, rows.PrefixUnaccepted); !found {
			return "", err
		}
		return rows.RandomName(), nil
	}
	return []storewalk.Pass{all, failed}
}

// The method hold returns an error if the gate must not sign acceptances now, for example because the gate still uses the stolen
// key.
func (r *AcceptanceRenewer) hold(ctx context.Context) error {
	if err := r.Ownership.CheckMayDelete(ctx); err != nil {
		return err
	}
	return r.Provider.RequireActive(ctx)
}

// The method visit handles a page of rows whose keys are passport + "/" + path.
func (r *AcceptanceRenewer) visit(ctx context.Context, page []rows.KeyValue[rows.RawValue]) error {
	var workers errgroup.Group
	workers.SetLimit(reacceptWorkers)
	for _, e := range page {
		workers.Go(func() error { return r.visitFolder(ctx, e.Key) })
	}
	return workers.Wait()
}

func (r *AcceptanceRenewer) visitFolder(ctx context.Context, key string) error {
	passport, path, _ := strings.Cut(key, "/")
	failure := r.accept(ctx, path)
	failedBefore, err := r.Store.Read(ctx, rows.PrefixUnaccepted+key, new(rows.RawValue))
	if err != nil || failedBefore == (failure != nil) {
		return err
	}

	if failure != nil {
		r.Acceptor.Log.Warn("a public strand could not be accepted again: the gate will retry", "error", failure)
	}
	return r.Store.Update(ctx, registry.ID(passport), func(t *rows.Txn) error {
		if failure == nil {
			t.Delete(rows.PrefixUnaccepted + key)
		} else if t.Get(rows.PrefixHolderFolder+key, new(rows.RawValue)) { // schedule no retry if the folder was erased meanwhile
			t.Put(rows.PrefixUnaccepted+key, true)
		}
		return nil
	})
}

// The method accept submits an acceptance for the folder at path, if the folder's strand is public and has no valid acceptance.
func (r *AcceptanceRenewer) accept(ctx context.Context, path string) error {
	var p rows.Folder
	if found, err := r.Store.Read(ctx, rows.PrefixStrandFolder+path, &p); !found || p.Deleted != "" {
		return err
	}
	if !slices.ContainsFunc(p.Strands, func(s rows.DisclosedStrand) bool { return s.Public }) {
		return nil
	}

	holder := *r.Lookups.ResolveForBackgroundScan(ctx, p.Holder)
	if err := lookups.RequireProvedRecord(holder.Party); err != nil || holder.IsAbsentOrClosed() {
		return err
	}

	// A registry in another country does not know the provider's keys, so it cannot tell which acceptances are void. To find out,
	// resolve the passport together with its providers' records.
	if holder.Home != r.Provider.ID.Country() {
		both, err := r.Lookups.LookUpPassportAndProviders(ctx, p.Holder)
		if err != nil {
			return err
		}
		holder.Strands = both.Strands
	}
	return r.Acceptor.accept(ctx, &holder, &p)
}

// ReadinessWarnings returns a warning for gate.Gate.ReadinessChecks while strands still lack a new acceptance.
func (r *AcceptanceRenewer) ReadinessWarnings(ctx context.Context, provider *lookups.ResolvedRecord) []string {
	thefts := theftsOf(provider.OrgKeyring)
	if thefts == "" {
		return nil
	}

	var row storewalk.PassState
	_, readErr := r.Store.Read(ctx, rows.PrefixPass+reacceptPass, &row)
	failed, scanErr := r.Store.HasRows(ctx, rows.PrefixUnaccepted)
	const prefix = "a sign key was reported as stolen, and "
	switch {
	case errors.Join(readErr, scanErr) != nil || row.Goal != thefts || row.IsRunning():
		return []string{prefix + "the gate has not yet accepted all public strands again: lookups may show no endpoint for them"}
	case failed:
		return []string{prefix + "some public strands could not be accepted again: " +
			"the gate retries every minute, and its server log has the causes"}
	}
	return nil
}
