package node

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

// A node's configured node list must contain every voter with its correct address. It may contain a node that is still joining,
// but no replica or unknown node. An empty "want" means that the list is correct.
func TestOutdatedVoterListIsDetected(t *testing.T) {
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

		if got, nonVoter := listMistakes(listed, members); got != want || nonVoter != strings.Contains(want, "not a voter") {
			t.Errorf("%s: got %q, %t, want %q", list, got, nonVoter, want)
		}
	}
}

// A profile holds the settings that a node reports. Differences between voters cause a warning (log-host) or a note
// (election-timeout, by default 500 ms). Replicas are not compared, and the voter "old" reports no profile.
func TestSettingDifferencesBetweenVotersAreReported(t *testing.T) {
	t.Parallel()
	o := wire.Overview{Nodes: []wire.NodeStatus{
		{Name: "n1", Voter: true}, {Name: "n2", Voter: true}, {Name: "old", Voter: true, Healthy: true}, {Name: "r1", Replica: true},
	}}

	profileOf := func(c Config) peerrpc.NodeProfile { return (&Node{config: c.withDefaults()}).profile() }
	addProfiles(&o, map[string]peerrpc.NodeProfile{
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

// Voters compare their shared settings as strings, so a format change would show as a difference during a rolling upgrade. These
// are the strings of release 0.20.0. Settings added later need no entry.
func TestSharedSettingsFormatIsStableAcrossReleases(t *testing.T) {
	t.Parallel()
	defaults := map[string]string{
		"checkpoint-key": "", "log-host": "", "witnesses": "", "zone-root": "", "zone": "", "manual-founding": "false",
		"election-timeout": "500ms", "remove-dead-after": "-1s", "scrub-every": "1h0m0s", "erase-within": "168h0m0s",
		"min-free": "268435456", "log-bytes": "268435456", "requests-per-second": "1000", "creations-per-hour": "100",
		"limit-loopback": "false", "trusted-proxies": "", "creations-by-network": "", "withhold": "",
	}
	first, second := netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("2001:db8::/32")

	for _, tt := range []struct {
		config Config
		want   map[string]string
	}{
		{Config{}, defaults},
		{Config{RemoveDeadAfter: -time.Second}, defaults},
		{Config{Dev: true}, map[string]string{"log-host": TrialLogHost}},
		{Config{ScrubEvery: 2 * time.Hour}, map[string]string{"erase-within": "168h0m0s (with scrub-every alone)"}},
		{
			Config{
				LogHost: "a.example", Zone: []string{"https://b.example", "/a"}, ZoneRoot: "1.root.json", ManualFounding: true,
				ElectionTimeout: 1500 * time.Millisecond, RemoveDeadAfter: time.Hour, EraseWithin: time.Hour,
				MinFree: 1 << 30, LogBytes: 1 << 20, RequestsPerSecond: -1, CreationsPerHour: 2_000_000, LimitLoopback: true,
				TrustedProxies:     []netip.Prefix{second, first},
				CreationsByNetwork: []lookup.NetworkCreationLimit{{Network: second, PerHour: -1}, {Network: first, PerHour: 5}},
				Withhold:           []wire.Withholding{{ID: "did:b", Reference: "order 2"}, {ID: "did:a", Reference: "1"}},
			},
			map[string]string{
				"log-host": "a.example", "zone": "https://b.example /a", "zone-root": "set", "manual-founding": "true",
				"election-timeout": "1.5s", "remove-dead-after": "1h0m0s", "scrub-every": "20m0s", "erase-within": "1h0m0s",
				"min-free": "1073741824", "log-bytes": "1048576", "requests-per-second": "-1", "creations-per-hour": "2000000",
				"limit-loopback": "true", "trusted-proxies": "2001:db8::/32 10.0.0.0/8",
				"creations-by-network": "10.0.0.0/8=5 2001:db8::/32=-1", "withhold": "did:a=1 did:b=order 2",
			},
		},
	} {
		shared := (&Node{config: tt.config.withDefaults()}).sharedSettings()
		for name, want := range tt.want {
			if got, ok := shared[name]; !ok || got != want {
				t.Errorf("%s: got %q (shared: %t), want %q", name, got, ok, want)
			}
		}
	}
}
