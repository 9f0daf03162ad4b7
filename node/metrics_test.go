package node

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/wire"
)

var metricRow = regexp.MustCompile("(?m)^\\| `(dcann_\\w+)` \\| (\\w+) \\| (.*) \\|$")

// exportedMetric is a metric that a node exports. Each label has the form "name value".
type exportedMetric struct {
	name, kind, help string
	labels           []string
}

// metricsOf starts a node, sends it a request, and returns its metrics. Some metrics exist only after a request.
func metricsOf(t *testing.T) (metrics []exportedMetric) {
	t.Helper()
	n := runNode(t, nil)
	res, err := http.Get(n.URL() + "/v1/records/did:dcann:none")
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	// Register the zone's metrics by hand, because this node has no zone.
	n.current.Load().metrics.MustRegister(zonewatch.NewMetricsCollector(new(federation.Follower)))
	families, err := n.current.Load().metrics.Gather()
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range families {
		m := exportedMetric{name: f.GetName(), kind: strings.ToLower(f.GetType().String()), help: f.GetHelp()}
		for _, one := range f.GetMetric() {
			for _, l := range one.GetLabel() {
				m.labels = append(m.labels, l.GetName()+" "+l.GetValue())
			}
		}
		metrics = append(metrics, m)
	}
	return metrics
}

var metricDeclaration = regexp.MustCompile(`out\.(Gauge|Counter)\("(dcann_\w+)",\s+"([^"]*)"`)

// declaredMetrics returns "kind: help" for each metric in this package's source, because a standalone node does not report all of
// them.
func declaredMetrics(t *testing.T) map[string]string {
	t.Helper()
	declared := map[string]string{}
	for _, file := range []string{"metrics.go", "counts.go", "witnesses.go"} {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range metricDeclaration.FindAllStringSubmatch(string(source), -1) {
			declared[m[2]] = strings.ToLower(m[1]) + ": " + m[3]
		}
	}
	return declared
}

// samplesOf returns the value of each gauge and counter, keyed by its name and label values.
func samplesOf(t *testing.T, collect metric.CollectorFunc) map[string]float64 {
	t.Helper()
	all := prometheus.NewRegistry()
	all.MustRegister(collect)
	families, err := all.Gather()
	if err != nil {
		t.Fatal(err)
	}

	samples := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			key := f.GetName()
			for _, label := range m.GetLabel() {
				key += " " + label.GetValue()
			}
			samples[key] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
		}
	}
	return samples
}

// TestMetricsTable compares the table of metrics in docs/reference/metrics.md with the code.
func TestMetricsTable(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}

	_, after, _ := strings.Cut(string(text), "\n## A node\n")
	table, _, _ := strings.Cut(after, "\n## ")
	listed := map[string]string{}
	for _, row := range metricRow.FindAllStringSubmatch(table, -1) {
		listed[row[1]] = row[2] + ": " + row[3]
	}

	have := map[string]string{}
	for _, m := range metricsOf(t) {
		if strings.HasPrefix(m.name, "dcann_") {
			have[m.name] = m.kind + ": " + m.help
		}
	}

	maps.Copy(have, declaredMetrics(t))

	var rows []string
	for name, what := range have {
		kind, help, _ := strings.Cut(what, ": ")
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |", name, kind, help))
		if listed[name] != what {
			t.Errorf("%s is %q: the table in docs/reference/metrics.md says %q", name, what, listed[name])
		}
	}

	for name := range listed {
		if have[name] == "" && !strings.HasPrefix(name, "dcann_http_") { // some HTTP metrics appear only after certain requests
			t.Errorf("%s is in docs/reference/metrics.md, and no node has it", name)
		}
	}

	if t.Failed() {
		slices.Sort(rows)
		t.Logf("the table should be\n%s", strings.Join(rows, "\n"))
	}
}

// budgetMetric matches a metric in backquotes, and captures its name and its optional label and value.
var budgetMetric = regexp.MustCompile("`(\\w+)(?:\\{(\\w+)=\"(\\w+)\"\\})?`")

// The regexp thousands matches the comma in a number like 4,096.
var thousands = regexp.MustCompile(`(\d),(\d{3})`)

// TestDocumentedLimitsMatchCode compares the table of budgets in limits.md with the constants of this package. node/api and
// internal/server have tests for the other rows. This test also checks that each budget's metric exists from startup, so that an
// operator can set up an alert on it at once.
func TestDocumentedLimitsMatchCode(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../docs/reference/limits.md")
	if err != nil {
		t.Fatal(err)
	}

	_, after, _ := strings.Cut(thousands.ReplaceAllString(string(text), "$1$2"), "\n## Budgets\n")
	_, table, _ := strings.Cut(after, "|---|---|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	have := map[string]bool{}
	for _, m := range metricsOf(t) {
		have[m.name] = true
		for _, label := range m.labels {
			have[m.name+" "+label] = true
		}
	}

	for name := range declaredMetrics(t) {
		have[name] = true
	}
	rows := strings.Split(table, "\n")
	if len(rows) < 15 {
		t.Fatalf("the table has %d budgets, want at least 15", len(rows))
	}

	// The first rows must state the limits that the code has.
	for i, want := range []string{
		fmt.Sprintf("descriptors (files and connections) | the process's hard limit, at least %d | –", httpservice.MinOpenFileLimit),
		fmt.Sprintf("connections to the public address | %d, or half of the descriptors if that is less | %d; an IPv6 /64 counts as one address, and a /48 may have %d;",
			httpservice.MaxConnections, httpservice.MaxConnectionsPerAddress, httpservice.MaxConnectionsPerAddress*wire.SiteShares),
		fmt.Sprintf("concurrent requests per HTTP/2 connection | %d | –", httpservice.MaxStreamsPerConnection),
		fmt.Sprintf("read buffer per HTTP/2 connection | one frame of %d KiB | –", httpservice.MaxFrame>>10),
		fmt.Sprintf("unsent response data in the kernel | %d KiB, on Linux | –", httpservice.MaxUnsentBytes>>10),
		fmt.Sprintf("unauthenticated connections to the node port | %d, each for %.0f s; half of them are reserved for members' addresses |",
			peer.DefaultMaxHandshakes, peer.DefaultHandshakeTimeout.Seconds()),
	} {
		if !strings.HasPrefix(rows[i], "| "+want) {
			t.Errorf("the table says\n%s\nthe code says\n| %s", rows[i], want)
		}
	}

	// The last cell of each row must name metrics that exist.
	for _, row := range rows {
		cells := strings.Split(strings.Trim(row, "| "), " | ")
		metrics := budgetMetric.FindAllStringSubmatch(cells[len(cells)-1], -1)
		if len(cells) != 5 || len(metrics) == 0 {
			t.Errorf("got %q, want five cells, the last with a metric", row)
		}
		for _, m := range metrics {
			label := m[1] + " " + m[2] + " " + m[3]
			// Do not check status labels, because each one appears only after the node has sent that status.
			if !have[m[1]] || m[2] != "" && m[2] != "status" && !have[label] {
				t.Errorf("%s: a node has no metric %s", cells[0], m[0])
			}
		}
	}
}

func TestSingleNodeReportsHealthyMetrics(t *testing.T) {
	t.Parallel()
	n := runNode(t, nil)
	if _, err := n.client(t).Submit(t.Context(), newPassport(t).Bytes()); err != nil {
		t.Fatal(err)
	}

	gather := func() map[string]float64 {
		families, err := n.current.Load().metrics.Gather()
		if err != nil {
			t.Fatal(err)
		}

		got := map[string]float64{}
		for _, f := range families {
			for _, m := range f.GetMetric() {
				switch {
				case m.GetGauge() != nil:
					got[f.GetName()] = m.GetGauge().GetValue()
				case m.GetHistogram() != nil:
					got[f.GetName()] = float64(m.GetHistogram().GetSampleCount())
				}
			}
		}
		return got
	}

	var got map[string]float64
	testkit.Eventually(t, "the last seal is applied, and the organisations are counted", func() bool {
		got = gather()
		_, counted := got["dcann_organisations"]
		return counted && got["dcann_raft_apply_lag_entries"] <= 0
	})

	for name, want := range map[string]float64{
		"dcann_node_ready":                     1,
		"dcann_raft_leader":                    1,
		"dcann_raft_leader_known":              1,
		"dcann_raft_voters":                    1,
		"dcann_raft_nonvoters":                 0,
		"dcann_staleness_seconds":              0,
		"dcann_raft_apply_lag_entries":         0,
		"dcann_member_healthy":                 1,
		"dcann_disk_low":                       0,
		"dcann_policy_version":                 1,
		"dcann_state_level":                    state.MaxClusterVersion,
		"dcann_clock_offset_seconds":           0,
		"dcann_application_oldest_age_seconds": 0,
	} {
		if value, ok := got[name]; !ok || value != want {
			t.Errorf("%s is %v (present: %t), want %v", name, value, ok, want)
		}
	}

	if got["dcann_raft_log_write_seconds"] == 0 {
		t.Error("no write to the log was counted")
	}
}

// offsetClock is this machine's clock with an adjustable offset added to the wall time.
type offsetClock struct {
	clock.Machine
	by atomic.Int64 // offset in nanoseconds
}

func (c *offsetClock) Now() time.Time { return c.Machine.Now().Add(time.Duration(c.by.Load())) }

// The node writes with a clock that is an hour ahead, and the clock is then corrected. Registry time stays ahead. Both /readyz
// and the metric must report how far ahead it is.
func TestNodeWarnsIfRegistryTimeIsInFuture(t *testing.T) {
	t.Parallel()
	var machine offsetClock
	machine.by.Store(int64(time.Hour))
	n := runNode(t, func(c *Config) { c.Clock = &machine })
	get := func(path string) string {
		t.Helper()
		res, err := http.Get(n.URL() + path)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		if err != nil || res.StatusCode != http.StatusOK {
			t.Fatalf("%s: status %d, %v: %s", path, res.StatusCode, err, body)
		}
		return string(body)
	}

	reported := func() (ready string, metric float64) {
		t.Helper()
		_, value, _ := strings.Cut(get(wire.PathMetrics), "\ndcann_registry_time_ahead_seconds ")
		value, _, _ = strings.Cut(value, "\n")
		metric, err := strconv.ParseFloat(value, 64)
		if err != nil {
			t.Fatal(err)
		}
		return get(wire.PathReady), metric
	}
	if ready, metric := reported(); ready != "ok, but no witness is configured\n" || metric != 0 {
		t.Errorf("before the clock is set back: got %q and the metric %v, want no time ahead", ready, metric)
	}

	machine.by.Store(0)
	ready, metric := reported()
	var by string
	_, err := fmt.Sscanf(ready, "ok, but registry time is %s ahead of this node's clock\n", &by)
	ahead, _ := time.ParseDuration(by)
	for where, ahead := range map[string]time.Duration{
		wire.PathReady: ahead,
		"the metric":   time.Duration(metric * float64(time.Second)),
	} {
		if ahead > time.Hour || ahead < time.Hour-waitTimeout {
			t.Errorf("%s says that registry time is %s ahead, want nearly an hour (%q, %v)", where, ahead, ready, err)
		}
	}
}

// Metrics count the writes that a node has forwarded to the leader, and the forwards that failed.
func TestMetricsIncludeForwardedWrites(t *testing.T) {
	t.Parallel()
	got := samplesOf(t, func(out metric.SampleWriter) { raftMetrics(out, cluster.Status{Forwarded: 7, ForwardErrors: 2}) })
	maps.DeleteFunc(got, func(name string, _ float64) bool { return !strings.HasPrefix(name, "dcann_forward") })
	want := map[string]float64{"dcann_forwards_total": 7, "dcann_forward_errors_total": 2}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
