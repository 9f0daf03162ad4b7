//go:build e2e

package deploy_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

type object = map[string]any

func writeYAML(t *testing.T, path string, v object) {
	text, err := yaml.Marshal(v)
	check(t, err)
	check(t, os.WriteFile(path, text, 0o600))
}

// TestEachAlertFiresOnlyWhenExpected runs the cases of testdata/alerts.yaml through promtool. At the minute given by cases.At, an
// alert must fire for every input in cases.Fires, and for none in cases.Quiet. Each alert gets its own files, because promtool
// would otherwise evaluate all rules for every case.
func TestEachAlertFiresOnlyWhenExpected(t *testing.T) {
	needTools(t, "promtool")
	run(t, files, "promtool", "check", "config", "--lint-fatal", "prometheus.yaml") // also checks the rule files that prometheus.yaml names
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

// inputOf turns a case such as "up 1 0 0 & dcann_ready 1x3" into promtool's input_series. A series without a job gets
// default labels.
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
