package api

import (
	"strconv"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

func TestBundleResponsesIncludeConsistencyProof(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newSigningFixture(t)
		f.trust()
		old := f.store.Log().CurrentPublication()
		holder, _, _ := f.passportWithProvider("https://vault.example/")
		f.trust()
		now := f.store.Log().CurrentPublication()

		path := wire.BundlePath(holder.id, proof.Query{}, false)
		known := strconv.FormatInt(old.Size, 10)
		for name, a := range map[string]answer{
			"one bundle": f.get(path, wire.HeaderKnownSize, known),
			"a batch":    f.post(wire.PathBundles, wire.TypeJSON, []byte(`["`+holder.id+`"]`), wire.HeaderKnownSize, known),
		} {
			g, err := wire.ParseConsistencyProof(a.want(t, 200).Header.Get(wire.HeaderGrowth))
			if err != nil || g.From.Root != old.Root || g.Root != now.Root {
				t.Errorf("%s: got %+v, %v; want the proof from %s to %s", name, g, err, old.Root, now.Root)
			}
		}

		for _, useless := range []string{"0", "-1", "many", strconv.FormatInt(now.Size, 10), "9223372036854775807"} {
			if got := f.get(path, wire.HeaderKnownSize, useless).want(t, 200).Header.Get(wire.HeaderGrowth); got != "" {
				t.Errorf("known size %s: got the proof %q, want none", useless, got)
			}
		}
	})
}
