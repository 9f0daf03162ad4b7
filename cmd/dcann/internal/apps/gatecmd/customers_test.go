package gatecmd

import (
	"encoding/json/v2"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/registry"
)

// breakingGate starts a fake gate that responds to a request for the customer list with answers[request.After]. If that text is
// an incomplete JSON array, the gate then aborts the connection.
func breakingGate(t *testing.T, answers map[registry.ID]string) *operator {
	dir, err := os.MkdirTemp("", "gate") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })

	socket := filepath.Join(dir, "admin")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}

	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in admin.Request
		_ = json.UnmarshalRead(r.Body, &in)
		w.Header().Set("Trailer", adminrpc.ErrorTrailer)
		_, _ = io.WriteString(w, answers[in.After])
		if text := answers[in.After]; text[len(text)-1] != ']' {
			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		}
	})}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return &operator{Session: new(program.Session), client: adminrpc.Client{Address: "unix:" + socket, IsGate: true}}
}

func TestCustomerListResumesAfterTruncatedResponse(t *testing.T) {
	o := breakingGate(t, map[registry.ID]string{"": `[{"passport":"a"},{"passport":"b"},{"pass`, "b": `[{"passport":"c"}]`})
	all, err := fetchCustomers(t.Context(), o, "2026-07")

	var got []registry.ID
	for _, c := range all {
		got = append(got, c.Passport)
	}
	if fmt.Sprint(got) != "[a b c]" || err != nil {
		t.Errorf("got %v and %v, want a, b and c", got, err)
	}
}

func TestCustomerListFailsIfRetryMakesNoProgress(t *testing.T) {
	o := breakingGate(t, map[registry.ID]string{"": `[{"passport":"a"},`, "a": `[`})
	if all, err := fetchCustomers(t.Context(), o, "2026-07"); all != nil || err == nil {
		t.Errorf("got %v and %v, want only an error", all, err)
	}
}
