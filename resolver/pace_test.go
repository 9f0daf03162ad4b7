package resolver

import (
	"io"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// groupLog is a transport that records a batch's prefetch requests (groups).
type groupLog struct {
	next http.RoundTripper

	mu     sync.Mutex
	groups []loggedGroup // in order of completion
}

type loggedGroup struct {
	began, ended time.Time
	compressed   bool
}

func (l *groupLog) RoundTrip(r *http.Request) (*http.Response, error) {
	began := time.Now()
	response, err := l.next.RoundTrip(r)
	if err != nil || r.URL.Path != wire.PathBundles {
		return response, err
	}

	compressed := response.Header.Get("Content-Encoding") == "gzip"
	response.Body = reportingBody{response.Body, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.groups = append(l.groups, loggedGroup{began, time.Now(), compressed})
	}}
	return response, nil
}

type reportingBody struct {
	io.ReadCloser
	closed func()
}

func (b reportingBody) Close() error {
	b.closed()
	return b.ReadCloser.Close()
}

// logBatch resolves a batch over a link of perSecond bytes per second, and returns the recorded prefetch requests.
func (d *distant) logBatch(passports, perSecond int) *groupLog {
	dids := d.passports(passports)
	link := d.useSlowLink(perSecond, 1000)
	log := &groupLog{next: link}
	d.options.Transport = log
	d.restart()

	if err := d.resolveBatch(dids); err != nil {
		d.Fatalf("the batch: %.500v", err)
	}
	if got := link.proofs.Load(); got > int64(passports) {
		d.Errorf("the node has sent %d proofs for %d passports", got, passports)
	}
	return log
}

// underWay counts the prefetch requests that were in flight at the given time.
func (l *groupLog) underWay(at time.Time) (n int) {
	for _, g := range l.groups {
		if !g.began.After(at) && g.ended.After(at) {
			n++
		}
	}
	return n
}

func TestConcurrentPrefetchesAreLimitedOnSlowLink(t *testing.T) {
	atDistance(t, func(d *distant) {
		log := d.logBatch(500, 30_000)
		firstSlow := slices.IndexFunc(log.groups, func(g loggedGroup) bool { return g.ended.Sub(g.began) > transport.TargetGroupDuration })
		if firstSlow < 0 {
			d.Fatal("no group was slow")
		}

		var underWay []int
		for _, g := range log.groups {
			if !g.began.After(log.groups[firstSlow].ended) {
				continue
			}

			underWay = append(underWay, log.underWay(g.began))
			if !g.compressed {
				d.Errorf("the group of %s was not compressed", g.began.Format(time.TimeOnly))
			}
		}

		// Check the median, not the maximum. More requests are in flight while the groups are still small, because the waiting
		// lookups are then spread over many groups.
		slices.Sort(underWay)
		if median := underWay[len(underWay)/2]; median < 2 || median > 4 {
			d.Errorf("got %v groups under way, want mostly 2 to 4", underWay)
		}
	})
}

// A decompressor returns nothing until it has a whole block. On this link, a block takes longer than Options.Silence to arrive.
func TestCompressedPrefetchDoesNotTriggerIdleTimeout(t *testing.T) {
	atDistance(t, func(d *distant) {
		log := d.logBatch(200, 5000)
		if last := log.groups[len(log.groups)-1]; !last.compressed {
			d.Error("the last group was not compressed")
		}
	})
}

func TestBatchOverFastLinkIsNotCompressed(t *testing.T) {
	atDistance(t, func(d *distant) {
		log := d.logBatch(100, 10_000_000)
		if len(log.groups) == 0 {
			d.Fatal("the batch has fetched no group")
		}

		for i, g := range log.groups {
			if g.compressed {
				d.Errorf("group %d was compressed", i)
			}
		}
	})
}
