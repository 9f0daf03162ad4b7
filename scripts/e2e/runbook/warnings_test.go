//go:build e2e && linux

package runbook

import (
	"context"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/timeutil"
)

var (
	warning = regexp.MustCompile(`(?m)^time=\S+ level=(WARN|ERROR) .*$`)

	// This pattern matches the warnings that planned work may cause: Raft's own, an unreachable member, and slow requests on a
	// busy machine.
	excused = regexp.MustCompile(`component=raft|msg="(member unreachable|slow request)"`)
)

// watchWarnings returns a function that fails the test if a node has logged a warning since this call.
func (d *workspace) watchWarnings() (expectNone func()) {
	before := map[*proc.Process]int{}
	for _, s := range d.servers {
		for _, node := range s.processes() {
			before[node] = len(node.CapturedOutput())
		}
	}

	return func() {
		d.t.Helper()
		for name, s := range d.servers {
			var log strings.Builder
			for _, node := range s.processes() {
				log.WriteString(node.CapturedOutput()[before[node]:])
			}

			for _, line := range warning.FindAllString(log.String(), -1) {
				if !excused.MatchString(line) {
					d.t.Errorf("planned work has made %s log: %s", name, line)
				}
			}
		}
	}
}

// probeReadiness polls the nodes' /readyz like a load balancer, until the returned function is called.
func (d *workspace) probeReadiness(names ...string) (stop func()) {
	ctx, cancel := context.WithCancel(d.t.Context())
	var probes sync.WaitGroup
	for _, name := range names {
		url := d.url(name) + "/readyz"
		probes.Go(func() {
			for timeutil.Sleep(ctx, 100*time.Millisecond) {
				d.status(url)
			}
		})
	}

	d.t.Cleanup(probes.Wait)
	return func() {
		cancel()
		probes.Wait()
	}
}
