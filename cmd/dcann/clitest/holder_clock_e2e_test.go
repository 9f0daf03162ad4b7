//go:build e2e

package clitest

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/vault"
)

// revokingCommands lists the commands that may contact a gate even with a stale proof, because they revoke grants.
var revokingCommands = []string{"grant revoke", "grant deny", "strand remove", "compare withdraw"}

// Every holder command runs once for each offset in wrongClocks. The action tables say how to set up each command, and how to
// check its effect. tryWithClock defines the expected outcome.
func TestEveryHolderCommandHandlesWrongClock(t *testing.T) {
	for _, command := range holderCommands() {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			if prepare := federatedActions[command]; prepare != nil {
				countries := newTwoCountries(t)
				f := &proxyFixture{deployment: countries.deployment}
				for _, clock := range wrongClocks {
					f.tryWithClock(command, prepare(countries), clock.offset, clock.words)
				}
			}

			inBubble(t, func(t *testing.T) {
				f := newProxyFixture(t, nil)
				variants := actionsOf(command)
				for _, name := range slices.Sorted(maps.Keys(variants)) {
					for _, clock := range wrongClocks {
						f.tryWithClock(command, variants[name](f), clock.offset, clock.words)
					}
				}
			})
		})
	}
}

// tryWithClock runs an action while the holder's clock is off by the given offset. Up to proof.MaxAge, the command must work.
// Beyond that, it may fail with an error that contains the text in "words". Even then, a command in revokingCommands must
// send its revocations. "grant revoke" must work at any offset.
func (f *proxyFixture) tryWithClock(command string, a action, offset time.Duration, words string) {
	trial := actionTrial{action: a}

	// A read-only command must print the same output as with a correct clock.
	if a.tookEffect == nil {
		trial.baseline.stdout = a.user.mustRun(a.args...)
	}

	a.user.clockOffset = offset
	got := f.try(a, faultproxy.Rule{})
	a.user.clockOffset = 0

	if command == "sign" { // "dcann sign" works offline, so it cannot measure the offset
		words = "this machine's clock says"
	}
	worked := got.code == program.ExitOK && trial.done(got)

	// Beyond this offset, a fresh proof seems too old or too new.
	stale := offset.Abs() > proof.MaxAge
	revoking := slices.Contains(revokingCommands, command)
	isRevocation := func(request string) bool { return strings.HasPrefix(request, "DELETE /"+vault.PathGrants) }
	isOtherWrite := func(request string) bool { return isWrite(request) && !isRevocation(request) }

	// "grant approve" fetches the gate's public metadata and the proofs concurrently, so it may contact the gate before it
	// rejects the proofs.
	if command == "grant approve" {
		got.requests = slices.DeleteFunc(got.requests, func(request string) bool { return request == "GET "+vault.WellKnown })
	}

	var wrong string
	switch {
	case !worked && (!stale || command == "grant revoke"):
		wrong = "does not work"
	case !worked && !strings.Contains(got.stderr, words):
		wrong = "does not name the wrong clock"
	case strings.Contains(got.stderr, "new trust file"):
		wrong = "advises another trust file"
	case !worked && revoking && !slices.ContainsFunc(got.requests, isRevocation):
		wrong = "revokes nothing"
	case stale && (!revoking && len(got.requests) > 0 || slices.ContainsFunc(got.requests, isOtherWrite)):
		wrong = "uses a stale proof"
	default:
		return
	}
	f.t.Errorf("with a clock that is %v off, dcann %.60s %s: exit code %d\n%q\n%s\n%s", offset, a.args, wrong, got.code,
		got.requests, got.stdout, got.stderr)
}
