package logsigner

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

// A cosignature with a post-quantum ML-DSA key counts towards the quorum, for the registry and for a client. The fake
// witness has no monitoring page, and signs with the library that other witnesses use.
func TestMLDSAWitnessCountsTowardsQuorum(t *testing.T) {
	t.Parallel()
	private, public, err := formats.GenerateMLDSAKey("witness.example")
	if err != nil {
		t.Fatal(err)
	}

	signer := rogue.Must(formats.NewSignerForCosignatureV1(private))
	r := rogue.New() // a test registry that has the passport r.Alice
	server := rogue.NewNode()
	defer server.Close()

	server.SetHandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			http.NotFound(w, r)
			return
		}

		// Blank lines separate the request's proof, checkpoint text and signatures. The reply is only the new signature
		// line.
		text := bytes.Split(rogue.Must(io.ReadAll(r.Body)), []byte("\n\n"))[1]
		signed := rogue.Must(note.Sign(&note.Note{Text: string(text) + "\n"}, signer))
		_, line, _ := bytes.Cut(signed, []byte("\n\n"))
		_, _ = w.Write(line)
	})

	trust := rogue.Must(proof.ParseTrust(fmt.Appendf(nil, "log %s\nwitness w %s %s\nquorum w", r.VerifierKey(), public, server.URL)))
	ws := NewWitnessClient(trust, nil, func(warning string) { t.Errorf("unexpected warning: %s", warning) })
	defer ws.Close()

	// As a new leader would, first check the published checkpoint with the witness. Then request a cosignature for v, the next
	// checkpoint.
	published, v := r.SealAndSnapshot(), r.SealAndSnapshot()
	if err := ws.ConfirmLogIsCurrent(t.Context(), LogConfirmationRequest{Next: v.Checkpoint, MaxSignedSize: v.Size, Published: published.Note}); err != nil {
		t.Fatal(err)
	}

	cosigned, signers := ws.RequestCosignatures(t.Context(), v.Checkpoint, fakeLog{}).AwaitCosignatures(t.Context())
	if !ws.trust.IsQuorum(signers) || !strings.Contains(cosigned, "— witness.example ") {
		t.Fatalf("got %.300s, want a quorum with the cosignature of witness.example", cosigned)
	}

	v.Note = cosigned
	if a, err := proof.Verify(v.RecordBundle(r.Alice, proof.Query{}), trust, nil, time.Now()); err != nil || a.Quorum != "w" {
		t.Errorf("verifying a bundle under that checkpoint: got %v, want the quorum w", err)
	}
}
