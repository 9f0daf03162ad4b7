package clitest

import (
	"encoding/json"
	"io"
	"net/http"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// listServer starts a fake registry for batch lookups, and returns its URL. The registry calls answer() for each identifier. The
// callback's argument n is the identifier's position across all batches, starting at 1.
func listServer(t *testing.T, answer func(n int, id string) wire.ResolveLine) string {
	t.Helper()
	n := 0
	server := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var ids []string
		body, err := io.ReadAll(r.Body)
		if err != nil || json.Unmarshal(body, &ids) != nil || len(ids) > wire.MaxResolve {
			t.Errorf("asked for %d identifiers, %v: expected a JSON list of at most %d", len(ids), err, wire.MaxResolve)
		}

		w.Header().Set("Content-Type", wire.TypeNDJSON)
		for _, id := range ids {
			n++
			line, err := wire.Encode(answer(n, id))
			if err != nil {
				t.Error(err)
			}
			_, _ = w.Write(append(line, '\n'))
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func foundLine(_ int, id string) wire.ResolveLine {
	record := &wire.Record{ID: registry.ID(id), Kind: registry.Passport, Status: registry.Active}
	return wire.ResolveLine{ID: id, Status: http.StatusOK, Record: record}
}

func refusedLine(kind registry.Kind, id string) wire.ResolveLine {
	p := wire.ProblemOf(registry.Errorf(kind, "no"))
	return wire.ResolveLine{ID: id, Status: p.Status, Problem: &p}
}
