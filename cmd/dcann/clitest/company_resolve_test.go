package clitest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// resolveList runs "dcann resolve" with list on stdin.
func resolveList(t *testing.T, url, list string, flags ...string) (code int, stdout, stderr string) {
	var out, log bytes.Buffer
	args := append([]string{"resolve", "-"}, flags...)
	code = run(t.Context(), args, strings.NewReader(list), &out, &log, []string{"DCANN_REGISTRY=" + url})
	return code, out.String(), log.String()
}

// TestResolveAcceptsDIDWithKeyFragment checks that a grant's JWT key ID ("kid"), of the form DID#KEY, resolves like the bare DID.
func TestResolveAcceptsDIDWithKeyFragment(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "alice.pem")
		id := p.mustRun("passport", "create", "--rotation", p.file("alice.pem"))
		p.mustRun("prove", id) // waits until the passport is published
		trust := p.writeFile("trust.txt", p.mustRun("trust")+"\n")

		for _, rest := range [][]string{nil, {id}, {"--trust", trust}, {"--trust", trust, "--document"}} {
			want := p.mustRun(append([]string{"resolve", id}, rest...)...)
			if got := p.mustRun(append([]string{"resolve", id + "#grant-1"}, rest...)...); got != want {
				t.Errorf("with %q: got\n%s\nwant\n%s", rest, got, want)
			}
		}

		// A list's file name may contain # too, and must not be mistaken for a key ID.
		list := p.writeFile("customers#2.txt", id+"\n")
		if got := p.mustRun("resolve", list); !strings.Contains(got, id) {
			t.Errorf("got %q, want the record of %s", got, id)
		}
	})
}

// Every line of a long list must get its own numbered result, even if other lines are invalid.
func TestBulkResolveContinuesAfterInvalidLines(t *testing.T) {
	t.Parallel()
	const lines = wire.MaxResolve + 2500

	// The invalid lines, by line number. Two of them straddle the boundary between batches of wire.MaxResolve identifiers.
	bad := map[int]string{
		1: "x", 2: "caf\xe9 in Latin-1", 3: strings.Repeat("€", 2000), 4000: "did:dcann:xz:short",
		wire.MaxResolve: strings.Repeat("y", 100_000), wire.MaxResolve + 1: "\x1b[2J", lines: "z",
	}
	var list strings.Builder
	for n := 1; n <= lines; n++ {
		text, isBad := bad[n]
		if !isBad {
			text = string(registry.NewID("xz", registry.OpIDOf([32]byte{byte(n), byte(n >> 8)})))
		}
		fmt.Fprintf(&list, "%s\r\n", text)
	}

	code, stdout, stderr := resolveList(t, listServer(t, foundLine), list.String(), "-o", "json")
	want := fmt.Sprintf("%d of %d identifiers were not resolved: %d invalid", len(bad), lines, len(bad))
	if code != program.ExitRefused || !strings.Contains(stderr, want) {
		t.Errorf("exit code %d, %s: expected 1, with %q", code, stderr, want)
	}

	answers := json.NewDecoder(strings.NewReader(stdout))
	for n := 1; n <= lines; n++ {
		var got struct{ Line, Status int }
		if err := answers.Decode(&got); err != nil {
			t.Fatalf("line %d: %v", n, err)
		}
		want := http.StatusOK
		if bad[n] != "" {
			want = http.StatusBadRequest
		}
		if got.Line != n || got.Status != want {
			t.Fatalf("answer %d is of line %d with status %d: expected status %d", n, got.Line, got.Status, want)
		}
	}

	code, stdout, _ = resolveList(t, listServer(t, foundLine), "\nx\x1b\n\n")
	if code != program.ExitRefused || !strings.HasPrefix(stdout, `x\x1b  invalid: `) || !strings.HasSuffix(stdout, "(line 2)\n") {
		t.Errorf("text output: exit code %d, %q: expected a refusal of line 2, with its control character escaped", code, stdout)
	}
}

func TestBulkResolveSummarisesFailures(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		kinds []registry.Kind
		code  int
		want  string
	}{
		"not there":              {[]registry.Kind{registry.NotFound}, program.ExitRefused, "not-found: %s: 3 not-found"},
		"the registry is broken": {[]registry.Kind{registry.Internal}, program.ExitRefused, "internal: %s: 3 internal"},
		"of several": {[]registry.Kind{registry.Misdirected, registry.Unavailable}, program.ExitUnavailable,
			"unavailable: %s: 2 unavailable, 1 misdirected"},
		"one is rate-limited": {[]registry.Kind{registry.Quota, registry.NotFound}, program.ExitUnavailable,
			"quota: %s: 2 not-found, 1 quota"},
	} {
		// Lookups 1 and 3 fail with the last error kind in tt.kinds, and lookup 2 fails with the first.
		url := listServer(t, func(n int, id string) wire.ResolveLine { return refusedLine(tt.kinds[n%len(tt.kinds)], id) })
		want := fmt.Sprintf(tt.want, "3 of 3 identifiers were not resolved")
		code, _, stderr := resolveList(t, url, strings.Repeat(string(registry.NewID("xz", registry.OpIDOf([32]byte{})))+"\n", 3))
		if code != tt.code || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d, %s: expected %d, with %q", name, code, stderr, tt.code, want)
		}
	}
}
