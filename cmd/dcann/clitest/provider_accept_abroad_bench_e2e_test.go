//go:build e2e

package clitest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
)

// BenchmarkAcceptAbroad runs "dcann strand accept" for a provider in country xa and 1,000 strands in country xz. Run it with
// -benchtime 1x. It sums the body sizes of all requests to xz, including rejected ones. The baseline is the size of the
// provider's bundle.
func BenchmarkAcceptAbroad(b *testing.B) {
	const targetBytes = 8000
	strands := 1000
	histories := []int{1, 300}
	if testing.Short() {
		strands = 50
		histories = []int{3}
	}

	for _, operations := range histories {
		b.Run(fmt.Sprint("operations=", operations), func(b *testing.B) {
			l := &listBench{B: b, dir: b.TempDir()}
			nodes := l.startCountries("xa", "xz")
			l.address = nodes["xa"]
			bundle := l.providerWithHistory(operations)
			l.address = nodes["xz"]
			list := l.table(strands, l.customers(strands))

			target, err := url.Parse(l.address)
			l.check(err)
			forward := httputil.NewSingleHostReverseProxy(target)
			var sent atomic.Int64
			counter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.ContentLength < 0 {
					b.Errorf("%s has a body of unknown length", r.URL)
				}
				sent.Add(r.ContentLength)
				forward.ServeHTTP(w, r)
			}))
			defer counter.Close()

			l.runLine("strand accept --any-path --registry %s --key sign.pem --id shop %s", counter.URL, list)
			each := float64(sent.Swap(0)) / float64(strands)
			l.runLine("strand accept --any-path --registry %s --key sign.pem --id shop %s", counter.URL, list)

			b.ReportMetric(0, "ns/op")
			b.ReportMetric(each, "B/acceptance")
			b.ReportMetric(float64(sent.Load())/float64(strands), "B/unchanged-row")
			b.ReportMetric(float64(len(bundle)), "B/bundle")
			if each > targetBytes {
				b.Errorf("an acceptance sent %.0f bytes on average, want at most %d", each, targetBytes)
			}
		})
	}
}

// runLine runs a command whose arguments have no spaces.
func (l *listBench) runLine(format string, args ...any) string {
	out, _, _ := l.run(strings.Fields(fmt.Sprintf(format, args...))...)
	return strings.TrimSpace(out)
}

// startCountries starts a root zone with one node in each country, and returns the nodes' URLs.
func (l *listBench) startCountries(countries ...string) map[string]string {
	nodes := map[string]string{}
	entries := ""
	for _, country := range countries {
		address := freeAddress(l.B)
		nodes[country] = "http://" + address
		l.runLine("cluster init --dir %s --country %[1]s --log-host %[1]s.example --node n1=%s,%s "+
			"--per-hour 300 --per-day 300 --recovery-window 1h",
			country, freeAddress(l.B), address)
		entry := l.runLine("zone entry --cluster %s --operator o --contact c", country)
		l.check(os.WriteFile(filepath.Join(l.dir, country+".json"), []byte(entry), 0o600))
		entries += " --country " + country + ".json"
	}

	l.runLine("key new --out member.pem")
	l.runLine("key new --out online.pem")
	l.runLine("zone init --test --member m=member.pem --threshold 1 --online-key online.pem --reason founders --decision 1 "+
		"--out proposal %s", entries)
	l.runLine("zone sign --key member.pem proposal")
	l.runLine("zone publish --dir zone --key online.pem proposal")

	for country, address := range nodes {
		serve := exec.Command("dcann", "serve", "--config", country+"/n1/node.yaml", "--admin", "off", "--min-free", "32MiB",
			"--zone", filepath.Join(l.dir, "zone"), "--zone-root", "zone/1.root.json", "--zone-refresh", "1s")
		serve.Dir = l.dir
		proc.Start(l.B, serve)

		c, err := client.New(address, client.Options{})
		l.check(err)
		l.Cleanup(c.Close)
		testkit.Eventually(l.B, country+" has joined the zone", func() bool {
			about, err := c.Registry(l.Context())
			return err == nil && about.Federated && about.CheckpointKey != ""
		})
	}
	return nodes
}

// providerWithHistory registers a provider whose history has the given number of operations, and returns its bundle.
func (l *listBench) providerWithHistory(operations int) []byte {
	l.runLine("key new --out owner.pem")
	l.runLine("key new --out sign.pem")
	l.provider = registry.ID(l.runLine("org create --rotation owner.pem --sign-key sign.pem --name Vault --role provider " +
		"--endpoint https://vault.example/"))

	owner, err := wallet.ReadKey(filepath.Join(l.dir, "owner.pem"))
	l.check(err)
	c, err := client.New(l.address, client.Options{Retry: time.Minute})
	l.check(err)
	defer c.Close()
	history, _, err := c.Replay(l.Context(), l.provider)
	l.check(err)

	record := history.InForce().Clone()
	head := history.Lineage().Head
	for seq := uint64(1); seq < uint64(operations); seq++ {
		record.Endpoints[0].URL = fmt.Sprintf("https://vault%d.example/", seq)
		update := registry.Content{Act: registry.Update, ID: l.provider, Seq: seq, Prev: head, Iat: time.Now().Unix(), Record: record}
		op, err := update.Sign(owner)
		l.check(err)
		_, err = c.Submit(l.Context(), op.Bytes())
		l.check(err)
		head = op.Name
	}

	_, bundle, err := c.Bundle(l.Context(), l.provider, proof.Query{}, true)
	l.check(err)
	return bundle
}
