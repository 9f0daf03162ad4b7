//go:build e2e && linux

package steady

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/scripts/bench/internal/measure"
	"github.com/dcann/dcann/scripts/bench/internal/population"
)

const (
	nodeMiB       = 2048
	auditorMiB    = 1024
	writesPerSec  = 100
	lookupsPerSec = 50
)

// BenchmarkAuditorCrash runs a node whose witness quorum requires one auditor, under a load of writes and verified lookups. It
// kills and restarts the auditor. A single failed lookup fails the benchmark.
//
// DCANN_BENCH_REGISTRY names the directory of a registry that "scripts/bench.sh --size" has grown. The run modifies that
// registry. Without the variable, the node starts empty.
func BenchmarkAuditorCrash(b *testing.B) {
	c := startAuditedCountry(b)

	began := time.Now()
	c.auditor.Start()
	c.awaitProofAfter(began)
	b.ReportMetric(time.Since(began).Seconds(), "first-audit-s")
	b.ReportMetric(float64(rogue.Must(c.auditor.PeakMemoryBytes())>>20), "auditor-peak-MiB")

	// After 30 s without its witness quorum, a leader publishes a checkpoint anyway. The load must continue past that point.
	beforeCrash, duration := 20*time.Second, 90*time.Second
	if testing.Short() {
		beforeCrash, duration = time.Second, 3*time.Second
	}
	var lookups int
	var load errgroup.Group
	load.Go(func() error { return c.write(duration) })
	load.Go(func() (err error) {
		lookups, err = c.lookUp(duration)
		return err
	})

	time.Sleep(beforeCrash)
	c.auditor.Kill()
	killed := time.Now()
	c.auditor.Start()
	c.awaitProofAfter(killed)
	b.ReportMetric(time.Since(killed).Seconds(), "kill-to-proof-s")

	if err := load.Wait(); err != nil {
		b.Fatal(err)
	}
	b.ReportMetric(float64(lookups), "verified-lookups")
}

type auditedCountry struct {
	*sitetest.Site
	node    *measure.Node
	auditor *sitetest.Process
	client  *client.Client
	trust   *proof.Trust
	ids     []registry.ID // passports with real signatures; a grown registry has no such passports
}

// startAuditedCountry starts a node whose witness quorum is a single auditor. It does not start the auditor.
func startAuditedCountry(b *testing.B) *auditedCountry {
	c := &auditedCountry{Site: sitetest.NewWithDefaultSettings(b, sitetest.BinaryPath(b))}
	limited, err := c.WithMemoryLimit(auditorMiB << 20)
	if err != nil {
		b.Skipf("cannot limit the auditor's memory: %v", err)
	}

	nodeDir := cmp.Or(os.Getenv("DCANN_BENCH_REGISTRY"), c.Dir)
	c.Must(os.MkdirAll(filepath.Join(nodeDir, "data"), 0o700))
	c.node = measure.StartNode(c.Site, nodeDir, nodeMiB)

	people := newPeople(1000)
	rogue.Must(0, c.node.SubmitAll(people.Size, people.SignedCreateOperation))
	for i := range people.Size {
		c.ids = append(c.ids, registry.NewID(people.Country, registry.OpIDOf(people.Passport(i).IDHash())))
	}

	address := c.FreeAddress()
	c.writeTrust(address)
	c.node.Process.Shutdown()
	c.node.Process.Args = append(c.node.Process.Args, "--witnesses", "trust.txt")
	c.node.Start()
	c.auditor = limited.NewServer("auditor", "audit --trust trust.txt --data audit %s --http %s %s",
		auditorKey, address, c.node.URL())
	c.client = rogue.Must(client.New(c.node.URL(), client.Options{}))

	if _, err := c.verify(c.ids[0]); err == nil {
		b.Fatal("a lookup was verified without the auditor")
	}
	return c
}

func newPeople(count int) *population.Population {
	return rogue.Must(population.New("xz", registry.NewID("xz", registry.OpIDOf([32]byte{1})), count))
}

const auditorKey = "--key auditor.pem --name auditor.example"

// writeTrust creates the auditor's key, and a trust file that requires the cosignature of the auditor at address.
func (c *auditedCountry) writeTrust(address string) {
	c.CreateKeyFiles("auditor")
	_, afterLog, _ := strings.Cut("\n"+c.Run("trust --retry 1m --registry %s", c.node.URL()), "\nlog ")

	text := fmt.Sprintf("log %s\nwitness auditor %s http://%s\nquorum auditor",
		strings.Fields(afterLog)[0], c.Run("witness key "+auditorKey), address)
	c.trust = rogue.Must(proof.ParseTrust([]byte(text + "\n")))
	c.WriteFile("trust.txt", text)
}

// verify fetches a passport's proof from the node, verifies it against the trust file, and returns the proof's time.
func (c *auditedCountry) verify(id registry.ID) (time.Time, error) {
	ctx, cancel := context.WithTimeout(c.T.Context(), 10*time.Second)
	defer cancel()
	bundle, _, err := c.client.Bundle(ctx, id, proof.Query{}, false)
	if err != nil {
		return time.Time{}, err
	}

	answer, err := proof.Verify(bundle, c.trust, nil, time.Now())
	if err != nil {
		return time.Time{}, err
	}
	if answer.Record(id) == nil {
		return time.Time{}, fmt.Errorf("%s is proved absent", id)
	}
	return answer.Time, nil
}

// awaitProofAfter waits until the auditor has cosigned a seal that is newer than t.
func (c *auditedCountry) awaitProofAfter(t time.Time) {
	testkit.RetryUntilOKWithin(c.T, 2*time.Hour, func() error {
		select {
		case <-c.auditor.Done():
			c.T.Fatal(c.auditor.Describe())
		default:
		}

		sealed, err := c.verify(c.ids[0])
		if err == nil && !sealed.After(t) {
			return fmt.Errorf("the newest proof is of %s", sealed)
		}
		return err
	})
}

func (c *auditedCountry) write(duration time.Duration) error {
	people := newPeople(writesPerSec * int(duration.Seconds()))
	return c.node.SubmitAtRate(people.Size, writesPerSec, people.SignedCreateOperation)
}

// lookUp sends verified lookups for the duration, and returns their number. It stops at the first failure.
func (c *auditedCountry) lookUp(duration time.Duration) (count int, _ error) {
	ticker := time.NewTicker(time.Second / lookupsPerSec)
	defer ticker.Stop()

	for end := time.Now().Add(duration); time.Now().Before(end); count++ {
		<-ticker.C
		if _, err := c.verify(c.ids[count%len(c.ids)]); err != nil {
			return count, fmt.Errorf("after %d verified lookups: %w", count, err)
		}
	}
	return count, nil
}
