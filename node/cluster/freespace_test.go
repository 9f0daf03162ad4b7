package cluster

import (
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// defaults is a Config with all default values.
var defaults = Config{}.withDefaults()

// When free disk space is below MinFree, a node rejects writes but still serves reads.
func TestWritesAreRejectedBelowMinFreeDiskSpace(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		n.restart(t, func(c *Config) { c.MinFree = math.MaxUint64 })
		_, op := newPassport()
		_, err := n.Submit(t.Context(), op)
		if e, ok := errors.AsType[*registry.Error](err); !ok || e.Kind != registry.Unavailable || e.RetryAfter == 0 || n.CheckDiskSpace() == nil {
			t.Errorf("got %v, want unavailable, with a time to come again", err)
		}
		if err := n.CheckReady(); err != nil {
			t.Errorf("Ready below the reserve: got %v, want nil", err)
		}
	})
}

// sizedDisk is a fake disk with adjustable free space.
type sizedDisk struct{ free atomic.Uint64 }

func newSizedDisk(free uint64) *sizedDisk {
	d := new(sizedDisk)
	d.free.Store(free)
	return d
}

func (d *sizedDisk) Free(string) (uint64, error) { return d.free.Load(), nil }
func (d *sizedDisk) Probe(string) error          { return nil }

// stolenPassport creates a passport and changes it with its weaker rotation key, as a thief would. It returns the passport and a
// recovery operation that undoes the change.
func (f *fleet) stolenPassport() (*passport, *registry.Operation) {
	owner := &passport{key: testkit.Key()}
	thief := &passport{key: testkit.Key()}
	record := owner.record("first")
	record.Rotation = []jws.Multikey{owner.key.Public().Multikey(), thief.key.Public().Multikey()}
	created := owner.sign(registry.Content{Act: registry.Create, Country: "zz", Record: record})
	f.write("n1", created)

	owner.id = created.ID
	thief.id = created.ID
	thief.setHead(created)
	theft := thief.next(registry.Update)
	f.write("n1", theft)

	return owner, owner.sign(registry.Content{
		Act: registry.Recover, ID: owner.id, Prev: theft.Name, Seq: theft.Seq + 1, Undo: theft.Name, Record: owner.record("first"),
	})
}

// As free space falls further below the reserve (MinFree), the leader first rejects create operations, then status statements,
// and finally stops sealing.
func TestCreationsAreRejectedFirstWhenDiskFills(t *testing.T) {
	t.Parallel()
	for _, voters := range []int{1, 3} {
		runInBubble(t, fmt.Sprint(voters, " voters"), func(t *testing.T) {
			disk := newSizedDisk(2 * defaults.MinFree)

			// The arguments select seed 1 and no witnesses.
			f := startFaultyFleet(t, voters, 1, false, func(_ string, c *Config) { c.Disk = disk })
			// setFree sets the free space to a percentage of the reserve.
			setFree := func(percent uint64) {
				free := defaults.MinFree * percent / 100
				disk.free.Store(free)
				testkit.Eventually(t, "the leader measures the disk", func() bool { return f.leader().Status().FreeDiskBytes == free })
			}

			expect := func(what string, object registry.Signed, want error) {
				t.Helper()
				if _, err := f.server("n1").node().Submit(timeoutContext(t), object); !errors.Is(err, want) {
					t.Errorf("%s with %d MiB free: got %v, want %v", what, disk.free.Load()>>20, err, want)
				}
			}

			company, founding := newProvider(t, testkit.Key())
			f.write("n1", founding)
			_, newcomer := newPassport()

			// Align the test with the disk measurements, which happen once a second.
			setFree(199)
			// Steal the passport half a second later, so that its one-second recovery window is still open after the next
			// measurement.
			time.Sleep(time.Second / 2)
			holder, recovery := f.stolenPassport()

			// Below the reserve, a create operation is refused, but a recovery and a status statement are still accepted.
			setFree(60)
			expect("a recovery", recovery, nil)
			expect("a create", newcomer, registry.Unavailable)
			expect("a status", activeStatus(t, company), nil)

			// At 30 percent, status statements are rejected too. Sealing continues, so records can still be proved.
			setFree(30)
			expect("a status", activeStatus(t, company), registry.Unavailable)
			f.mustSeal()
			position := f.leader().st.NextLogPosition()
			testkit.Eventually(t, "a proof with the next minute's seal", func() bool { return f.proves("n1", holder, position) })

			setFree(20)
			leader := f.leader()
			if err := leader.writes.CheckWritable(leader.leadership.Leading()); err == nil {
				t.Error("seals continue below a quarter of the reserve")
			}

			// Once space is freed, the create operation succeeds.
			setFree(200)
			f.write("n1", newcomer)
		})
	}
}
