package api

import (
	"bytes"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// sealDependentFields matches the parts of a response that change with each seal of the log.
var sealDependentFields = regexp.MustCompile(`"size":\d+,"asOf":"[^"]*"|at size \d+|as of [0-9TZ:.-]+|,"finalAt":"[^"]*"`)

// A bundle is a record with its proofs. In a batch response, the first line holds the data that all bundles share. Each further
// line holds the rest of one bundle.
func TestBatchReturnsSameBundlesAsSingleRequests(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)

		// The batch asks for records in many states, and for one of them twice.
		alice, vault, _ := b.home.passportWithProvider("https://a.example/")
		moved, _, d := b.home.passportWithProvider("https://b.example/")
		deactivated, _, _ := b.home.passportWithProvider("https://c.example/")
		longHistory, _ := b.home.passport()
		for range lookup.EntriesPerRenderStep {
			longHistory.update(func(*registry.Record) {})
		}

		deactivated.deactivate()
		b.move(t, moved, d)
		unknown := registry.NewID(country, registry.OpIDOf([32]byte{1}))
		foreign := registry.NewID("xb", registry.OpIDOf([32]byte{1}))
		ids := []registry.ID{unknown, alice.id, moved.id, vault.id, deactivated.id, longHistory.id, foreign, alice.id}
		b.askResolver(t, wire.PathLive) // waits until both logs are published

		postBatch := func(query string, ids any) answer {
			return b.home.post(wire.PathBundles+query, wire.TypeJSON, rogue.Must(wire.Encode(ids)))
		}
		lines := slices.Collect(bytes.Lines(postBatch("", ids).want(t, http.StatusOK).body))
		head := rogue.Must(proof.ParseBundle(lines[0]))
		if len(lines) != len(ids)+1 {
			t.Fatalf("got %d lines for %d identifiers, want one more than identifiers", len(lines), len(ids))
		}

		// Each line equals the bundle that a single request returns. Two cases get an error line instead: a record with more than
		// EntriesPerRenderStep entries, and an identifier of another country.
		for i, id := range ids {
			got, err := head.WithPart(lines[i+1])
			wantErr := id == longHistory.id || id == foreign
			if (err != nil) != wantErr {
				t.Errorf("line %d: got %v, want an error: %t", i+1, err, wantErr)
			}
			if err != nil {
				continue
			}

			want := rogue.Must(proof.ParseBundle(b.home.get(wire.BundlePath(id, proof.Query{}, false)).body))
			want.Log, want.Seal.Time = got.Log, got.Seal.Time
			if !bytes.Equal(got.JSON(), want.JSON()) { // Log and Seal.Time may differ: an idle log adds seals
				t.Errorf("line %d: %s\nexpected %s", i+1, got.JSON(), want.JSON())
			}
		}

		// policy_from leaves out the policies that the client has already. This registry has only one.
		a := postBatch("?policy_from=1", ids[:1]).want(t, http.StatusOK)
		if bytes.Contains(a.body, []byte(`"entries"`)) {
			t.Errorf("with policy_from=1: got %s, want no policy entries", a.body)
		}
		postBatch("?policy_from=2", ids).problem(t, registry.Conflict)

		// Malformed and oversized batches are refused.
		postBatch("", []string{"nonsense"}).problem(t, registry.Invalid)
		postBatch("", slices.Repeat(ids[:1], wire.MaxBundles+1)).problem(t, registry.TooLarge)
		postBatch("", strings.Repeat(" ", wire.MaxBundlesBytes)).problem(t, registry.TooLarge)

		// A resolver gives the same results for a batch as for single lookups.
		var singly []byte
		batched := b.askResolver(t, wire.PathResolve, ids...).body
		for _, id := range ids {
			singly = append(singly, b.askResolver(t, wire.PathResolve+"?consistency=linearizable", id).body...)
		}

		if !bytes.Equal(sealDependentFields.ReplaceAll(batched, nil), sealDependentFields.ReplaceAll(singly, nil)) {
			t.Errorf("a resolver's batch:\n%s\nexpected\n%s", batched, singly)
		}
	})
}
