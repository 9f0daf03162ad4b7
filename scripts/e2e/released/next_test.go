//go:build e2e

package released_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// nextRelease builds a made-up future release with one more cluster version and two new record fields. That release rejects the
// new field "Motto" until the cluster reaches the new version. The new field "Forgotten" deliberately lacks this guard.
func nextRelease(t *testing.T) (program string) {
	t.Helper()
	dir := t.TempDir()
	replace := map[string]string{}
	for path, change := range map[string]struct{ from, to string }{
		"registry/payload.go": {"type recordJSON struct {\n", "type recordJSON struct {\n\tMotto, Forgotten *string\n"},
		"node/state/version.go": {"var additions = []addition{", `var additions = []addition{
	{MaxClusterVersion, "record.Motto", func(object any) bool {
		op, ok := object.(*registry.Operation)
		return ok && strings.Contains(string(op.RecordJSON()), "Motto")
	}},
`},
	} {
		path, err := filepath.Abs(filepath.Join("../../..", path))
		if err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}

		next := strings.Replace(string(text), change.from, change.to, 1)
		if next == string(text) {
			t.Fatalf("%s no longer contains %q: update this test's patch", path, change.from)
		}

		next = strings.Replace(next, fmt.Sprintf("MaxClusterVersion   = %d", state.MaxClusterVersion),
			fmt.Sprintf("MaxClusterVersion   = %d", state.MaxClusterVersion+1), 1)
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
	// The patch changes package registry, so everything that imports it is recompiled. Disabling optimisation saves a third of
	// the time.
	const quickly = "-gcflags=github.com/dcann/dcann/...=-N -l"
	if err := proc.BuildDcann(t.Context(), program, "", quickly, "-overlay", list); err != nil {
		t.Fatal(err)
	}
	return program
}

// newCreateOpWith returns an operation that creates a passport whose record has an extra JSON member.
func newCreateOpWith(t *testing.T, member string) []byte {
	t.Helper()
	key := testkit.Key()
	op, err := newCreateOp(key)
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

// submit sends an operation to one node. It retries only while the registry is unavailable.
func (s *site) submit(url string, op []byte) error {
	s.T.Helper()
	c, err := client.New(url, client.Options{Retry: sitetest.Timeout})
	s.Must(err)
	defer c.Close()
	_, err = c.Submit(s.T.Context(), op)
	return err
}

// In a registry that runs two releases, an old node exits when it reaches a committed operation that it cannot parse. The other
// nodes apply the operation. If the old node treated the operation as rejected instead, the nodes' states would diverge silently.
func TestOldNodeExitsIfRecordHasUnknownField(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	next := nextRelease(t) // the build is slow, so do it before any node starts
	s := newSite(t)
	urls := s.InitCluster("xa", 3)
	for _, node := range []string{"xa/n1", "xa/n2", "xa/n3"} {
		s.StartNode(node) // a new cluster whose nodes run one release starts at that release's cluster version
	}

	s.AwaitHealthy(urls)

	// Upgrade n1 and n2. Node n3 stays on the current release, so it is the old node in this test.
	s.Program = next
	for _, node := range []string{"xa/n1", "xa/n2"} {
		s.StopServer(node, syscall.SIGTERM)
		s.StartNode(node)
		s.AwaitHealthy(urls)
	}
	s.RetryUntilOK(func() error { return s.TryMakeLeader("n1") })

	// Every node rejects a field that requires the next cluster version.
	motto := newCreateOpWith(t, "Motto")
	tests := []string{
		fmt.Sprintf("record.Motto: not available yet, as this registry is at cluster version %d and the feature needs version %d",
			state.MaxClusterVersion, state.MaxClusterVersion+1),
		"record.Motto",   // n2 forwards the operation to n1
		"unknown member", // n3 cannot parse it
	}

	for i, want := range tests {
		if err := s.submit(urls[i], motto); registry.KindOf(err) != registry.Invalid || !strings.Contains(err.Error(), want) {
			t.Errorf("a member of the next cluster version, at n%d: %v: expected to be refused with %q", i+1, err, want)
		}
	}
	s.Run("cluster check --admin unix:xa/n1/data/admin.sock")

	// An operation with the unguarded field Forgotten gets into the Raft log. The old node must exit rather than diverge.
	s.Must(s.submit(urls[1], newCreateOpWith(t, "Forgotten")))
	expectN3Exits := func() {
		t.Helper()
		n3 := s.Running["xa/n3"]
		delete(s.Running, "xa/n3")
		n3.WaitForExitCode()
		const why = "upgrade this node to their release"
		if log := n3.CapturedOutput(); !strings.Contains(log, why) || !strings.Contains(log, "/record/Forgotten: unknown member") || n3.WaitForExitCode() <= 0 {
			t.Fatalf("n3 ended with code %d, want a failure that names the field and says %q; its log:\n%s", n3.WaitForExitCode(), why, log)
		}
	}

	expectN3Exits()
	w := s.startWriter(urls[:2])
	w.awaitMoreWrites()
	s.Program = s.current
	s.StartNode("xa/n3")
	expectN3Exits() // n3 cannot get past the entry with the unknown field

	// After its upgrade, n3 catches up.
	s.Program = next
	s.StartNode("xa/n3")
	s.RetryUntilOK(testkit.ConditionAsErrorFunc("n1 hears that all know the next cluster version", func() bool {
		o, _ := s.ClusterStatus()
		return len(o.Nodes) == 3 && !slices.ContainsFunc(o.Nodes, func(n wire.NodeStatus) bool {
			return n.MaxClusterVersion != state.MaxClusterVersion+1
		})
	}))

	s.Run("cluster upgrade --admin unix:xa/n1/data/admin.sock")
	s.Must(s.submit(urls[2], motto))
	ids := w.stop()
	s.Run("cluster check --admin unix:xa/n1/data/admin.sock")
	for _, url := range urls {
		s.expectResolves(url, ids)
	}
}
