package signkeys

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// keyHistory simulates the key changes of "dcann org update", without a registry and its quotas.
type keyHistory struct {
	t          *testing.T
	operations []registry.Accepted
}

func (h *keyHistory) newKey() jws.Multikey { return testkit.Key().Public().Multikey() }

// The method update applies a change one minute after the previous change. If the change succeeds, it is added to the history.
func (h *keyHistory) update(c KeyChange) error {
	r := new(registry.Record)
	now := time.Unix(1795000000+60*int64(len(h.operations)), 0)
	if n := len(h.operations); n > 0 {
		r = h.operations[n-1].Operation.Record.Clone()
	}

	_, err := c.Apply(r, h.operations, now.Unix())
	if len(r.Keys) > registry.MaxKeys {
		h.t.Fatalf("%d keys are listed: expected at most %d", len(r.Keys), registry.MaxKeys)
	}
	if err == nil {
		op := &registry.Operation{Content: registry.Content{Iat: now.Unix(), Record: r}}
		h.operations = append(h.operations, registry.Accepted{Operation: op, Time: registry.MillisOf(now)})
	}
	return err
}

// A record lists only a few keys, but the keyring built from its history must contain all of them, sign-1 to sign-101.
func TestHistoryRetainsAllSigningKeysAfter100Rotations(t *testing.T) {
	t.Parallel()
	h := &keyHistory{t: t}
	first := h.newKey()
	err := h.update(KeyChange{Add: []Key{{Key: first}}})
	for i := 0; i < 100 && err == nil; i++ {
		err = h.update(KeyChange{Replace: []Key{{Key: h.newKey()}}})
	}

	ring := registry.KeyringOf(h.operations)
	if err != nil || len(ring) != 101 {
		t.Fatalf("%d keys: %v: expected 101", len(ring), err)
	}

	for i, k := range ring {
		if k.Stolen || k.InUse() != (i == 100) || k.ID != fmt.Sprintf("sign-%d", i+1) {
			t.Errorf("key %d: %+v: expected sign-%d, not stolen, and in use only if it is the last", i, k, i+1)
		}
	}

	// Invalid changes, keyed by a substring of the expected error.
	for wantError, flags := range map[string]KeyChange{
		"no longer in use":   {Replace: []Key{{Key: first}}},
		"keys in use":        {Replace: []Key{{"sign-99", h.newKey()}}},
		"nothing to replace": {Replace: []Key{{Key: ring[100].Key}}},
		"first --remove":     {Stolen: []StolenKey{{ID: "sign-100"}}},
		"time in the past":   {Stolen: []StolenKey{{"sign-101", 4102444800}}}, // in the year 2100
		"already out of use": {Stolen: []StolenKey{{"sign-1", ring[50].From.Unix()}}},
		`no key "sign-1000"`: {Stolen: []StolenKey{{ID: "sign-1000"}}},
		"both name":          {Remove: []string{"sign-101"}, Retire: []string{"sign-101"}},
	} {
		if err := h.update(flags); err == nil || !strings.Contains(err.Error(), wantError) {
			t.Errorf("%+v: %v: expected %q", flags, err, wantError)
		}
	}

	// A long-retired key can still be declared stolen, either for all its signatures or from a given time.
	since := ring[1].From.Add(time.Second)
	err = h.update(KeyChange{Stolen: []StolenKey{{ID: "sign-1"}, {"sign-2", since.Unix()}}})
	if err != nil {
		t.Fatal(err)
	}

	ring = registry.KeyringOf(h.operations)
	if !ring[0].Stolen || ring[0].Until != 0 {
		t.Errorf("sign-1 is %+v: expected it to be stolen from the start", ring[0])
	}
	if !ring[1].Stolen || ring[1].Until != since {
		t.Errorf("sign-2 is %+v: expected it to be stolen since %v", ring[1], since)
	}
	if ring[2].Stolen {
		t.Errorf("sign-3 is %+v: expected it not to be stolen", ring[2])
	}
}
