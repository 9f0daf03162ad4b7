package operatorcmd

// This file implements "dcann cluster check --without". It uses only the cluster overview, so it also works with nodes that have
// not been upgraded yet.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// errOldReports means that a voter is needed for the majority, but has not reported to the leader since the check began. Such a
// voter may have just stopped and still look healthy, because the leader trusts a report for two seconds. A retry after those two
// seconds shows whether the voter is still running.
var errOldReports = errors.New("the voters have not reported since the check began")

func runCheckWithout(ctx context.Context, op *admin, typed []string) error {
	names := strings.Fields(strings.Join(typed, " "))
	if len(names) == 0 {
		return errors.New("--without is empty: expected the names of members")
	}

	remaining, err := op.awaitMajorityWithout(ctx, names)
	if err != nil {
		return err
	}

	return op.app.Show(map[string]any{"without": strings.Join(names, ","), "healthyVoters": remaining}, func(w io.Writer) {
		_ = program.PrintLine(w, "%s can be stopped now: a healthy majority of the voters remains (%s)",
			strings.Join(names, " and "), strings.Join(remaining, ", "))
	})
}

// awaitMajorityWithout retries majorityWithout until --retry expires. It always retries errOldReports, whatever --retry says.
func (o *admin) awaitMajorityWithout(ctx context.Context, names []string) ([]string, error) {
	began := time.Now()
	policy := o.app.RetryPolicy(func(err error) (bool, time.Duration) {
		return errors.Is(err, errOldReports) || errors.Is(err, registry.Unavailable) && time.Since(began) < o.app.Retry, 0
	})
	policy.For = retry.Forever
	return retry.Do(ctx, policy, func() ([]string, error) {
		// Measure the time before the call, so that a slow response cannot make a report seem newer than it is.
		elapsed := time.Since(began)
		overview, err := o.overview(ctx)
		if err != nil {
			return nil, err
		}
		return majorityWithout(overview, names, elapsed)
	})
}

// majorityWithout returns the healthy voters that would remain without the named nodes. A voter counts only if its report is
// newer than maxAge. majorityWithout fails unless the remaining voters are a majority of all voters. If waiting may help, the
// error is errOldReports or has the kind Unavailable.
func majorityWithout(o wire.Overview, names []string, maxAge time.Duration) ([]string, error) {
	if err := checkLeaderAnswered(o); err != nil {
		return nil, err
	}

	var members, confirmed, unconfirmed, obstacles []string
	voters := 0
	for _, n := range o.Nodes {
		members = append(members, n.Name)
		if n.Voter {
			voters++
		}

		switch {
		case slices.Contains(names, n.Name), n.Replica:
		case !n.Voter:
			obstacles = append(obstacles, n.Name+" has no vote")
		case pemfile.HasExpired(o.Certificates[n.Name].Expires): // this node keeps its open connections, but cannot make new ones
			obstacles = append(obstacles, n.Name+"'s certificate has expired (renew it with dcann cluster renew)")
		case n.Unreachable != "":
			obstacles = append(obstacles, n.Name+" is unreachable")
		case !n.Healthy, n.Differs, n.Heard == nil:
			obstacles = append(obstacles, n.Name+" is not healthy")
		case *n.Heard >= maxAge.Milliseconds():
			unconfirmed = append(unconfirmed, n.Name)
		default:
			confirmed = append(confirmed, n.Name)
		}
	}

	for _, name := range names {
		if !slices.Contains(members, name) {
			return nil, fmt.Errorf("the cluster has no member %q: expected one of %s", name, strings.Join(members, ", "))
		}
	}

	needed := voters/2 + 1
	stopped := strings.Join(names, " and ")
	switch {
	case len(confirmed) >= needed:
		return confirmed, nil
	case len(confirmed)+len(unconfirmed) >= needed:
		return nil, errOldReports
	case len(names) > 1 && len(confirmed)+len(unconfirmed)+len(obstacles) < needed:
		return nil, fmt.Errorf("the registry pauses while %s are stopped: it needs %d of its %d voters", stopped, needed, voters)
	case len(obstacles) == 0:
		return nil, fmt.Errorf("the registry pauses while %s is stopped: a cluster needs 3 voters to spare one, and this one has %d",
			stopped, voters)
	}
	return nil, registry.Errorf(registry.Unavailable,
		"do not stop %s now: the registry needs %d of its %d voters, and %s: see dcann cluster status --config FILE",
		stopped, needed, voters, strings.Join(obstacles, ", and "))
}
