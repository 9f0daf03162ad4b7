package scripts_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// Data directories end up in the wrong place. They are copied from one machine to another, started twice, or
// rolled back with the image of a machine. What the registry acknowledged survives all of this.
func TestMisplacedData(t *testing.T) {
	t.Parallel()
	d := found(t)
	d.stop("D/n2/node.yaml")
	d.typed("cp -a D/n2/data D/n2/older") // an image of this moment
	d.start("D/n2/node.yaml")
	since := d.awaitHealthy("D/n1", 3).Commit
	w := d.write("7401", "7402", "7403")
	w.more(5)
	d.await("n2 has told the leader that it has more than the image", func() bool {
		o, ok := d.overview("D/n1")
		return ok && slices.ContainsFunc(o.Nodes, func(n wire.NodeStatus) bool { return n.Name == "n2" && n.Applied > since })
	})
	d.stop("D/n2/node.yaml")
	w.more(5)

	d.typed("mv D/n2/data D/n2/own && cp -a D/n2/own D/n2/newest")
	d.stop("D/n3/node.yaml")
	d.typed("cp -a D/n3/data D/n2/data && rm -f D/n2/data/*.sock")
	d.start("D/n3/node.yaml")
	d.mustEnd("D/n2/node.yaml", "the data of node n3 of the registry of country xa, and this node is n2")

	d.typed("rm -rf D/n2/data && mv D/n2/older D/n2/data")
	d.start("D/n2/node.yaml")
	d.await("n2 says that its data are of an earlier moment, and is let in", func() bool {
		_, after, said := strings.Cut(d.nodes["D/n2/node.yaml"].log.String(), "an older copy")
		return said && strings.Contains(after, "msg=ready")
	})
	d.awaitHealthy("D/n1", 3) // it votes again

	d.stop("D/n2/node.yaml")
	d.typed("mkdir D/copy && cp -a D/n2/* D/copy/ && rm -f D/copy/data/*.sock") // the machine is cloned
	d.start("D/n2/node.yaml")
	d.awaitHealthy("D/n1", 3)
	d.elsewhere("D/copy/node.yaml", "n2")
	d.mustEnd("D/copy/node.yaml", "another process runs under the name of this node")
	w.more(5)
	d.mustEnd("D/copy/node.yaml", "another process runs under the name of this node") // also with older data
	d.awaitHealthy("D/n1", 3)
	d.holds(w.end(), "7401", "7402", "7403")
	d.typed("dcann cluster check --config D/n1/node.yaml")
}

// mustEnd starts a node that has to end by itself and say why.
func (d *desk) mustEnd(settings, why string) {
	d.t.Helper()
	delete(d.nodes, settings)
	d.start(settings)
	s := d.nodes[settings]
	select {
	case <-s.gone:
	case <-time.After(operatorsPatience):
		d.t.Fatalf("%s runs on: expected it to end because %q", settings, why)
	}
	if log := s.log.String(); s.cmd.ProcessState.ExitCode() == 0 || !strings.Contains(log, why) {
		d.t.Fatalf("%s ended with %s and said\n%s\nexpected an error that says %q", settings, s.cmd.ProcessState, log, why)
	}
	delete(d.nodes, settings)
}

// elsewhere makes a copy of a node's settings listen on other ports. The other nodes do not learn of these
// ports.
func (d *desk) elsewhere(settings, name string) {
	d.t.Helper()
	path := filepath.Join(d.dir, settings)
	text, err := os.ReadFile(path)
	if err != nil {
		d.t.Fatal(err)
	}
	number := strings.TrimPrefix(name, "n")
	var lines []string
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "  - ") { // all but the list of the other nodes
			for _, address := range []string{"127.0.0.1:740" + number, "127.0.0.1:750" + number} {
				line = strings.ReplaceAll(line, d.here(address), testkit.Address(d.t))
			}
		}
		lines = append(lines, line)
	}
	if err := os.WriteFile(path, []byte(strings.Join(lines, "")), 0o600); err != nil {
		d.t.Fatal(err)
	}
}
