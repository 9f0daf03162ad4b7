//go:build e2e

package deploy_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// awaitSeries waits until the query returns exactly count series.
func (p prometheus) awaitSeries(t *testing.T, count int, expr string) {
	t.Helper()
	until(t, func() error {
		all, err := p.query(expr)
		if len(all) != count {
			return errors.Join(fmt.Errorf("%s: got %v, want %d series", expr, all, count), err)
		}
		return err
	})
}

// A real Prometheus evaluates the shipped rules for three real nodes. ALERTS includes alerts that are still pending.
func TestAlertsFireForNodeWarningAndSplitBrain(t *testing.T) {
	testkit.SkipIfShort(t)
	needTools(t, "prometheus")
	check(t, build())
	dir := shortTempDir(t)
	dcann := func(line string) string { return run(t, dir, strings.Fields("dcann "+line)...) }
	serve := func(name string) *proc.Process {
		return proc.Start(t, exec.Command("dcann", "serve", "--config", dir+"/D/"+name+"/node.yaml"))
	}

	targets := []string{testkit.FreeAddress(t), testkit.FreeAddress(t), testkit.FreeAddress(t)}
	setup := "cluster init --dir D --country xa --set min-free=1MiB"
	for i, target := range targets {
		setup += fmt.Sprintf(" --node n%d=%s,%s", i+1, testkit.FreeAddress(t), target)
	}
	dcann(setup)
	dcann("cluster renew --dir D --days 7")
	nodes := []*proc.Process{serve("n1"), serve("n2"), serve("n3")}
	p := startPrometheus(t, dir, testkit.RandomLoopbackIP(), []object{{"job_name": "dcann", "static_configs": []object{{"targets": targets}}}})

	// DcannNoWitnesses is expected, and shows that the rules have been evaluated.
	const unexpected = `ALERTS{alertname=~"DcannWarning|DcannSplitBrain|DcannCertificateExpires"}`
	p.awaitSeries(t, 3, "dcann_node_ready == 1")
	p.awaitSeries(t, 1, `count(ALERTS{alertname="DcannNoWitnesses"})`)
	check(t, p.expectNone(unexpected))

	// Give n1 a certificate that does not match its key, which would prevent its next start.
	run(t, dir, "cp", "D/n2/cert.pem", "D/n1/cert.pem")
	p.awaitSeries(t, 1, `ALERTS{alertname="DcannWarning"}`)
	dcann("cluster renew --dir D n1")
	p.awaitSeries(t, 0, unexpected)

	// Split the registry. Recover n3 as a single-node cluster, and remove n1 and n2 from its configuration. Then restart n1 and
	// n2.
	for _, node := range nodes {
		node.SignalAndWait(os.Kill)
	}
	dcann("cluster recover --yes --config D/n3/node.yaml")
	recovered := serve("n3")
	dcann("cluster update-config --config D/n3/node.yaml --retry 2m")
	recovered.SignalAndWait(os.Interrupt)
	serve("n3")
	dcann("health --retry 2m http://" + targets[2])
	returned := []*proc.Process{serve("n1"), serve("n2")}

	const split = `ALERTS{alertname="DcannSplitBrain",alertstate="firing"}`
	p.awaitSeries(t, 3, split)
	if out := dcann("health --retry 2m http://" + strings.Join(targets, ",http://")); strings.Count(out, "registry is split") != 3 {
		t.Errorf("dcann health prints\n%s\nwant the split in each row", out)
	}

	for _, node := range returned {
		node.SignalAndWait(os.Kill)
	}
	p.awaitSeries(t, 0, split)
}
