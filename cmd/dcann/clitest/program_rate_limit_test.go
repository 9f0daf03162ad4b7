package clitest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The list has two rows, and the registry rate-limits only the first lookup. With --retry 0s, "dcann resolve" exits as
// unavailable. With time to retry, it succeeds. In both cases it prints the results in the order of the list.
func TestBulkLookupIsRetriedAfterRateLimit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		first := registry.NewID("xz", registry.OpIDOf([32]byte{1}))
		second := registry.NewID("xz", registry.OpIDOf([32]byte{2}))
		for _, command := range [][]string{{"resolve"}, {"watch", "--unverified", "--until-now"}} {
			for retry, want := range map[string]int{"0s": program.ExitUnavailable, "1m": program.ExitOK} {
				p := newPerson(t, listServer(t, func(n int, id string) wire.ResolveLine {
					if n == 1 {
						return refusedLine(registry.Quota, id)
					}
					return foundLine(n, id)
				}))
				list := p.writeFile("list.txt", string(first+"\n"+second+"\n"))

				code, stdout, stderr := p.run(t.Context(), append(command, list, "--retry", retry)...)
				if code != want {
					t.Errorf("%s with --retry %s: exit code %d, expected %d: %s", command[0], retry, code, want, stderr)
				}
				if command[0] == "resolve" && !strings.HasPrefix(stdout, string(first)) {
					t.Errorf("with --retry %s, the answers are out of order: %s", retry, stdout)
				}
			}
		}
	})
}

// A rate-limited lookup exits with ExitUnavailable, and a rate-limited write with ExitRefused.
func TestRateLimitExitCodeDiffersForReadsAndWrites(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		server := newServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			body, _ := wire.Encode(wire.ProblemOf(registry.Errorf(registry.Quota, "too many requests")))
			w.Header().Set("Content-Type", wire.TypeProblem)
			w.WriteHeader(http.StatusTooManyRequests)
			_, _ = w.Write(body)
		}))
		defer server.Close()
		p := newPerson(t, server.URL, "owner")
		id := string(registry.NewID("xz", registry.OpIDOf([32]byte{1})))

		for _, args := range [][]string{
			{"resolve", id}, {"resolve", "--document", id}, {"resolve", id, id}, {"prove", id}, {"watch", "--until-now"},
			{"org", "show", id}, {"org", "history", id}, {"org", "list"}, {"passport", "show", id}, {"trust"},
			{"org", "signed-by", p.file("owner")}, {"org", "recheck"},
		} {
			p.expectExit(program.ExitUnavailable, "too many requests", args...)
		}
		p.expectExit(program.ExitRefused, "too many requests", "passport", "create", "--rotation", p.file("owner"))
	})
}
