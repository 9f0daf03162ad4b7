package deploy_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

type rule struct {
	Alert, Expr         string
	For                 string `yaml:",omitempty"`
	Labels, Annotations map[string]string
}

func readRules(t *testing.T) (all []rule) {
	var file struct{ Groups []struct{ Rules []rule } }
	check(t, yaml.Unmarshal([]byte(read(t, files+"rules.yaml")), &file))
	for _, g := range file.Groups {
		all = append(all, g.Rules...)
	}
	return all
}

// cases are those of one alert in testdata/alerts.yaml.
type cases struct {
	At           int
	Fires, Quiet []string
}

func readCases(t *testing.T) (all map[string]cases) {
	check(t, yaml.Unmarshal([]byte(read(t, "testdata/alerts.yaml")), &all))
	return all
}

func TestEachAlertHasItsSectionAndItsCases(t *testing.T) {
	var sections []string
	for _, heading := range regexp.MustCompile(`(?m)^##+ (.*)$`).FindAllStringSubmatch(read(t, top+"/docs/runbook.md"), -1) {
		sections = append(sections, "runbook.md#"+strings.NewReplacer(" ", "-", "'", "").Replace(strings.ToLower(heading[1])))
	}
	rules, all := readRules(t), readCases(t)
	if len(rules) == 0 || len(rules) != len(all) {
		t.Errorf("there are %d rules, and cases for %d", len(rules), len(all))
	}
	for _, r := range rules {
		if !slices.Contains(sections, r.Annotations["runbook"]) {
			t.Errorf("%s: the runbook has no section %q", r.Alert, r.Annotations["runbook"])
		}
		if !slices.Contains([]string{"page", "ticket"}, r.Labels["severity"]) || r.Annotations["summary"] == "" {
			t.Errorf("%s: expected a summary, and the severity page or ticket", r.Alert)
		}
		if c := all[r.Alert]; len(c.Fires) == 0 || len(c.Quiet) == 0 {
			t.Errorf("%s: testdata/alerts.yaml needs a case in which it fires, and one in which it is quiet", r.Alert)
		}
	}
}

type object = map[string]any

func writeYAML(t *testing.T, path string, v object) {
	text, err := yaml.Marshal(v)
	check(t, err)
	check(t, os.WriteFile(path, text, 0o600))
}

// TestAlertsFire has promtool play the cases. Each alert gets files of its own, or promtool would evaluate all rules
// in each minute of each case.
func TestAlertsFire(t *testing.T) {
	needTools(t)
	run(t, files, "promtool", "check", "config", "--lint-fatal", "prometheus.yaml") // and the rules that it names
	dir, all, command := t.TempDir(), readCases(t), []string{"promtool", "test", "rules"}
	for _, r := range readRules(t) {
		var tests []object
		c := all[r.Alert]
		for i, series := range slices.Concat(c.Fires, c.Quiet) {
			firing := []object{}
			if i < len(c.Fires) {
				firing = []object{{"labels": "{}", "value": 1}}
			}
			tests = append(tests, object{"name": series, "interval": "1m", "input_series": inputOf(series), "promql_expr_test": []object{
				{"expr": `count(ALERTS{alertstate="firing"})`, "eval_time": fmt.Sprintf("%dm", c.At), "exp_samples": firing}}})
		}
		writeYAML(t, filepath.Join(dir, r.Alert), object{"groups": []object{{"name": "one", "rules": []rule{r}}}})
		writeYAML(t, filepath.Join(dir, r.Alert+".test"), object{"rule_files": []string{r.Alert}, "tests": tests})
		command = append(command, r.Alert+".test")
	}
	run(t, dir, command...)
}

// inputOf turns a case into promtool's input_series.
func inputOf(text string) (all []object) {
	for one := range strings.SplitSeq(text, " & ") {
		series, values, _ := strings.Cut(one, " ")
		if name, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{"); !strings.Contains(labels, "job=") {
			series = name + `{job="dcann",instance="a",` + labels + "}"
		}
		all = append(all, object{"series": series, "values": values})
	}
	return all
}

func TestPrometheusWatchesEveryServer(t *testing.T) {
	examples, err := filepath.Glob(top + "/scripts/release/examples/*.[ye]*") // one for each unit
	check(t, err)
	if len(examples) != len(ports) {
		t.Fatalf("the examples are %v: expected one for each of %d servers", examples, len(ports))
	}
	for _, example := range examples {
		name, _, _ := strings.Cut(filepath.Base(example), ".")
		if job := "job_name: dcann-" + strings.Replace(name, "node", "registry", 1); !strings.Contains(read(t, files+"prometheus.yaml"), job) {
			t.Errorf("prometheus.yaml lacks %s", job)
		}
	}
}
