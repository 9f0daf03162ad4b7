package holder

import (
	"errors"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// A company asks for 90 days of access to purchases since March. The holder may choose fewer days or a later month. Zero values
// keep the requested values.
func TestHolderCanNarrowRequestButNotWidenIt(t *testing.T) {
	dated := grant.Ask{Life: 90, Permission: grant.Permission{Shapes: []string{"purchase"}, Since: "2026-03"}}
	undated := grant.Ask{Life: 90}

	got, err := narrowed(dated, "Shop", 30, "2026-04")
	if err != nil || got.Life != 30 || got.Since != "2026-04" {
		t.Errorf("narrower: got %d days since %s, error %v; want 30 days since 2026-04", got.Life, got.Since, err)
	}

	for name, tc := range map[string]struct {
		ask   grant.Ask
		life  registry.Days
		since string
	}{
		"more days":                 {ask: dated, life: 91},
		"an earlier month":          {ask: dated, since: "2026-02"},
		"a month for undated files": {ask: undated, since: "2026-04"},
	} {
		if _, err := narrowed(tc.ask, "Shop", tc.life, tc.since); !errors.Is(err, registry.Invalid) {
			t.Errorf("%s: got %v, want %v", name, err, registry.Invalid)
		}
	}
}
