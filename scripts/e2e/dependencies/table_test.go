//go:build e2e && linux

package dependencies

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

func TestMain(m *testing.M) {
	proc.ReexecInNamespaces()
	e2e.Main(m)
}

// reactionLimit is how long a server may take to report a fault's cause, and to recover after the repair.
const reactionLimit = 30 * time.Second

// table has a row for each kind of dependency. A row's function starts the servers.
var table = []struct {
	name  string
	start func(*testing.T) fault
}{
	{"disk operation", readOnlyState},
	{"peer", stoppedPeer},
	{"certificate", expiredCertificate},
	{"database", readOnlyDatabase},
	{"password file", changedPassword},
	{"bucket", wrongBucketKey},
	{"DNS answer", wrongDNSAnswer},
	{"trust file", restoredRegistry},
}

// fault is one way to break a dependency of running servers.
type fault struct {
	works  func() error  // performs a user's task, and checks that the server reports no problem
	inject func()        // breaks the dependency
	health func() string // returns the health report that the operator sees
	cause  string        // regexp that matches the health report only during the fault
	repair func()        // fixes or replaces the dependency, without restarting a dependent server
}

// The cases run sequentially, since some change the environment or the DNS resolver.
func TestServersReportBrokenDependencyAndRecover(t *testing.T) {
	testkit.SkipIfShort(t)
	testkit.FailUnlessRoot(t)
	for _, row := range table {
		t.Run(row.name, func(t *testing.T) { row.start(t).check(t) })
	}
}

// check injects the fault and repairs it. The servers must report the cause, and then work again, each within reactionLimit.
func (f fault) check(t *testing.T) {
	cause := regexp.MustCompile(f.cause)
	healthy := func() error {
		if err := f.works(); err != nil {
			return err
		}
		if report := f.health(); cause.MatchString(report) {
			return fmt.Errorf("without the fault, health says %q", report)
		}
		return nil
	}
	testkit.RetryUntilOK(t, healthy)

	f.inject()
	began := time.Now()
	var report string
	testkit.RetryUntilOKWithin(t, reactionLimit, func() error {
		report = f.health()
		if !cause.MatchString(report) {
			return fmt.Errorf("health says %q: expected %q", report, f.cause)
		}
		return nil
	})
	t.Logf("named after %.1f s: %s", time.Since(began).Seconds(), report)

	f.repair()
	began = time.Now()
	testkit.RetryUntilOKWithin(t, reactionLimit, healthy)
	t.Logf("works after %.1f s", time.Since(began).Seconds())
}
