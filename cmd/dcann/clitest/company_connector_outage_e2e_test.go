//go:build e2e

package clitest

import (
	"strings"
	"testing"
	"time"
)

// This test needs the e2e build tag, because simulating an hour with three servers takes over ten seconds.
func TestConnectorToleratesRegistryOutageForOneHour(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newOutageFixture(t)
		f.down.Store(true)
		time.Sleep(55 * time.Minute)
		f.check(f.read())

		time.Sleep(11 * time.Minute) // past the one-hour limit, and past the expiry of the last token
		if err := f.read(); err == nil || !strings.Contains(err.Error(), "country-unreachable") {
			t.Errorf("a read after more than an hour: got %v, want country-unreachable", err)
		}

		f.down.Store(false)
		time.Sleep(time.Minute)
		f.check(f.read())
		f.signIn(f.customer, "openid")
	})
}
