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

func TestFilesOfTheZone(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		dir, long := federation.Dir(t.TempDir()), []byte(`{"a":"`+strings.Repeat("b", 200_000)+`"}`)
		if err := dir.Write(federation.File{Name: "1.root.json", Text: long}, federation.File{Name: "key.pem", Text: long}); err != nil {
			t.Fatal(err)
		}
		f := newServer(t, setting{api: func(c *Config) { c.ZoneFile = dir.Open }})
		if a := f.get(wire.PathZone+"1.root.json").want(t, http.StatusOK); !bytes.Equal(a.body, long) {
			t.Errorf("%d bytes of %d", len(a.body), len(long))
		}
		for _, name := range []string{"2.root.json", "key.pem", "..%2F" + filepath.Base(string(dir)) + "%2F1.root.json"} {
			f.get(wire.PathZone+name).problem(t, registry.NotFound)
		}
	})
}

func TestAZoneVersionIsAnEvent(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		f, d := newDriven(t)
		role := registry.RoleVersion{Version: 3, SHA256: strings.Repeat("a", 64)}
		p, err := f.store.ZoneProposal(registry.ZoneVersion{Root: role, Targets: role})
		if err != nil {
			t.Fatal(err)
		}
		d.apply(t, p)
		if e := ndjson[wire.Event](t, f.get(wire.EventsPath(wire.Cursor{}, 0, false)).body)[1]; e.Type != "zone" ||
			e.Zone.Targets != role {
			t.Errorf("%+v", e)
		}
	})
}
