package node

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

// A node's configured list of nodes must have every voter at its right address. It may have a node that is still joining,
// but no replica or unknown node. An empty want means no mistake.
func TestProfileListMistakes(t *testing.T) {
	t.Parallel()
	members := []wire.NodeStatus{
		{Name: "n1", Address: "a:1", Voter: true},
		{Name: "n2", Address: "b:1", Voter: true},
		{Name: "joining", Address: "c:1"},
		{Name: "r1", Address: "d:1", Replica: true},
	}
	for list, want := range map[string]string{
		"n2=b:1 n1=a:1":             "",
		"n1=a:1 n2=b:1 joining=c:1": "",
		"n1=a:1 n2=b:1 r1=d:1":      "r1 is not a voter",
		"n1=a:1 n0=b:1":             "n2 is missing; n0 is not a voter",
		"n1=a:1 n2=b:2":             "it has n2 at b:2, and the leader at b:1",
		"n1=a:1":                    "n2 is missing; it lists only n1, which could bootstrap a second registry on a new machine",
	} {
		var listed []peerrpc.Peer
		for word := range strings.FieldsSeq(list) {
			name, address, _ := strings.Cut(word, "=")
			listed = append(listed, peerrpc.Peer{Name: name, Address: address})
		}

		if got := listMistakes(listed, members); got != want {
			t.Errorf("%s: got %q, want %q", list, got, want)
		}
	}
}

// A profile is the settings that a node reports. Differences between voters give a warning (log-host) or a note
// (election-timeout, by default 500 ms). Replicas are not compared, and the voter "old" reports no profile.
func TestProfileDifferences(t *testing.T) {
	t.Parallel()
	o := wire.Overview{Nodes: []wire.NodeStatus{
		{Name: "n1", Voter: true}, {Name: "n2", Voter: true}, {Name: "old", Voter: true, Healthy: true}, {Name: "r1", Replica: true},
	}}

	profileOf := func(c Config) peerrpc.Profile { return (&Node{config: c.withDefaults()}).profile() }
	addProfiles(&o, map[string]peerrpc.Profile{
		"n1": profileOf(Config{LogHost: "a.example", RequestsPerSecond: 1000}), // the default, spelled out
		"n2": profileOf(Config{ElectionTimeout: time.Second}),
		"r1": profileOf(Config{RequestsPerSecond: -1}),
	})

	warnings := []string{"the setting log-host differs between voters: a.example on n1; not set on n2"}
	notes := []string{
		"old: its settings are not checked: it did not answer",
		"the setting election-timeout differs between voters: 1s on n2; 500ms on n1",
	}
	if !slices.Equal(o.Warnings, warnings) || !slices.Equal(o.Notes, notes) {
		t.Errorf("got the warnings %q and notes %q, want %q and %q", o.Warnings, o.Notes, warnings, notes)
	}
}
