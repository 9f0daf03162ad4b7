package notary

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	formats "github.com/transparency-dev/formats/note"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/proof"
)

// The witness has no monitoring page, and signs with the library that other witnesses use.
func TestMLDSAWitnessCountsTowardsQuorum(t *testing.T) {
	t.Parallel()
	private, public, err := formats.GenerateMLDSAKey("witness.example")
	signer, r, server := rogue.Must(formats.NewSignerForCosignatureV1(rogue.Must(private, err))), rogue.New(), rogue.NewNode()
	defer server.Close()
	server.Answer(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			http.NotFound(w, r)
			return
		}
		text := bytes.Split(rogue.Must(io.ReadAll(r.Body)), []byte("\n\n"))[1]
		_, line, _ := bytes.Cut(rogue.Must(note.Sign(&note.Note{Text: string(text) + "\n"}, signer)), []byte("\n\n"))
		_, _ = w.Write(line)
	})
	trust := rogue.Must(proof.ParseTrust(fmt.Appendf(nil, "log %s\nwitness w %s %s\nquorum w", r.Key(), public, server.URL)))
	ws := NewWitnesses(trust, nil, func(warning string) { t.Error(warning) })
	defer ws.Close()
	published, v := r.Seal(), r.Seal()
	if err := ws.Consult(t.Context(), Consultation{Next: v.Checkpoint, Inherited: v.Size, Published: published.Note}); err != nil {
		t.Fatal(err)
	}
	cosigned, quorum := ws.Ask(t.Context(), v.Checkpoint, fakeLog{}).Wait(t.Context())
	if !quorum || !strings.Contains(cosigned, "— witness.example ") {
		t.Fatalf("no quorum: %.300s", cosigned)
	}
	v.Note = cosigned
	if a, err := proof.Verify(v.Bundle(r.Alice, proof.Query{}), trust, nil, time.Now()); err != nil || a.Quorum != "w" {
		t.Errorf("a bundle under that checkpoint: %v", err)
	}
}
