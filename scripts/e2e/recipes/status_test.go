//go:build e2e

package recipes

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
	"github.com/dcann/dcann/scripts/e2e/released"
)

// statusScene queries the status of the same grants with the Go, Node.js and Python libraries.
type statusScene struct {
	*fixture
	t        *testing.T
	zone     *federation.Follower
	deadline time.Duration
}

// This test puts grants into each state, at real gates. It omits the states that need action by a registry operator. The shared
// test vectors cover those states.
func TestLibrariesAgreeOnGrantStatus(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := statusScene{fixture: newFixture(t), t: t, deadline: time.Minute}
	s.installWheel(t)
	s.followZone()

	address := testkit.FreeAddressOn(t, "127.0.0.1")
	own := s.registerProvider(t, "http://"+strings.Replace(address, "127.0.0.1", "localhost", 1)+"/")
	gateFlags := []string{"--http", address, "--sign-key", "own-1.pem", "--admin", "unix:own.sock"}
	gate := s.startGate(t, gateFlags...)
	const erase = `dcann gate customer erase --data own --admin unix:own.sock --yes "$1"`
	const move = `strand move purchases --to "$vault2" --yes`

	ann := s.newHolderAt(t, own)
	s.expect("in force", ann.grant, "active -")
	shortLived := ann.grantFor(t, 10*time.Second)
	s.expectWithClockAhead(ann.grantFor(t, 6*time.Hour), 12*time.Hour)
	s.awaitRefusal(shortLived, grant.Expired)
	s.awaitProof(shortLived.Exp)
	s.expect("expired", shortLived, "ended expired")
	ann.run(t, "grant revoke "+string(ann.grant.Name))
	s.expect("revoked", ann.grant, "ended revoked")

	ben := s.newHolderAt(t, own)
	s.shell(t, erase, string(ben.grant.Iss))
	s.expect("erased", ben.grant, "ended revoked")
	s.expectOfRelease(ben.grant, "revoked")

	cleo := s.newHolderAt(t, own)
	s.shell(t, `printf hello | dcann --wallet "$1" vault put purchases/a.txt -`, cleo.wallet)
	s.expectOfRelease(cleo.grant, "hello")
	cleo.run(t, move)
	s.expectSuccessor("moved", cleo.grant)
	s.shell(t, erase, string(cleo.grant.Iss))
	s.expectSuccessor("moved, and erased at the old provider", cleo.grant)
	s.expectOfRelease(cleo.grant, "hello")

	dan := s.newHolderAt(t, own)
	s.shell(t, `dcann gate backup --data own --admin unix:own.sock --revocations own.journal --to own.backup`)
	eve := s.newHolderAt(t, own)
	eve.run(t, `grant revoke "Corner Shop"`)
	gate.SignalAndWait(syscall.SIGTERM)
	s.expect("a dead vault", dan.grant, "paused unreachable")
	s.expect("a dead vault, 6 days after the expiry", dan.backdated(t, 6*24*time.Hour), "paused unreachable")
	s.expect("a dead vault, 8 days after the expiry", dan.backdated(t, 8*24*time.Hour), "ended expired")

	s.shell(t, `rm -r own; dcann gate restore --data own --revocations own.journal own.backup`)
	gate = s.startGate(t, gateFlags...)

	// A restored gate serves at once, but has no copy of the root zone yet.
	testkit.Eventually(t, "the gate has the root zone", func() bool { return strings.Contains(gate.CapturedOutput(), "following the root zone") })
	s.expect("the vault is back", dan.grant, "active -")
	s.expect("revoked, and lost in a restore", eve.grant, "ended revoked")

	dan.run(t, `passport deactivate --yes `+string(dan.grant.Iss))
	s.shell(t, `dcann prove "$1"; curl -sf "$RESOLVER/v1/records/$1?consistency=linearizable"`, string(dan.grant.Iss))
	s.expect("a deactivation that can be undone", dan.grant, "paused passport-inactive")

	s.expect("the demo's expired grant", rogue.Must(grant.Parse(s.variables["expired_grant"])), "ended expired")
	s.expectAtSilentVault()
}

// expectAtSilentVault suspends the demo's vault, as a company's own test might, and checks that the grant is reported as paused.
func (s statusScene) expectAtSilentVault() {
	s.shell(s.t, `kill -STOP "$vault_pid"`)
	defer s.shell(s.t, `kill -CONT "$vault_pid"`)

	s.deadline = 5 * time.Second
	s.expect("a silent vault", rogue.Must(grant.Parse(s.variables["grant"])), "paused")
}

func (s *statusScene) followZone() {
	root, err := os.ReadFile(s.variables["DCANN_ZONE_ROOT"])
	check(s.t, err)
	config := federation.Config{Root: root, Sources: []string{s.variables["DCANN_ZONE"]}, Dir: federation.Dir(s.t.TempDir())}
	s.zone, err = federation.NewFollower(config)
	check(s.t, err)
	s.t.Cleanup(func() { s.zone.Close() })
	check(s.t, s.zone.Load())
	check(s.t, s.zone.Refresh(s.t.Context()))
}

// askGo calls Status on a new Company whose resolver's clock is ahead by the given duration.
func (s statusScene) askGo(g *grant.Grant, shift time.Duration) (company.Status, error) {
	r := resolver.New(s.zone, resolver.Options{Now: func() time.Time { return time.Now().Add(shift) }})
	defer r.Close()
	key := rogue.Must(wallet.ReadKey(s.variables["shop_key"]))
	c := company.New(grant.Signer{ID: registry.ID(s.variables["shop"]), KeyID: "sign-1", Key: key}, r, company.Options{})
	defer c.Close()

	ctx, cancel := context.WithTimeout(s.t.Context(), s.deadline)
	defer cancel()
	return c.Status(ctx, g)
}

// ask returns each language's result for g: the state, the reason and the grant ID.
func (s statusScene) ask(g *grant.Grant) map[string]string {
	s.t.Helper()
	status, err := s.askGo(g, 0)
	check(s.t, err)

	got := map[string]string{"Go": fmt.Sprintf("%s %s %s", status.State, cmp.Or(status.Reason, "-"), status.Grant.Name)}
	for _, l := range languages {
		got[l.name] = s.shell(s.t, `DEADLINE=$1 `+l.status+` "$2"`, seconds(s.deadline), g.Text())
	}
	return got
}

// awaitProof waits until the resolver has a proof of the shop's record that is dated at or after the given Unix time.
func (s statusScene) awaitProof(at int64) {
	s.t.Helper()
	testkit.Eventually(s.t, "the registry has proved the time", func() bool {
		var record resolver.Result
		text := s.shell(s.t, `curl -sf "$RESOLVER/v1/records/$shop?consistency=linearizable"`)
		check(s.t, json.Unmarshal([]byte(text), &record))
		return record.Proof.AsOf.Millis().Time().Unix() >= at
	})
}

func seconds(d time.Duration) string { return strconv.Itoa(int(d.Seconds())) }

func (s statusScene) expect(step string, g *grant.Grant, want string) {
	s.t.Helper()
	for language, got := range s.ask(g) {
		if !strings.HasPrefix(got, want+" ") || !strings.HasSuffix(got, string(g.Name)) {
			s.t.Errorf("%s, %s: got %s, want %s for the stored grant", step, language, got, want)
		}
	}
}

func (s statusScene) expectSuccessor(step string, g *grant.Grant) {
	s.t.Helper()
	answers := s.ask(g)
	for language, got := range answers {
		if !strings.HasPrefix(got, "active - ") || strings.HasSuffix(got, string(g.Name)) || got != answers["Go"] {
			s.t.Errorf("%s, %s: got %s, want active, with the same successor in all languages", step, language, got)
		}
	}
}

// expectWithClockAhead checks that a grant is not reported as ended just because the company's clock is past its expiry.
func (s statusScene) expectWithClockAhead(g *grant.Grant, shift time.Duration) {
	s.t.Helper()
	for _, l := range languages {
		got := s.shell(s.t, `DEADLINE=60 CLOCK_SHIFT=$1 `+l.status+` "$2"`, seconds(shift), g.Text())
		if !strings.HasPrefix(got, "active ") {
			s.t.Errorf("%s, with a clock that is %s ahead: got %s, want active", l.name, shift, got)
		}
	}

	// The Go resolver is embedded, so it shares the company's clock, and rejects every proof as too old.
	if status, err := s.askGo(g, shift); grant.ReasonOf(err) != grant.CountryUnreachable {
		s.t.Errorf("Go, with a clock that is %s ahead: got %q and the error %v, want country-unreachable", shift, status.State, err)
	}
}

// awaitRefusal waits until the gate rejects the grant with the given reason.
func (s statusScene) awaitRefusal(g *grant.Grant, reason grant.Reason) {
	s.t.Helper()
	file := filepath.Join(s.t.TempDir(), "stored.grant")
	check(s.t, os.WriteFile(file, []byte(g.Text()), 0o600))
	testkit.Eventually(s.t, "the gate says "+string(reason), func() bool {
		got := proc.Run(s.t, s.shellCommand(`dcann fetch ls --key "$shop_key" "$1"`, file))
		return strings.Contains(got.Stderr, string(reason))
	})
}

// expectOfRelease reads a.txt with the previous release's libraries. The parameter "want" is the file's content, or the error's
// reason.
func (s statusScene) expectOfRelease(g *grant.Grant, want string) {
	s.t.Helper()
	previous := s.releasedLibraries(s.t, released.Latest())
	for _, command := range []string{
		`cp read.mjs "$1"; node "$1/read.mjs" "$2"`,
		`PYTHONPATH=$1/registry/client/python /usr/bin/python3 -B read.py "$2"`,
	} {
		if got := s.shell(s.t, command, previous, g.Text()); got != want {
			s.t.Errorf("the previous release, %s: got %q, want %q", command, got, want)
		}
	}
}
