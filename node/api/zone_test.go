package api

import (
	"bytes"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A node serves the root zone's files, and nothing else from their directory.
func TestOnlyRootZoneFilesAreServed(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		dir := federation.Dir(t.TempDir())
		content := []byte(`{"a":"` + strings.Repeat("b", 200_000) + `"}`)
		if err := dir.Write(federation.File{Name: "1.root.json", Text: content}, federation.File{Name: "key.pem", Text: content}); err != nil {
			t.Fatal(err)
		}
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.ZoneFile = dir.Open }})
		if a := f.get(wire.PathZone+"1.root.json").want(t, http.StatusOK); !bytes.Equal(a.body, content) {
			t.Errorf("got %d bytes, want the file's %d", len(a.body), len(content))
		}

		// The names are a missing file, an existing file that is not part of the zone, and a path through the parent directory.
		for _, name := range []string{"2.root.json", "key.pem", "..%2F" + filepath.Base(string(dir)) + "%2F1.root.json"} {
			f.get(wire.PathZone+name).problem(t, registry.NotFound)
		}
	})
}

// When the registry records a version of the root zone, the event stream carries an event of type "zone". The fixture's log
// begins with its policy, so this is the second event.
func TestRootZoneVersionAppearsInEvents(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f, d := newManualFixture(t)
		role := registry.RoleVersion{Version: 3, SHA256: strings.Repeat("a", 64)}
		p, err := f.store.ZoneProposal(registry.ZoneVersion{Root: role, Targets: role})
		if err != nil {
			t.Fatal(err)
		}
		d.apply(t, p)
		events := ndjson[wire.Event](t, f.get(wire.EventsPath(wire.Cursor{}, 0, false)).body)
		if e := events[1]; e.Type != "zone" || e.Zone.Targets != role {
			t.Errorf("the event after the policy is %+v, want type zone with the targets %+v", e, role)
		}
	})
}
