//go:build e2e

package deploy_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// prometheus is the base URL of a Prometheus server.
type prometheus string

// watchPrograms starts one server of each kind, and a Prometheus that scrapes them and evaluates the shipped rules.
func watchPrograms(t *testing.T) prometheus {
	check(t, build())
	dir, host := shortTempDir(t), testkit.RandomLoopbackIP()
	script, err := filepath.Abs("testdata/programs.sh")
	check(t, err)
	// This stub is enough, because the test never logs in.
	oidc := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"issuer": "http://%s"}`, r.Host)
	}))
	t.Cleanup(oidc.Close)
	programs := exec.Command("bash", script, host, oidc.URL, testkit.FreePort(t), testkit.FreePort(t), testkit.FreePort(t))
	programs.Dir = dir
	start(t, programs)
	var jobs []object
	for name, port := range ports {
		jobs = append(jobs, object{"job_name": "dcann-" + name,
			"static_configs": []object{{"targets": []string{fmt.Sprint(host, ":", port)}}}})
	}
	return startPrometheus(t, dir, host, append(jobs, startExporter(t, dir, host)))
}

// startExporter starts a node exporter for the metrics files in a directory, and returns its job.
func startExporter(t *testing.T, dir, host string) object {
	start(t, exec.Command("prometheus-node-exporter", "--collector.disable-defaults", "--collector.textfile",
		"--collector.textfile.directory", dir, "--web.listen-address", host+":9100"))
	return object{"job_name": "dcann-rehearsal", "static_configs": []object{{"targets": []string{host + ":9100"}}}}
}

func startPrometheus(t *testing.T, dir, host string, jobs []object) prometheus {
	rules, err := filepath.Abs(files + "rules.yaml")
	check(t, err)
	writeYAML(t, filepath.Join(dir, "prometheus.yaml"), object{"scrape_configs": jobs, "rule_files": []string{rules},
		"global": object{"scrape_interval": "2s", "evaluation_interval": "2s"}})
	start(t, exec.Command("prometheus", "--config.file", filepath.Join(dir, "prometheus.yaml"),
		"--storage.tsdb.path", filepath.Join(dir, "tsdb"), "--web.listen-address", host+":9090"))
	return prometheus("http://" + host + ":9090")
}

func (p prometheus) get(path string, query url.Values, data any) error {
	res, err := http.Get(string(p) + "/api/v1/" + path + "?" + query.Encode())
	if err != nil {
		return err
	}
	defer res.Body.Close()
	answer := struct {
		Error string
		Data  any
	}{Data: data}
	if err := json.NewDecoder(res.Body).Decode(&answer); err != nil || answer.Error != "" {
		return fmt.Errorf("%s: %v %s", query, err, answer.Error)
	}
	return nil
}

// query returns the labels of each series in the result.
func (p prometheus) query(expr string) (all []map[string]string, _ error) {
	var data struct {
		Result []struct{ Metric map[string]string }
	}
	err := p.get("query", url.Values{"query": {expr}}, &data)
	for _, r := range data.Result {
		all = append(all, r.Metric)
	}
	return all, err
}

func (p prometheus) expectNone(expr string) error {
	all, err := p.query(expr)
	if len(all) > 0 {
		return fmt.Errorf("%s: %v: expected nothing", expr, all)
	}
	return err
}

// These patterns extract the parts of a PromQL expression. The pattern named "shown" instead matches the label placeholders in an
// alert's summary or a panel's legend.
var (
	selector = regexp.MustCompile(`\b(up|(?:dcann|process|go)_\w+)\b(?:\{([^}]*)\})?`)
	matcher  = regexp.MustCompile(`(\w+)(=~|!~|!=|=)"([^"]*)"`)
	grouping = regexp.MustCompile(`\b(?:by|on) \(([^)]*)\)`)
	shown    = regexp.MustCompile(`\{\{(?: \$labels\.)?(\w+) ?\}\}`)
	status   = regexp.MustCompile(`^[1-5]\d\d$`)
)

// The method fits checks that the servers export every metric, label and label value that expr uses. It also checks the labels in
// the text that displays the expression's result. Some label values are exported only after a failure. Such a value must be named
// in the metric's help text, or in the gate's OpenAPI file (gateAPI).
func (p prometheus) fits(expr, text, gateAPI string) error {
	has := map[string]bool{}

	// Each metric must exist, with the labels and values that the expression selects.
	for _, s := range selector.FindAllStringSubmatch(expr, -1) {
		all, err := p.query(s[1])
		var help map[string][]struct{ Help string }
		if err = cmp.Or(err, p.get("metadata", url.Values{"metric": {s[1]}}, &help)); err != nil || len(all) == 0 {
			return errors.Join(fmt.Errorf("no program has the metric %s", s[1]), err)
		}
		own := map[string][]string{}
		for _, series := range all {
			for label, value := range series {
				own[label], has[label] = append(own[label], value), true
			}
		}
		described := strings.FieldsFunc(fmt.Sprint(help[s[1]]), func(r rune) bool { return strings.ContainsRune(" ,.:{}[]", r) })
		for _, m := range matcher.FindAllStringSubmatch(s[2], -1) {
			for value := range strings.SplitSeq(m[3], "|") {
				known := slices.Contains(own[m[1]], value) || slices.Contains(described, value) || status.MatchString(value) ||
					m[1] == "job" || m[1] == "instance" || m[1] == "reason" && strings.Contains(gateAPI, value)
				if own[m[1]] == nil || !known {
					return fmt.Errorf("%s has no label %s with the value %q", s[1], m[1], value)
				}
			}
		}
	}

	// Each label that is used in a grouping or displayed must belong to one of the selected metrics.
	for _, list := range slices.Concat(grouping.FindAllStringSubmatch(expr, -1), shown.FindAllStringSubmatch(text, -1)) {
		for label := range strings.SplitSeq(list[1], ", ") {
			if !has[label] {
				return fmt.Errorf("no metric of %s has the label %s", expr, label)
			}
		}
	}

	// Every "by" or "on" clause must keep each label that the text displays.
	for _, label := range shown.FindAllStringSubmatch(text, -1) {
		for _, kept := range grouping.FindAllStringSubmatch(expr, -1) {
			if !slices.Contains(strings.Split(kept[1], ", "), label[1]) {
				return fmt.Errorf("%s drops the label %s", expr, label[1])
			}
		}
	}
	return nil
}

// This replacer substitutes values for the dashboard's variables.
var variables = strings.NewReplacer("$job", "dcann.*", "$instance", ".*", "$__rate_interval", "1m")

// A real Prometheus scrapes one server of each kind. The alert rules and the dashboard may use only metrics and labels that
// those servers export, and every panel must show data.
func TestAlertsAndDashboardUseOnlyExportedMetrics(t *testing.T) {
	testkit.SkipIfShort(t)
	needTools(t, "prometheus", "prometheus-node-exporter", "curl")
	var dashboard struct {
		Panels []struct {
			Title, Type string
			Targets     []struct{ Expr, LegendFormat string }
		}
	}
	check(t, json.Unmarshal([]byte(read(t, files+"dashboard.json")), &dashboard))
	p, rules, gateAPI := watchPrograms(t), readRules(t), read(t, top+"/apps/gate/admin/openapi.yaml")
	until(t, func() error {
		if all, err := p.query("dcann_ready == 1 or dcann_node_ready == 1"); len(all) != len(ports) {
			return errors.Join(fmt.Errorf("ready are %v: expected all %d programs", all, len(ports)), err)
		}
		return nil
	})

	// Every server must export these metrics. The query lists the jobs that lack one.
	for _, metric := range []string{"dcann_build_info", "dcann_disk_free_bytes", "dcann_http_connections", "process_open_fds"} {
		check(t, p.expectNone(`up{job!="dcann-rehearsal"} unless on (job) `+metric))
	}
	until(t, func() error { // some series appear only after the first request, and a rate needs two scrapes
		var errs []error
		for _, r := range rules {
			// This metric appears only after a restore. TestAuditorMetricShowsEntriesLostInRestore covers it.
			if strings.HasPrefix(r.Expr, "dcann_audit_lost_entries ") {
				continue
			}
			errs = append(errs, p.fits(r.Expr, r.Annotations["summary"], gateAPI))
		}
		for _, panel := range dashboard.Panels {
			if len(panel.Targets) == 0 && panel.Type != "row" {
				t.Fatalf("the panel %q has no query", panel.Title)
			}
			for _, target := range panel.Targets {
				expr := variables.Replace(target.Expr)
				if all, err := p.query(expr); len(all) == 0 {
					errs = append(errs, errors.Join(fmt.Errorf("the panel %q shows nothing for %s", panel.Title, expr), err))
				}
				errs = append(errs, p.fits(expr, target.LegendFormat, gateAPI))
			}
		}
		return errors.Join(errs...)
	})
	// With healthy servers, no paging alert may even be pending. Disk alerts are exempt: the machine's disk may be slow or nearly
	// full.
	until(t, func() error {
		return p.expectNone(`ALERTS{severity="page",alertname!~"DcannDisk(FillsUp|Slow)|DcannFlushFails"}`)
	})

	// Prometheus has loaded every rule, and evaluates it without an error.
	var loaded struct {
		Groups []struct {
			Rules []struct{ Name, Health, LastError string }
		}
	}
	check(t, p.get("rules", nil, &loaded))
	healthy := 0
	for _, g := range loaded.Groups {
		for _, r := range g.Rules {
			healthy++
			if r.Health != "ok" {
				t.Errorf("%s is %s: %s", r.Name, r.Health, r.LastError)
			}
		}
	}
	if healthy != len(rules) {
		t.Errorf("Prometheus has %d rules: expected %d", healthy, len(rules))
	}
}
