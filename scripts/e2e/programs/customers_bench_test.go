//go:build e2e && linux

package programs

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/timeutil"
)

var (
	customerCount = flag.Int("customers", 10_000, "the customers of BenchmarkCustomers; at least 20")
	phaseTime     = flag.Duration("phase", 10*time.Second, "how long BenchmarkCustomers measures beside each job; at least 1s")
)

// A phase is a period of load during which one routine job runs.
type phase struct {
	name    string
	length  int                                                // in multiples of the -phase flag
	prepare func(*crowd)                                       // may be nil
	job     func(*crowd, context.Context, time.Duration) error // runs during the load, and is cancelled when the load ends; may be nil
}

// phases lists the phases in order. The phase for the gate's backup is the longest, because a large backup takes minutes and its
// cost can grow as it runs. The connector's background scans come last, because they keep running after their phases end.
var phases = []phase{
	{name: "none", length: 2},
	{name: "the gate's backup", length: 3, job: (*crowd).backUpGate},
	{name: "the connector's backup", length: 1, job: (*crowd).backUpConnector},
	{name: "none, after the backups", length: 1},
	{name: "the list for the bill", length: 1, job: (*crowd).listCustomers},
	{name: "invitations", length: 1, job: (*crowd).cancelInvitations},
	{name: "a new scope", length: 1, prepare: (*crowd).scheduleScan},
	{name: "paused grants", length: 1, prepare: (*crowd).scheduleRechecks},
	{name: "after a restore", length: 1, prepare: (*crowd).restoreGate},
}

// BenchmarkCustomers measures reads, sign-ins and revocations during each routine job of a gate and a connector with many
// customers. It prints Markdown tables, and fails if any request fails. scripts/bench/README.md describes the method.
func BenchmarkCustomers(b *testing.B) {
	if *customerCount < 20 || *phaseTime < time.Second {
		b.Fatal("give at least -customers 20 and -phase 1s")
	}

	b.Run("embedded", func(b *testing.B) { measureCrowd(b, "", "") })
	b.Run("PostgreSQL", func(b *testing.B) {
		database := storagetest.StartPostgres(b)
		measureCrowd(b, database(b), database(b))
	})
}

// measureCrowd runs all phases. gateStore and connectorStore are database URLs, or empty for the embedded store.
func measureCrowd(b *testing.B, gateStore, connectorStore string) {
	revocations := 0
	for _, p := range phases {
		revocations += requestsIn(time.Duration(p.length)**phaseTime, revocationRate)
	}

	began := time.Now()
	c := newCrowd(b, gateStore, connectorStore)
	c.addTemplate()
	c.addPeople(min(*customerCount/2, maxPeople), revocations)
	c.seed(*customerCount - len(c.people) - 1)
	c.warmUp()
	fmt.Printf("\n%s, %d customers, set up in %.0f s\n\n", b.Name(), *customerCount, time.Since(began).Seconds())

	fmt.Println("| server | store for each customer | other files for each customer that it has served | start |")
	fmt.Println("| --- | --- | --- | --- |")
	for _, s := range []*server{c.gate, c.connector} {
		files, size := s.otherFiles()
		served := float64(len(c.people) + 1)
		fmt.Printf("| %s | %.1f KiB | %.1f, with %.1f KiB | %.1f s |\n", s.name, kib(s.storeSize())/float64(*customerCount),
			float64(files)/served, kib(size)/served, s.startTime.Seconds())
	}

	fmt.Println("\n| job | p99 in ms: read | sign-in: gate, connector | revocation | MiB: gate, connector | " +
		"KiB a commit: gate, connector | of that, growth | failures |")
	fmt.Println("| --- | --- | --- | --- | --- | --- | --- | --- |")
	for _, p := range phases {
		if p.prepare != nil {
			p.prepare(c)
		}
		c.measure(p)
	}
	fmt.Printf("\nAfter its backups and a kill, the gate has started in %.1f s, with %d MiB.\n\n", c.crashStart.Seconds(), c.crashMemory)
}

func (c *crowd) backUpGate(ctx context.Context, length time.Duration) error {
	return c.gate.backUpSlowly(ctx, length, "--without-files")
}

func (c *crowd) backUpConnector(ctx context.Context, length time.Duration) error {
	return c.connector.backUpSlowly(ctx, length)
}

// backUpSlowly takes a backup, and throttles its output so that writing the seeded rows takes the given time.
func (s *server) backUpSlowly(ctx context.Context, length time.Duration, flags ...string) error {
	cmd := s.operator(append([]string{"backup", "--to", "-"}, flags...)...)
	cmd.Stdout = &slowWriter{ctx: ctx, began: time.Now(), perSecond: float64(s.seeded) / length.Seconds()}
	_, err := proc.ExecOutput(ctx, cmd)
	return err
}

// slowWriter discards its input at a rate of perSecond bytes per second.
type slowWriter struct {
	ctx       context.Context
	began     time.Time
	perSecond float64
	written   float64
}

func (w *slowWriter) Write(p []byte) (int, error) {
	w.written += float64(len(p))
	due := w.began.Add(time.Duration(w.written / w.perSecond * float64(time.Second)))
	if !timeutil.Sleep(w.ctx, time.Until(due)) {
		return 0, w.ctx.Err()
	}
	return len(p), nil
}

func (c *crowd) listCustomers(ctx context.Context, _ time.Duration) error {
	cmd := c.gate.operator("customer", "list", "-o", "csv")
	cmd.Stdout = io.Discard
	_, err := proc.ExecOutput(ctx, cmd)
	return err
}

// cancelInvitations runs once a second: it lists all invitations, and cancels the first.
func (c *crowd) cancelInvitations(ctx context.Context, _ time.Duration) error {
	for again := true; again; again = timeutil.Sleep(ctx, time.Second) {
		list, err := proc.ExecOutput(ctx, c.gate.operator("invitation", "list", "-o", "csv"))
		if err != nil {
			return err
		}

		_, rows, _ := strings.Cut(list, "\n")
		id, _, _ := strings.Cut(rows, ",")
		if _, err := proc.ExecOutput(ctx, c.gate.operator("invitation", "cancel", id)); err != nil {
			return err
		}
	}
	return nil
}

// scheduleScan queues a vault scan, as the connector does after a scope is added. It skips the connector's usual delay of several
// minutes.
func (c *crowd) scheduleScan() {
	c.restartWithJobs(func(due time.Time) []customers.Job {
		return []customers.Job{{Kind: customers.CheckVault, Lane: "scan:" + string(c.provider), Provider: c.provider, Due: due}}
	})
}

// scheduleRechecks queues a recheck of every grant at once. Normally the connector does this hourly check only for paused grants.
// Here the grants are not paused, so the application can keep reading.
func (c *crowd) scheduleRechecks() {
	c.restartWithJobs(func(due time.Time) (jobs []customers.Job) {
		prefix := "grant/" + string(c.provider) + "/"
		c.connector.eachRow(prefix, func(key string, _ []byte) {
			jobs = append(jobs, customers.Job{Kind: customers.CheckGrant, Lane: "recheck:" + string(c.provider), Provider: c.provider,
				Due: due, Subject: strings.TrimPrefix(key, prefix)})
		})
		return jobs
	})
}

// restartWithJobs restarts the connector, and replaces the jobs left by earlier phases with new ones. It returns when the new
// jobs are due.
func (c *crowd) restartWithJobs(jobs func(due time.Time) []customers.Job) {
	c.connector.process.Shutdown()
	c.dropJobs()

	// Allow time to store the jobs, start the connector and refill the caches.
	due := time.Now().Add(5*time.Second + time.Duration(*customerCount)*50*time.Microsecond).Truncate(time.Second)
	c.putJobs(jobs(due))
	c.connector.start()
	c.warmUp()
	time.Sleep(time.Until(due))
}

// crashGate kills the gate, and measures its next start.
func (c *crowd) crashGate() {
	c.gate.process.Kill()
	c.gate.start()
	c.crashStart = c.gate.startTime
	c.crashMemory = c.gate.counter("status", "RssAnon") / 1024
}

// restoreGate restores the gate's embedded store from a new backup. With PostgreSQL, it simulates a failover instead: the gate
// finds that its database has lost the last commits.
func (c *crowd) restoreGate() {
	c.connector.process.Shutdown()
	c.dropJobs()
	c.crashGate()
	c.connector.start()
	c.warmUp()

	if c.gate.database != "" {
		c.gate.process.Shutdown()
		c.gate.deleteRows("w/", func(key string) bool { return strings.Count(key, "/") == 2 }) // the gate's commit stamps
	} else {
		proc.Output(c.T, c.gate.operator("backup", "--without-files", "--to", "gate.backup"))
		c.gate.process.Shutdown()
		c.Must(os.Remove(c.gate.file()))
		_, err := proc.ExecOutput(c.T.Context(), c.gate.operator("restore", "gate.backup"))
		c.Must(err)
		c.Must(os.Remove(c.Path("gate.backup")))
	}

	c.gate.start()
	c.RetryUntilOK(func() error { return c.signInAtGate(c.T.Context(), 0) })
}

func kib(bytes int64) float64 { return float64(bytes) / 1024 }
