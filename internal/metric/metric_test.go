package metric

import (
	"net/http/httptest"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

func TestCollectorFunctionRunsOnlyDuringScrape(t *testing.T) {
	var scrapes uint64
	all := prometheus.NewRegistry()
	all.MustRegister(CollectorFunc(func(s SampleWriter) {
		scrapes++
		s.Counter("scrapes_total", "Scrapes.", scrapes)
		s.Gauge("up", "Up.", BoolToFloat(true), "name", "a", "level", "warn")
		s.Gauge("up", "Up.", BoolToFloat(false), "name", "b", "level", "warn")
	}))

	got := httptest.NewRecorder()
	promhttp.HandlerFor(all, promhttp.HandlerOpts{}).ServeHTTP(got, httptest.NewRequest("GET", "/", nil))

	const want = `# HELP scrapes_total Scrapes.
# TYPE scrapes_total counter
scrapes_total 1
# HELP up Up.
# TYPE up gauge
up{level="warn",name="a"} 1
up{level="warn",name="b"} 0
`
	if got.Body.String() != want {
		t.Errorf("got\n%s\nwant\n%s", got.Body, want)
	}
}
