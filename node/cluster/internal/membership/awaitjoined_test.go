package membership

import (
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A blocker is a problem that prevents a joining node's promotion. AddNode waits a limited time for the blocker to clear. If the
// blocker remains, AddNode fails. The error's kind is Conflict if an operator must fix the settings or the signing key, and
// otherwise Unavailable.
func TestJoinFailsIfPromotionStaysBlocked(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		ability wire.Ability
		timeout time.Duration
		want    registry.Kind
	}{
		{abilitySettings, settingsTimeout, registry.Conflict},
		{wire.AbilitySign, faultTimeout, registry.Conflict},
		{wire.AbilityStore, faultTimeout, registry.Unavailable},
		{wire.AbilityClock, faultTimeout, registry.Unavailable},
		{wire.AbilityNetwork, faultTimeout, registry.Unavailable},
	} {
		blocker := wire.HealthFault{Ability: tt.ability, Reason: "a reason"}
		if err := checkBlocker("n4", blocker, tt.timeout-1); err != nil {
			t.Errorf("%s, just before %s: got %v, want nil", tt.ability, tt.timeout, err)
		}
		if err := checkBlocker("n4", blocker, tt.timeout); !errors.Is(err, tt.want) {
			t.Errorf("%s, after %s: got %v, want %v", tt.ability, tt.timeout, err, tt.want)
		}
	}
}
