package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry"
)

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
		{"xa.example/xa", []string{ended}, "lists no checkpoint key"},
		{"xa.example/xa", []string{next}, "lists no checkpoint key"},
		{"", []string{next}, ""}, // after a restore, nothing is published before this policy
		{"xa.example/xa", []string{present, "xa.example/xa+4+d"}, "add xa.example/xa+4+d to logs"},
	} {
		err := checkAdmitted(c, &registry.Policy{Checkpoint: tc.keys}, tc.origin)
		if (err == nil) != (tc.refusal == "") || !strings.Contains(fmt.Sprint(err), tc.refusal) {
			t.Errorf("%v for the log %q: got %v, want %q", tc.keys, tc.origin, err, tc.refusal)
		}
	}
}
