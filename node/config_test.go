package node

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// Validate accepts good settings. For a bad setting, the error names the setting or its value, and says what is expected.
func TestConfigErrorIdentifiesInvalidSetting(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		config Config
		want   []string // expected substrings of the error; none if the config is valid
	}{
		{"defaults", Config{}, nil},
		{"dev", Config{Dev: true, Country: "xz", RecoveryWindow: time.Second}, nil},
		{"a real country needs no policy file later", Config{Country: "fr"}, nil},
		{"http with a port out of range", Config{HTTP: "localhost:99999"}, []string{"http", "99999", "65535"}},
		{"cache negative", Config{CacheBytes: -5}, []string{"'cache-bytes' is -5"}},
		{"cache too small", Config{CacheBytes: 1<<20 - 1}, []string{"'cache-bytes' is 1048575", "at least 1MiB"}},
		{"small cache", Config{CacheBytes: 1 << 20}, nil},
		{
			"remove-dead-after too short",
			Config{RemoveDeadAfter: 29 * time.Second},
			[]string{"'remove-dead-after' is 29s", "at least 30s", "never"},
		},
		{"shortest remove-dead-after", Config{RemoveDeadAfter: 30 * time.Second}, nil},
		{"remove-dead-after disabled", Config{RemoveDeadAfter: -1}, nil},
		{"http without port", Config{HTTP: "localhost"}, []string{"http", "localhost"}},
		{"half a certificate", Config{TLSCert: "c.pem"}, []string{"tls-cert", "c.pem", "tls-key", `""`}},
		{"dev and a policy", Config{Dev: true, Policy: "p.jwt"}, []string{"dev", "p.jwt"}},
		{"dev in a real country", Config{Dev: true, Country: "fr"}, []string{"dev", "fr", "user-assigned"}},
		{"window without dev", Config{RecoveryWindow: time.Hour}, []string{"recovery-window", "1h0m0s", "dev"}},
		{"window of half a second", Config{Dev: true, RecoveryWindow: 500 * time.Millisecond}, []string{"500ms", "whole seconds"}},
		{"window of a year", Config{Dev: true, RecoveryWindow: 9000 * time.Hour}, []string{"9000h", "720h"}},
		{"no country", Config{Country: "France"}, []string{"France"}},
		{"admin on all interfaces", Config{Admin: "0.0.0.0:7401"}, []string{"0.0.0.0:7401", "loopback"}},
		{"admin without address", Config{Admin: "here"}, []string{"here", "unix:"}},
		{"admin on loopback", Config{Admin: "[::1]:7401"}, nil},
		{"no admin", Config{Admin: AdminSocketDisabled}, nil},
		{"socket path too long", Config{Admin: "unix:/" + strings.Repeat("x", 200)}, []string{"103 bytes"}},
		{"invalid name", Config{Name: "N 1"}, []string{`name "N 1": expected 1 to 63`}},
		{"election timeout too long", Config{ElectionTimeout: 5 * time.Second}, []string{"election-timeout is 5s"}},
		{
			"election timeout too short",
			Config{ElectionTimeout: time.Millisecond},
			[]string{"'election-timeout' is 1ms: expected at least 50ms"},
		},
		{
			"wildcard node address",
			clusterConfig(Config{NodeAddress: "0.0.0.0:7500"}),
			[]string{`node-address "0.0.0.0:7500": expected an address at which`},
		},
		{"listens on all", clusterConfig(Config{NodeListen: "0.0.0.0:7500"}), nil},
		{"no members", clusterConfig(Config{Nodes: []peerrpc.Peer{}}), []string{"'node' is empty"}},
		{
			"a member twice",
			clusterConfig(Config{Nodes: []peerrpc.Peer{{Name: "n1", Address: "a:1"}, {Name: "n1", Address: "a:2"}}}),
			[]string{"the member n1 is named twice"},
		},
		{
			"two at an address",
			clusterConfig(Config{Nodes: []peerrpc.Peer{{Name: "n1", Address: "a:1"}, {Name: "n2", Address: "a:1"}}}),
			[]string{"the members n1 and n2 are both at a:1"},
		},
		{
			"a member of a bad name",
			clusterConfig(Config{Nodes: []peerrpc.Peer{{Name: "n1", Address: "a:1"}, {Name: "N2", Address: "a:2"}}}),
			[]string{`node N2=a:2: the name is "N2"`},
		},
		{"a replica that founds", clusterConfig(Config{Replica: true}), []string{"replica, but n1 is among"}},
		{"negative delay", Config{ShutdownDelay: -1}, []string{"shutdown-delay", "0s to 1h"}},
		{"negative grace", Config{ShutdownGrace: -1}, []string{"shutdown-grace", "negative"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			tt.config.Data = "d"
			err := tt.config.Validate()
			if len(tt.want) == 0 {
				if err != nil {
					t.Fatalf("got %v, want a valid configuration", err)
				}
				return
			}
			if !errors.Is(err, registry.Invalid) {
				t.Fatalf("got %v, want kind invalid", err)
			}

			for _, part := range tt.want {
				if !strings.Contains(err.Error(), part) || strings.Contains(err.Error(), "cluster:") {
					t.Errorf("got %q, want it to contain %q and no package prefix", err, part)
				}
			}
		})
	}
}

func TestConfigRequiresDataDirectory(t *testing.T) {
	t.Parallel()
	if err := (Config{}).Validate(); !errors.Is(err, registry.Invalid) {
		t.Errorf("got %v, want kind invalid", err)
	}
}

// clusterConfig fills in c to make it a valid configuration for a clustered node.
func clusterConfig(c Config) Config {
	c.Name = "n1"
	c.NodeCert = "c"
	c.NodeKey = "k"
	c.NodeCA = "a"
	if c.NodeListen == "" {
		c.NodeListen = "127.0.0.1:7500"
	}
	if c.Nodes == nil {
		c.Nodes = []peerrpc.Peer{{Name: "n1", Address: "127.0.0.1:7500"}}
	}
	return c
}
