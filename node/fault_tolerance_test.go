package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// There is a warning if the loss of one machine would leave no healthy majority of voters. An empty expected text means no
// warning.
func TestWarningAppearsIfQuorumDependsOnOneMachine(t *testing.T) {
	t.Parallel()
	// Each word is one member's host. The members are named n1, n2 and so on. "!" marks an unhealthy member, and "+" a replica.
	for members, want := range map[string]string{
		"10.0.0.1 10.0.0.2 10.0.0.3":                    "",
		"10.0.0.1 10.0.0.2 10.0.0.3 10.0.0.4 !10.0.0.5": "",
		"10.0.0.1 10.0.0.1 10.0.0.2 10.0.0.2 10.0.0.3":  "",
		"10.0.0.1":                     "there is one voter",
		"10.0.0.1 10.0.0.2 +10.0.0.3":  "without the machine of n1,",
		"!10.0.0.1 10.0.0.2 10.0.0.3":  "is left (not healthy: n1)",
		"10.0.0.1 !10.0.0.2 !10.0.0.3": "even now (not healthy: n2, n3)",
		"10.0.0.1 10.0.0.2 10.0.0.2":   "the machine of n2 and n3,",
		// All loopback addresses are one machine.
		"127.0.0.2 localhost [::1]":  "all 3 voters run on one machine",
		"127.0.0.2 localhost ![::1]": "only n1 and n2 work, and they run on one machine (not healthy: n3)",
	} {
		var o wire.Overview
		for i, word := range strings.Fields(members) {
			o.Nodes = append(o.Nodes, wire.NodeStatus{Name: fmt.Sprint("n", i+1), Address: strings.TrimLeft(word, "!+") + ":7500",
				Voter: word[0] != '+', Healthy: word[0] != '!'})
		}
		if got := voterGroup(o).singlePointOfFailure(t.Context()); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", members, got, want)
		}
	}
}

func TestFaultToleranceExcludesVoterWithExpiredCertificate(t *testing.T) {
	t.Parallel()
	o := wire.Overview{Certificates: map[string]wire.NodeCertificate{"n3": {Expires: time.Now().Add(-time.Minute).Format(time.RFC3339)}}}
	for i := 1; i <= 3; i++ {
		address := fmt.Sprintf("10.0.0.%d:7500", i)
		o.Nodes = append(o.Nodes, wire.NodeStatus{Name: fmt.Sprint("n", i), Address: address, Voter: true, Healthy: true})
	}

	if got, want := voterGroup(o).singlePointOfFailure(t.Context()), "n3: its certificate has expired"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// readyHosts is a fake transport that responds to /readyz with 200 for the listed hosts, and with 502 otherwise.
type readyHosts map[string]bool

func (h readyHosts) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if !h[r.URL.Hostname()] || r.URL.Path != wire.PathReady {
		w.WriteHeader(http.StatusBadGateway)
	}
	return w.Result(), nil
}

// There is a warning if the loss of one machine would leave no ready endpoint. Only 10.0.0.1 and 10.0.0.2 are ready.
func TestWarningAppearsIfEndpointsDependOnOneMachine(t *testing.T) {
	t.Parallel()
	for urls, want := range map[string]string{
		"https://10.0.0.1 https://10.0.0.2/ https://10.0.0.3": "",
		"https://10.0.0.1":                       "without the machine of https://10.0.0.1, no endpoint in the root zone is left",
		"https://10.0.0.1 https://10.0.0.1:8443": "no endpoint",
		"https://10.0.0.1 https://10.0.0.3":      "(not ready: https://10.0.0.3); details: https://10.0.0.3: status 502",
	} {
		g := endpointGroup(strings.Fields(urls), readyHosts{"10.0.0.1": true, "10.0.0.2": true})
		if got := g.singlePointOfFailure(t.Context()); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", urls, got, want)
		}
	}
}
