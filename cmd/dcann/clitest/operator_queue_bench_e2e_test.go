//go:build e2e

package clitest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/jws"
)

// BenchmarkQueue opens a queue of b.N applications whose domains never respond (use -benchtime 10000x). The measured time
// includes the one second that the command waits for the domains. The baseline is "dcann org list", which checks no domains.
func BenchmarkQueue(b *testing.B) {
	l := newListBench(b)
	c, err := client.New(l.address, client.Options{Retry: time.Minute})
	l.check(err)
	defer c.Close()

	var domains []string
	for range 64 {
		domains = append(domains, localDomain(b, neverAnswers))
	}

	var work errgroup.Group
	work.SetLimit(64)
	for i := range b.N {
		work.Go(func() error {
			key := testkit.Key()
			letters := rand.New(rand.NewPCG(1, uint64(i)))
			name := make([]byte, 12)
			for i := range name {
				name[i] = byte('a' + letters.IntN(26))
			}
			record := &registry.Record{Kind: registry.Organisation, Rotation: []jws.Multikey{key.Public().Multikey()},
				Name: fmt.Sprintf("%s Trading Ltd", name), Jurisdiction: "xz", Roles: []registry.Role{registry.RoleRecipient},
				Domain: domains[i%len(domains)], Uses: []registry.Purpose{{Purpose: []string{dpv.PurposePrefix + "Marketing"},
					Class: []string{dpv.PersonalDataPrefix + purchases}}}}
			op, err := registry.Content{Act: registry.Create, Country: "xz", Iat: time.Now().Unix(), Record: record}.Sign(key)
			if err == nil {
				_, err = c.Submit(b.Context(), op.Bytes())
			}
			return err
		})
	}
	l.check(work.Wait())

	// The refill function waits until the node's rate limit has recovered.
	refill := func() { time.Sleep(min(3*time.Second, time.Duration(b.N)*time.Millisecond)) }
	refill()
	queue, command, _ := l.run("org", "queue", "-o", "csv")
	if rows := strings.Count(queue, "\n") - 1; rows != b.N {
		b.Fatalf("the queue has %d rows: expected %d", rows, b.N)
	}

	link, _ := startClerkPage(b, l.address, b.TempDir(), "127.0.0.1:0")
	refill()
	began := time.Now()
	browse(b, link, nil, 200, "Trading Ltd")
	b.ReportMetric(time.Since(began).Seconds(), "s-page")

	refill()
	_, reference, _ := l.run("org", "list", "--all", "--limit", "1000")
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(command.Seconds(), "s-command")
	b.ReportMetric(reference.Seconds(), "s-reference")
}
