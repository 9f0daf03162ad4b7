//go:build e2e && linux

// Package aged measures how the cost of lookups, explorer pages and commands grows with the length of a passport's history.
package aged

import (
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
)

const country = "xz"

var (
	operations = flag.Int("operations", 900, "the length of the longest history")
	rounds     = flag.Int("rounds", 3, "each figure is the median of so many rounds")
)

// BenchmarkAged prints the table for "scripts/bench.sh --aged". Each row's baseline is the passport with the shortest history.
func BenchmarkAged(b *testing.B) {
	defer proc.RemoveBinaries()
	s := newSite(b)

	log.Print("creating the passports")
	passports, err := s.populate(b.Context(), *operations)
	s.Must(err)

	log.Print("measuring")
	heading := "| CPU time in ms, by operations/strands |"
	for _, p := range passports {
		heading += fmt.Sprintf(" %d/%d |", p.operations, p.strands)
	}
	fmt.Println(heading, "last ÷ first |")
	fmt.Println("|" + strings.Repeat(" --- |", len(passports)+2))

	for _, j := range append(s.lookupJobs(), s.commandJobs()...) {
		if err := j.printRow(b.Context(), passports, *rounds); err != nil {
			b.Fatalf("%s: %v", j.name, err)
		}
	}
}

// site is the benchmark's deployment: a single-node registry with one provider, and a resolver.
type site struct {
	*sitetest.Site
	node, resolver string // URLs
	provider       registry.ID
}

func newSite(b *testing.B) *site {
	s := &site{Site: sitetest.NewWithDefaultSettings(b, sitetest.BinaryPath(b))}
	node := s.FreeAddressOn("127.0.0.1")
	resolver := s.FreeAddressOn("127.0.0.1")
	s.node = "http://" + node
	s.resolver = "http://" + resolver

	// Raise the quotas, so that several years' worth of changes can be submitted at once.
	s.Run("cluster init --dir cluster --country %s --node n1=%s,%s --per-hour 1000 --per-day 1000 --set min-free=32MiB",
		country, s.FreeAddressOn("127.0.0.1"), node)
	s.StartServer("node", "serve --config cluster/n1/node.yaml --admin off")
	s.AwaitResponseContaining(s.node+"/readyz", "")
	s.StartServer("resolver", "resolver --data resolver --min-free 32MiB --listen %s --trust cluster/trust.txt --registry %s",
		resolver, s.node)
	s.AwaitResponseContaining(s.resolver+"/readyz", "")

	s.Env = append(s.Env, "DCANN_RETRY=1m", "DCANN_REGISTRY="+s.node, "DCANN_TRUST=cluster/trust.txt")
	s.Accreditation = "cluster/accreditation.pem"
	s.provider = registry.ID(s.RegisterProvider())
	return s
}

// serversTime returns the total CPU time of both servers. It reads schedstat, which has nanosecond resolution, whereas
// /proc/PID/stat counts ticks of 10 ms.
func (s *site) serversTime() (total time.Duration, err error) {
	for _, server := range s.Running {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", server.Pid())) // the pattern is valid
		if len(threads) == 0 {
			return 0, fmt.Errorf("/proc has no CPU time of this server: %s", server.Describe())
		}

		for _, thread := range threads {
			text, err := os.ReadFile(thread)
			if err != nil {
				return 0, err
			}
			var used time.Duration
			if _, err := fmt.Sscan(string(text), &used); err != nil {
				return 0, err
			}
			total += used
		}
	}
	return total, nil
}
