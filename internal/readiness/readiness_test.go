package readiness

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/internal/cause"
)

var (
	healthy  = CheckList{Fail.NewCheck("store", nil), Warn.NewCheckFromMessages("disk", ""), Warn.NewConditionalCheck("zone", false, "old")}
	degraded = CheckList{Fail.NewCheck("store"), Warn.NewCheckFromMessages("disk", "low", "slow").WithoutWarningMetric(), Note.NewCheckFromMessages("hint", "fine")}
	failing  = CheckList{Warn.NewConditionalCheck("zone", true, "old"), Fail.NewCheck("store", cause.DiskFull.Attach(errors.New("full")), errors.New("slow"))}
)

func ask(h http.Handler, method, target string) string {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, target, nil))
	return fmt.Sprint(w.Code, " ", w.Body)
}

func TestReadyzShowsOperatorMoreDetailThanPublic(t *testing.T) {
	for _, test := range []struct {
		checks     CheckList
		to         Audience
		text, json string
	}{
		{healthy, Public, "200 ok\n", `200 {"ready":true,"role":"gate"}`},
		{degraded, StatusOnly, "200 ok\n", `200 {"ready":true}`},
		{failing, StatusOnly, "503 not ready\n", `503 {"ready":false}`},
		{degraded, Public, "200 ok, but low; and slow\n", ""},
		{degraded, Operator, "200 ok\nwarning: low\nwarning: slow\n", `200 {"ready":true,"warnings":["low","slow"],"checks":[` +
			`{"name":"disk","level":"warn","text":"low"},{"name":"disk","level":"warn","text":"slow"},` +
			`{"name":"hint","level":"note","text":"fine"}],"role":"gate"}`},
		{failing, Public, "503 not ready: full; and slow\n", `503 {"ready":false,"problem":"full; and slow","checks":[` +
			`{"name":"zone","level":"warn","text":"old"},{"name":"store","level":"fail","cause":"disk-full","text":"full"},` +
			`{"name":"store","level":"fail","text":"slow"}],"role":"gate"}`},
	} {
		p := ProbeHandler{Checks: func() CheckList { return test.checks }, Audience: test.to, Server: ServerInfo{Role: "gate"}}
		for _, method := range []string{http.MethodGet, http.MethodOptions} { // HAProxy checks with OPTIONS by default
			if got := ask(p, method, "/readyz"); got != test.text {
				t.Errorf("%s: got %q, want %q", method, got, test.text)
			}
			if got := ask(p, method, "/livez"); got != "200 ok\n" {
				t.Errorf("%s /livez: got %q, want ok", method, got)
			}
		}
		if got := ask(p, http.MethodGet, "/readyz?"+JSONFormatQueryString); test.json != "" && got != test.json {
			t.Errorf("got %s, want %s", got, test.json)
		}
	}
}

func TestProbeResponsesAreUncacheablePlainText(t *testing.T) {
	const want = "map[Cache-Control:[no-store] Content-Type:[text/plain; charset=utf-8] X-Content-Type-Options:[nosniff]]"
	for _, path := range []string{"/livez", "/readyz"} {
		w := httptest.NewRecorder()
		ProbeHandler{Checks: func() CheckList { return healthy }}.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		if got := fmt.Sprint(w.Header()); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}

func TestMetricsReflectCheckResults(t *testing.T) {
	for _, test := range []struct {
		checks CheckList
		want   []string
	}{
		{healthy, []string{`dcann_check{level="warn",name="zone"} 0`, "dcann_ready 1", "dcann_warning 0"}},
		{degraded, []string{`dcann_check{level="warn",name="disk"} 1`, "dcann_ready 1", "dcann_warning 0"}},
		{failing, []string{`dcann_check{level="fail",name="store"} 1`, "dcann_ready 0", "dcann_warning 1"}},
	} {
		metrics := prometheus.NewRegistry()
		metrics.MustRegister(NewMetricsCollector("dcann_ready", func() CheckList { return test.checks }))
		got := ask(promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}), http.MethodGet, "/")
		for _, line := range test.want {
			if !strings.Contains(got, "\n"+line+"\n") {
				t.Errorf("no line %q in\n%s", line, got)
			}
		}
	}
}
