package orgcmd

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// keyHistory plays what dcann org update does to keys, without a registry and its quotas.
type keyHistory struct {
	t          *testing.T
	operations []registry.Accepted
}

func (h *keyHistory) newKey() string { return string(testkit.Key().Public().Multikey()) }

func (h *keyHistory) update(o orgKeyFlags, add ...string) error {
	r, now := new(registry.Record), time.Unix(1795000000+60*int64(len(h.operations)), 0)
	if n := len(h.operations); n > 0 {
		r = h.operations[n-1].Operation.Record.Clone()
	}
	s := &cli.Session{Stderr: io.Discard}
	err := signKeys{s, r, registry.KeyringOf(h.operations), now.Unix()}.change(o, add)
	if len(r.Keys) > registry.MaxKeys {
		h.t.Fatalf("%d keys are listed", len(r.Keys))
	}
	if err == nil {
		op := &registry.Operation{Content: registry.Content{Iat: now.Unix(), Record: r}}
		h.operations = append(h.operations, registry.Accepted{Operation: op, Time: registry.MillisOf(now)})
	}
	return err
}

func TestAHundredReplacements(t *testing.T) {
	t.Parallel()
	h := &keyHistory{t: t}
	first := h.newKey()
	err := h.update(orgKeyFlags{}, first)
	for i := 0; i < 100 && err == nil; i++ {
		err = h.update(orgKeyFlags{replace: []string{h.newKey()}})
	}
	ring := registry.KeyringOf(h.operations)
	if err != nil || len(ring) != 101 {
		t.Fatalf("%d keys: %v", len(ring), err)
	}
	for i, k := range ring {
		if k.Stolen || k.InUse() != (i == 100) || k.ID != fmt.Sprintf("sign-%d", i+1) {
			t.Errorf("key %d: %+v", i, k)
		}
	}
	for says, flags := range map[string]orgKeyFlags{
		"which has ended":    {replace: []string{first}},
		"keys in use":        {replace: []string{"sign-99=" + h.newKey()}},
		"nothing to replace": {replace: []string{string(ring[100].Key)}},
		"first --remove":     {stolen: []string{"sign-100"}},
		"time in the past":   {stolen: []string{"sign-101=2100-01-01T00:00:00Z"}},
		"expected ID=TIME":   {stolen: []string{"sign-101=yesterday"}},
		"the key had ended":  {stolen: []string{"sign-1=" + ring[50].From.Time().Format(time.RFC3339)}},
		`no key "sign-1000"`: {stolen: []string{"sign-1000"}},
	} {
		if err := h.update(flags); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%+v: %v: expected %q", flags, err, says)
		}
	}
	since := ring[1].From.Add(time.Second)
	err = h.update(orgKeyFlags{stolen: []string{"sign-1", "sign-2=" + since.Time().Format(time.RFC3339)}})
	if ring = registry.KeyringOf(h.operations); err != nil || !ring[0].Stolen || ring[0].Until != 0 || !ring[1].Stolen ||
		ring[1].Until != since || ring[2].Stolen {
		t.Errorf("%+v: %v", ring[:3], err)
	}
}
