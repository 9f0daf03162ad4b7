package server

import (
	"io"
	"log/slog"
	"testing"

	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/registry/jws"
)

// A server that is not ready gets no requests, so treating a busy ssh-agent as a failure would cause an outage.
func TestBusySSHAgentDoesNotFailReadiness(t *testing.T) {
	for refusal, ready := range map[error]bool{keyfile.ErrAgentBusy: true, io.EOF: false} {
		key := jws.ExternalKey(jws.PublicKey{}, func([]byte) ([]byte, error) { return nil, refusal })
		p := &signerProbe{keys: []jws.PrivateKey{key}, log: slog.New(slog.DiscardHandler)}
		p.probe()
		if err := p.err(); (err == nil) != ready {
			t.Errorf("after %q, the probe reports %v, want ready: %t", refusal, err, ready)
		}
	}
}
