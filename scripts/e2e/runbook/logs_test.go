//go:build e2e && linux

package runbook

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// warnings matches the WARN and ERROR lines of a server log.
var warnings = regexp.MustCompile(`(?m)^.* level=(WARN|ERROR) .*$`)

// awaitLog waits until a line of the server's log matches pattern.
func awaitLog(s *sitetest.Site, name, pattern string) {
	s.T.Helper()
	line := regexp.MustCompile(pattern)
	s.RetryUntilOK(func() error {
		if !line.MatchString(s.Running[name].CapturedOutput()) {
			return fmt.Errorf("%s has not logged %s", name, pattern)
		}
		return nil
	})
}

// Replacing a node must log no warning, but a dead voter must cause one.
func TestReplacingNodeCausesNoWarning(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newSite(t)
	s.Env = append(s.Env, "DCANN_ELECTION_TIMEOUT=2s") // a long timeout, because the machine may be busy
	urls := s.InitCluster("xa", 3)
	for _, node := range []string{"xa/n1", "xa/n2", "xa/n3"} {
		s.StartNode(node)
		awaitLog(s, node, "waiting to start")
	}
	for node := range s.Running {
		awaitLog(s, node, "msg=ready")
	}
	s.AwaitHealthy(urls)
	s.RetryUntilOK(func() error { return s.TryMakeLeader("n1") })

	address := s.FreeAddress()
	s.Run("cluster init --dir xa --add n4=%s,%s", address, s.FreeAddress())
	s.StartNode("xa/n4")
	awaitLog(s, "xa/n1", `msg="connection refused" .*peer=n4`)
	s.Run("cluster join --config xa/n1/node.yaml n4=%s", address)
	awaitLog(s, "xa/n1", `level=INFO msg="member joined" component=cluster member=n4 address=`+address)

	removed := s.Running["xa/n1"]
	s.Run("cluster remove --yes --config xa/n2/node.yaml n1")
	awaitLog(s, "xa/n1", `level=INFO msg="node removed" component=cluster member=n1`)
	s.StopServer("xa/n1", syscall.SIGTERM)
	s.Run("cluster check --config xa/n2/node.yaml")

	logs := removed.CapturedOutput()
	for _, node := range s.Running {
		logs += node.CapturedOutput()
	}
	if found := warnings.FindAllString(logs, -1); found != nil {
		t.Errorf("a healthy cluster has logged:\n%s", strings.Join(found, "\n"))
	}

	s.StopServer("xa/n4", syscall.SIGKILL)
	s.RetryUntilOK(func() error {
		if !strings.Contains(s.Running["xa/n2"].CapturedOutput()+s.Running["xa/n3"].CapturedOutput(), `level=WARN msg="member unreachable"`) {
			return errors.New("no node warns about the dead voter")
		}
		return nil
	})
}
