package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry"
)

// If a policy lists checkpoint keys, they must all be in the root zone. One of them must also be a current key of the published
// log. Each case gives that log's origin, the policy's keys, and the expected error. An empty error means success.
func TestPolicyMustListCheckpointKeyOfCurrentLog(t *testing.T) {
	t.Parallel()
	// Checkpoint keys in the root zone. Each begins with the origin of its log.
	const (
		present = "xa.example/xa+1+a"
		ended   = "xa.example/xa+2+b"
		next    = "xa.example/xa/7+3+c"
	)

	c := &federation.Country{Code: "xa", Logs: []federation.Log{{Key: present}, {Key: ended, Ended: true}, {Key: next}}}
	for _, tc := range []struct {
		origin  string
		keys    []string
		refusal string
	}{
		{"xa.example/xa", nil, ""},
		{"xa.example/xa", []string{ended, present, next}, ""},
		{"xa.example/xa", []string{ended}, "lists no checkpoint key"}, // the key is no longer current
		{"xa.example/xa", []string{next}, "lists no checkpoint key"},  // the key is for another log
		{"", []string{next}, ""},                                      // no origin: a restored registry has published nothing yet

		// The second key is not in the root zone.
		{"xa.example/xa", []string{present, "xa.example/xa+4+d"}, "add xa.example/xa+4+d to logs"},
	} {
		err := checkAdmitted(c, &registry.Policy{Checkpoint: tc.keys}, tc.origin)
		if (err == nil) != (tc.refusal == "") || !strings.Contains(fmt.Sprint(err), tc.refusal) {
			t.Errorf("%v for the log %q: got %v, want %q", tc.keys, tc.origin, err, tc.refusal)
		}
	}
}
