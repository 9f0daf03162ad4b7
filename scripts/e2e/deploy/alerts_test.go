// Package deploy_test checks the files of docs/deploy with the tools that read them, and against the real servers.
package deploy_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"go.yaml.in/yaml/v3"
)

const (
	top   = "../../.."
	files = top + "/docs/deploy/"
)

// ports maps each server to its metrics port, as configured in testdata/programs.sh.
var ports = map[string]int{"registry": 7400, "resolver": 7401, "wallet": 7402, "gate": 7403, "witness": 7404, "auditor": 7405,
	"keeper": 7406, "attestor": 7407, "coalition": 7408, "connector": 7409}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	check(t, err)
	return string(text)
}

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

// cases holds the test cases of one alert in testdata/alerts.yaml.
type cases struct {
	At           int
	Fires, Quiet []string
}

func readCases(t *testing.T) (all map[string]cases) {
	check(t, yaml.Unmarshal([]byte(read(t, "testdata/alerts.yaml")), &all))
	return all
}

// Every alert in rules.yaml needs a runbook section, a summary, a severity, and both a firing and a quiet test case.
func TestEachAlertHasRunbookSectionAndTestCases(t *testing.T) {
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

// The release has one example configuration for each kind of server. prometheus.yaml must have a job for each.
func TestPrometheusConfigScrapesEveryServer(t *testing.T) {
	testkit.SkipIfShort(t)
	examples, err := filepath.Glob(top + "/scripts/release/examples/*.[ye]*") // each systemd unit has one example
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
