package restore

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// honestChronicle returns a random history without forgeries. Some of its writes fall between a seal and that seal's checkpoint.
func honestChronicle(t *testing.T, random *rand.Rand, clusterVersion uint32) *chronicle {
	c := newChronicle(t, clusterVersion)
	write := func() {
		switch n := random.IntN(6); {
		case n == 0:
			c.add(c.zone())
		case n < 3 || len(c.passports) == 0:
			c.add(c.operation(nil))
		default:
			c.add(c.operation(c.passports[random.IntN(len(c.passports))]))
		}
	}

	for range 3 {
		write()
		write()
		c.add(seal())
		write()
		c.add(c.checkpoint(c.logKey))
	}
	write()
	return c
}

// forge returns a copy of a history in which one entry is dropped, changed or added. The state hashes are recomputed. A
// checkpoint that stops matching the log is dropped, or replaced by one signed with the forger's key.
func forge(honest *chronicle, random *rand.Rand) (forged *chronicle, how string) {
	t := honest.t
	forged = &chronicle{history: &history{hashes: map[uint64]string{}, key: honest.key, timeline: honest.timeline},
		t: t, country: honest.country, store: honest.openState(t), term: 1, zones: 100}
	target := 4 + random.IntN(len(honest.entries)-4)
	how = []string{"drop", "spoil", "backdate", "postdate", "add a bad create", "add a create", "add a zone"}[random.IntN(7)]
	resigns := random.IntN(3) == 0

	for i, entry := range honest.entries {
		batch, err := state.DecodeBatch(entry.Data)
		check(t, err)
		forged.now = batch.Time - 1000*registry.Millis(1+random.IntN(3)) // an added entry may get an earlier time than its predecessor

		switch {
		case i != target:
		case how == "drop":
			continue
		case how == "spoil" && batch.Commands[0].Type == state.OperationCommand:
			batch.Commands[0] = withBadSignature(batch.Commands[0])
		case how == "backdate":
			batch.Time -= 3000
		case how == "postdate":
			batch.Time += 100 * 3600_000
		case how == "add a bad create":
			forged.add(withBadSignature(forged.operation(nil)))
		case how == "add a create":
			forged.add(forged.operation(nil))
		case how == "add a zone":
			forged.add(forged.zone())
		}

		if c := batch.Commands[0]; c.Type == state.CheckpointCommand {
			_, signed, _ := strings.Cut(string(c.Bytes), "\n")
			p, err := proof.ParseCheckpoint(signed)
			check(t, err)
			if size, root := forged.store.Log().SizeAndRoot(); size != p.Size || root != p.Root {
				if !resigns {
					continue
				}
				batch.Commands[0] = forged.checkpoint(testkit.Key())
			}
		}
		check(t, forged.addBatch(batch))
	}
	return forged, fmt.Sprintf("%s at entry %d, with own checkpoints: %t", how, target+1, resigns)
}

func logEntriesOf(t *testing.T, store *state.Store, upTo registry.Millis) (leaves []string) {
	entries, err := store.LogEntries(0, 1000)
	check(t, err)
	for _, e := range entries {
		if e.Time <= upTo {
			leaves = append(leaves, fmt.Sprint(e.Type, e.Time, e.Seq, e.Subject, e.Commitment))
		}
	}
	return leaves
}

// A forger tampers with one entry, and the operator follows any advice in the errors. The restore must either fail, or match the
// honest history up to the recovery point, with valid signatures in all records. Only --unverified may yield an unproved recovery
// point.
func TestRestoreNeverReportsForgedHistoryAsVerified(t *testing.T) {
	outcomes := map[string]int{}
	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 0))
		honest := honestChronicle(t, random, 7+uint32(seed%2))

		for range 8 {
			forged, how := forge(honest, random)
			for _, prefersUnverified := range []bool{false, true} {
				f := forged.restoreWith(honest.logKey, 5+random.Uint64N(6), 11+random.Uint64N(6))
				done, err := f.Run(t.Context())
				advised := 0
				for ; err != nil && advised < 5; advised++ {
					if prefersUnverified && !f.Trust.Unverified && strings.Contains(err.Error(), "--unverified") {
						f.Trust.Unverified = true
					} else if !f.followUntil(t, err) {
						break
					}
					done, err = f.Run(t.Context())
				}

				name := fmt.Sprintf("seed %d, %s, until %v, unverified: %t", seed, how, f.Until, f.Trust.Unverified)
				if err != nil {
					t.Fatalf("%s: no advice leads through: %v", name, err)
				}
				expectHonest(t, name, honest, forged, f, done)
				outcomes[fmt.Sprintf("advised: %t, proved: %t", advised > 0, done.Proved)]++
				if advised == 0 {
					break
				}
			}
		}
	}

	if len(outcomes) != 3 {
		t.Errorf("the outcomes are %v, want restores without advice, with advice, and without a proof", outcomes)
	}
}

func expectHonest(t *testing.T, name string, honest, forged *chronicle, f *restoreFixture, done Result) {
	t.Helper()
	point := registry.Millis(done.RecoveryPoint)
	if !done.Proved && !f.Trust.Unverified {
		t.Fatalf("%s: the recovery point is not proved", name)
	}
	if done.Proved && !slices.Equal(logEntriesOf(t, f.store.Store, point), logEntriesOf(t, honest.store, point)) {
		t.Fatalf("%s: the journal up to %s is not the honest one", name, done.RecoveryPoint)
	}

	for _, p := range slices.Concat(honest.passports, forged.passports) {
		operations, _, err := f.store.RecordHistory(p.last.ID, nil, 100)
		if errors.Is(err, registry.NotFound) {
			continue
		}
		check(t, err)
		for _, op := range operations {
			message := op.Operation.Message()
			key, err := jws.ParseMultikey(message.Header().Kid)
			if err := errors.Join(err, message.Verify(key)); err != nil {
				t.Fatalf("%s: %s does not verify: %v", name, p.last.ID, err)
			}
		}
	}
}
