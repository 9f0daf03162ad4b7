package scripts_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/long"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// nextRelease builds a release that knows one more level and two new members of a record. Motto belongs to
// that level. So should Forgotten, but the authors of the release forgot the line that says so.
func nextRelease(t *testing.T) (program string) {
	t.Helper()
	dir := t.TempDir()
	replace := map[string]string{}
	for path, change := range map[string][2]string{
		"registry/payload.go": {"type recordJSON struct {\n", "type recordJSON struct {\n\tMotto, Forgotten *string\n"},
		"registry/state/level.go": {"var additions = []addition{", `var additions = []addition{
	{MaxLevel, "record.Motto", func(object any) bool {
		op, ok := object.(*registry.Operation)
		return ok && strings.Contains(string(op.RecordJSON()), "Motto")
	}},
`},
	} {
		path, err := filepath.Abs(filepath.Join("..", path))
		if err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		next := strings.Replace(string(text), change[0], change[1], 1)
		if next == string(text) {
			t.Fatalf("%s has no %q: this test is to follow it", path, change[0])
		}
		next = strings.Replace(next, fmt.Sprintf("MaxLevel   = %d", state.MaxLevel), fmt.Sprintf("MaxLevel   = %d", state.MaxLevel+1), 1)
		next = strings.Replace(next, "import (\n\t\"fmt\"\n", "import (\n\t\"fmt\"\n\t\"strings\"\n", 1)
		replace[path] = filepath.Join(dir, strings.ReplaceAll(filepath.Base(path), ".go", ".next"))
		if err := os.WriteFile(replace[path], []byte(next), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	list := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(list, overlay, 0o600); err != nil {
		t.Fatal(err)
	}
	program = filepath.Join(dir, "dcann")
	// The change is in package registry, so everything above it is compiled again. Without optimisation that
	// takes two thirds of the time.
	const quickly = "-gcflags=github.com/dcann/dcann/...=-N -l"
	if err := proc.Build(t.Context(), program, "", quickly, "-overlay", list); err != nil {
		t.Fatal(err)
	}
	return program
}

// newcomerWith returns the operation of newcomer with one more member in its record.
func newcomerWith(t *testing.T, member string) []byte {
	t.Helper()
	op, key, err := newcomer()
	if err != nil {
		t.Fatal(err)
	}
	payload := strings.Replace(string(op.Message().Payload()), `"record":{`, `"record":{"`+member+`":"onward",`, 1)
	msg, err := jws.Sign(key, string(key.Public().Multikey()), registry.TypOperation, []byte(payload))
	if err != nil {
		t.Fatal(err)
	}
	return registry.AppendOperation(nil, msg, nil)
}

// submit sends an operation to one node. It retries only while the registry cannot take it.
func (d *desk) submit(address string, op []byte) error {
	d.t.Helper()
	c, err := client.New(d.url(address), client.Options{Retry: operatorsPatience})
	if err != nil {
		d.t.Fatal(err)
	}
	defer c.Close()
	_, err = c.Submit(d.t.Context(), op)
	return err
}

// TestTwoReleasesThatDifferInAMember runs both releases in one registry. Former bug: a node of the old
// release treated an operation that it could not read as refused, while the other nodes applied it. Their
// states then differed, and nothing said so.
func TestTwoReleasesThatDifferInAMember(t *testing.T) {
	long.Test(t)
	next := nextRelease(t) // takes long, so no nodes wait for it
	d := found(t)
	old := d.dcann
	d.dcann = next
	for _, name := range []string{"n1", "n2"} {
		d.stop("D/" + name + "/node.yaml")
		d.start("D/" + name + "/node.yaml")
		d.awaitHealthy("D/n1", 3)
	}
	d.lead("n1")

	motto := newcomerWith(t, "Motto")
	for address, says := range map[string]string{
		"7401": fmt.Sprintf("record.Motto: expected none, as this registry is at level %d and it belongs to level %d", state.MaxLevel, state.MaxLevel+1),
		"7402": "record.Motto", // n2 forwards it to n1
		"7403": "unknown member",
	} {
		if err := d.submit(address, motto); registry.KindOf(err) != registry.Invalid || !strings.Contains(err.Error(), says) {
			t.Errorf("a member of the next level, at %s: %v: expected to be refused with %q", address, err, says)
		}
	}
	d.typed("dcann cluster check --config D/n1/node.yaml")

	if err := d.submit("7402", newcomerWith(t, "Forgotten")); err != nil {
		t.Fatal(err)
	}
	n3 := d.nodes["D/n3/node.yaml"]
	select {
	case <-n3.gone:
	case <-time.After(operatorsPatience):
		t.Fatal("the node of the old release goes on without what the others have taken")
	}
	const why = "upgrade this node to their release"
	if log := n3.log.String(); !strings.Contains(log, why) || !strings.Contains(log, "/record/Forgotten: unknown member") {
		t.Errorf("n3 said\n%s\nexpected it to say what it cannot read, and %q", log, why)
	}
	w := d.write("7401", "7402")
	w.more(5)
	d.dcann = old
	d.mustEnd("D/n3/node.yaml", why) // it cannot get past that entry

	d.dcann = next
	d.start("D/n3/node.yaml")
	d.await("n1 hears that all know the next level", func() bool {
		o, _ := d.overview("D/n1")
		return len(o.Nodes) == 3 && !slices.ContainsFunc(o.Nodes, func(n wire.NodeStatus) bool { return n.MaxLevel != state.MaxLevel+1 })
	})
	d.typed("dcann cluster upgrade --config D/n1/node.yaml")
	if err := d.submit("7403", motto); err != nil {
		t.Errorf("after the upgrade: %v", err)
	}
	d.typed("dcann cluster check --config D/n1/node.yaml")
	d.holds(w.end(), "7401", "7402", "7403")
}
