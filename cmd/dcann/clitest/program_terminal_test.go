package clitest

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/wire"
)

// This test puts control characters into each text field of a registry's responses. None may reach the terminal.
func TestControlCharactersInRegistryResponsesAreEscaped(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const evil = "x\x1b]0;evil\x07\u009b2J\u202e\r\nforged: line"
		const id = "did:dcann:xz:bciqcn66knvkrtm4yq4yxhpgnpgtpk5fmm6yfrrqyo6vb2pd5wkvf3da"
		answer := func(w http.ResponseWriter, status int, mediaType string, v any) {
			text, err := wire.Encode(v)
			if err != nil {
				t.Error(err)
			}
			if mediaType != wire.TypeNDJSON { // the NDJSON handler sets the header itself, and writes several lines
				w.Header().Set("Content-Type", mediaType)
				w.WriteHeader(status)
			}
			_, _ = w.Write(append(text, '\n'))
		}

		const date = "2026-01-01T00:00:00Z"
		record := map[string]any{
			"id": id, "kind": evil, "status": evil, "head": evil, "seq": 1, "created": date, "updated": date,
			"record": map[string]any{
				"rotation":  []string{evil},
				"keys":      []any{map[string]any{"id": evil, "key": evil, "use": []string{evil}}},
				"strands":   []any{},
				"name":      evil,
				"roles":     []string{evil},
				"domain":    evil,
				"endpoints": []any{map[string]any{"url": evil, "protocol": evil}},
			},
			"organisation": map[string]any{"status": evil, "epoch": 1, "reason": evil, "since": date},
			"strands": []any{
				map[string]any{"id": evil, "withheld": evil, "provider": evil, "class": []string{evil}, "tags": []string{evil}},
			},
		}

		mux := http.NewServeMux()
		mux.HandleFunc(wire.PathRecords, func(w http.ResponseWriter, _ *http.Request) { answer(w, 200, wire.TypeJSON, record) })
		mux.HandleFunc(wire.PathOrganisations, func(w http.ResponseWriter, _ *http.Request) {
			answer(w, 200, wire.TypeJSON, map[string]any{"organisations": []any{record}, "next": evil})
		})
		mux.HandleFunc(wire.PathResolve, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", wire.TypeNDJSON)
			answer(w, 200, wire.TypeNDJSON, map[string]any{"id": id, "status": 200, "record": record})
			answer(w, 200, wire.TypeNDJSON,
				map[string]any{"id": id, "status": 404, "problem": map[string]any{"status": 404, "detail": evil}})
		})
		mux.HandleFunc(wire.PathRegistry, func(w http.ResponseWriter, _ *http.Request) {
			answer(w, 404, wire.TypeProblem, map[string]any{"type": wire.ProblemBase + "not-found", "status": 404, "detail": evil})
		})
		server := newServer(mux)
		defer server.Close()

		for _, args := range [][]string{
			{"passport", "show", id}, {"org", "list", "--limit", "1"}, {"resolve", id, id}, {"passport", "history", id},
		} {
			var out, errs bytes.Buffer
			run(t.Context(), append(args, "--registry", server.URL), strings.NewReader(""), &out, &errs, nil)
			text := out.String() + errs.String()
			if !strings.Contains(text, `x\x1b]0;evil\a\u009b2J\u202e\r\nforged: line`) {
				t.Errorf("dcann %v printed %q: expected the registry's text, escaped", args, text)
			}
			if i := strings.IndexAny(text, "\x1b\x07\r\u009b\u202e"); i >= 0 || strings.Contains(text, "\nforged") {
				t.Errorf("dcann %v printed %q: expected no raw control character", args, text)
			}
		}
	})
}

func TestWatchEscapesControlCharactersInEvents(t *testing.T) {
	t.Parallel()
	evil := wire.Event{Cursor: wire.Cursor{Next: 1}, Type: "x\x1b]0;evil\x07\u009b2J\u202e\r\nforged: line"}
	node := rogue.NewNode()
	defer node.Close()
	node.SetHandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", wire.TypeNDJSON)
		if node.Requests.Load() == 1 {
			_, _ = w.Write(append(rogue.Must(wire.Encode(evil)), '\n'))
		}
	})

	runAt(t, node.URL, "watch", "--until-now").expect(program.ExitOK, "forged: line", "!\x1b", "!\nforged")
}
