package lookup

import (
	"math/rand/v2"
	"net/http"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
)

// The type unchanging is a stub RecordSource for which every cached response is current.
type unchanging struct{ RecordSource }

func (unchanging) Current(*view.ChangeStamp, *view.Proof) bool { return true }

// BenchmarkRender measures rendering a response and looking it up in the cache, without HTTP.
func BenchmarkRender(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 2))
	v := randomView(r)
	for v.Status != registry.Active || v.Kind != registry.Passport || len(v.Keys) != 2 || len(v.Strands) != 1 || v.FinalAt != 0 {
		v = randomView(r)
	}

	buffer := new(renderBuffer)
	b.Run("record", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			newRendered(http.StatusOK, ValueJSON, nil, AppendRecord(buffer[:0], v, 1), v, 1)
		}
	})

	b.Run("resolution", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			renderResolution(buffer[:0], asResolution, v, 1)
		}
	})

	b.Run("cached", func(b *testing.B) {
		b.ReportAllocs()
		s := &resolveHandlers{records: unchanging{}, cache: rogue.Must(newCache(DefaultCacheBytes, 0))}
		defer s.cache.close()
		s.putCached(v.ID, asResolution, renderResolution(nil, asResolution, v, 1))
		for b.Loop() {
			if _, ok := s.cached(v.ID, asResolution, false); !ok {
				b.Fatal("the response is not in the cache after putCached")
			}
		}
	})
}
