//go:build e2e

package released_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// warnings matches the lines of a log that need a person.
var warnings = regexp.MustCompile(`(?m)^.* level=(WARN|ERROR) .*$`)

// awaitLog waits until a line of the server's log matches pattern.
func (s *site) awaitLog(name, pattern string) {
	s.t.Helper()
	line := regexp.MustCompile(pattern)
	s.await(func() error {
		if !line.MatchString(s.running[name].Log()) {
			return fmt.Errorf("%s has not logged %s", name, pattern)
		}
		return nil
	})
}

// Replacing a node needs nobody's attention, but a dead voter does.
func TestJoinAndRemovalLogNoWarning(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.env = append(s.env, "DCANN_ELECTION_TIMEOUT=2s") // the machine may be busy
	urls := s.initCluster("xa", 3)
	for _, node := range []string{"xa/n1", "xa/n2", "xa/n3"} {
		s.serve(node)
		s.awaitLog(node, "waiting to begin")
	}
	for node := range s.running {
		s.awaitLog(node, "msg=ready")
	}
	s.awaitHealthy(urls)
	s.await(func() error { return s.ensureLeader("n1") })

	address := s.address()
	s.run("cluster init --dir xa --add n4=%s,%s", address, s.address())
	s.serve("xa/n4")
	s.awaitLog("xa/n1", `msg="connection refused" .*peer=n4`)
	s.run("cluster join --config xa/n1/node.yaml n4=%s", address)
	s.awaitLog("xa/n1", `level=INFO msg="member joined" component=cluster member=n4 address=`+address)

	removed := s.running["xa/n1"]
	s.run("cluster remove --config xa/n2/node.yaml n1")
	s.awaitLog("xa/n1", `level=INFO msg="node removed" component=cluster member=n1`)
	s.stopServer("xa/n1", syscall.SIGTERM)
	s.run("cluster check --config xa/n2/node.yaml")

	logs := removed.Log()
	for _, node := range s.running {
		logs += node.Log()
	}
	if found := warnings.FindAllString(logs, -1); found != nil {
		t.Errorf("a healthy cluster has logged:\n%s", strings.Join(found, "\n"))
	}

	s.stopServer("xa/n4", syscall.SIGKILL)
	s.await(func() error {
		if !strings.Contains(s.running["xa/n2"].Log()+s.running["xa/n3"].Log(), `level=WARN msg="member unreachable"`) {
			return errors.New("no node warns about the dead voter")
		}
		return nil
	})
}

// During an upgrade, causes cross the network as text in both directions. Either release must name the same cause in public,
// and keep the operator's details to itself.
func TestMixedClusterReportsSameCauses(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		urls := s.initCluster("xa", 3)
		programs := []string{s.old, s.current}
		for i, program := range programs {
			s.dcann = program
			s.serve(fmt.Sprintf("xa/n%d", i+1))
		}
		for _, url := range urls[:2] {
			s.awaitCause(url, "n3 (connection refused)")
		}

		s.serve("xa/n3")
		s.awaitHealthy(urls)

		// A node of each release waits to join. The members of both releases refuse it.
		for i, program := range programs {
			s.dcann = program
			public := s.address()
			s.run("cluster init --dir xa --add n%d=%s,%s", i+4, s.address(), public)
			s.serve(fmt.Sprintf("xa/n%d", i+4))
			s.awaitCause("http://"+public, "n1 (it does not know this node as a member), n2 (it does not know this node as a member)")
		}

		s.stopServer("xa/n3", syscall.SIGKILL)
		for _, url := range urls[:2] {
			s.awaitCause(url, "n3 (connection refused)")
		}
	})
}

// operatorDetails matches what a public response must not have.
var operatorDetails = regexp.MustCompile(`details:|127\.\d+\.\d+\.\d+|/site-|cannot be reached at|it refused`)

// awaitCause waits until the node's /readyz has want, and checks each response for an operator's details.
func (s *site) awaitCause(url, want string) {
	s.t.Helper()
	s.await(func() error {
		_, body, err := get(url + "/readyz")
		if operatorDetails.MatchString(body) {
			s.t.Fatalf("%s/readyz shows an operator's details: %s", url, body)
		}
		if err == nil && !strings.Contains(body, want) {
			err = fmt.Errorf("%s/readyz says %s, want %q", url, body, want)
		}
		return err
	})
}
