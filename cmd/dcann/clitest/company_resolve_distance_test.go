package clitest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A busy registry with distant witnesses always takes a few seconds to publish its newest changes.
func TestResolveWaitsForLateCheckpointUntilTimeout(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "owner")
		p.mustRun("prove", p.mustRun("passport", "create", "--rotation", p.file("owner")))
		trust := p.writeFile("trust.txt", p.mustRun("trust")+"\n")
		nobody := string(registry.NewID("xz", registry.OpIDOf([32]byte{})))

		for _, tc := range []struct {
			publication time.Duration
			timeout     string
			code        int
			message     string
		}{
			{6 * time.Second, "30s", program.ExitRefused, "not-found"},
			{6 * time.Second, "4s", program.ExitUnavailable, "late in publishing"},
			{time.Minute, "30s", program.ExitUnavailable, "late in publishing"},
		} {
			slow := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Query().Has(wire.ParamSealed) {
					select {
					case <-time.After(tc.publication):
					case <-r.Context().Done():
						return
					}
				}
				p.registryProxy.Config.Handler.ServeHTTP(w, r)
			}))

			code, _, stderr := p.run(t.Context(), "resolve", "--trust", trust, "--registry", slow.URL, "--timeout", tc.timeout, nobody)
			if code != tc.code || !strings.Contains(stderr, tc.message) {
				t.Errorf("a publication after %v, with --timeout %s: got exit code %d and %q, want %d and %q",
					tc.publication, tc.timeout, code, stderr, tc.code, tc.message)
			}
			slow.Close()
		}
	})
}

// Each write happens right after a checkpoint, so it stays unpublished for a second. "dcann resolve" and "dcann prove" may wait
// for a write to be published only if that write changed the requested record.
func TestResolveDoesNotWaitForUnrelatedWrites(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "owner", "grant")
		id := p.mustRun("passport", "create", "--rotation", p.file("owner"))
		trust := p.writeFile("trust.txt", p.mustRun("trust")+"\n")
		p.mustRun("prove", id)

		for _, args := range [][]string{{"resolve", "--trust", trust, id}, {"prove", id}} {
			p.mustRun("key", "new", "--out", p.file(args[0]))
			p.mustRun("passport", "create", "--rotation", p.file(args[0]))
			began := time.Now()
			p.mustRun(args...)
			if took := time.Since(began); took > 100*time.Millisecond {
				t.Errorf("%s took %v of virtual time, want no wait for another passport's write", args[0], took)
			}
		}

		p.mustRun("passport", "update", "--key", p.file("owner"), "--grant-key", p.file("grant"), id)
		p.expectStdoutContains("grant-1", "resolve", "-o", "json", "--trust", trust, id)
	})
}
