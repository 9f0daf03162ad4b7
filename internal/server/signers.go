package server

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/jws"
)

// A working key is probed rarely, because a hardware security module may count or bill each signature.
const (
	signerProbeInterval = 10 * time.Second
	signerRetryInterval = time.Second
)

// signerProbeText is not a valid JWS, JSON document or checkpoint, so its signature cannot be misused.
const signerProbeText = "dcann tests that this key can sign"

// signerProbe makes test signatures with the keys that a server has in an ssh-agent.
type signerProbe struct {
	keys []jws.PrivateKey
	log  *slog.Logger

	failure atomic.Pointer[error] // nil while all keys can sign
}

// err returns why the last probe failed, or nil. It never waits for the agent.
func (p *signerProbe) err() error {
	if failure := p.failure.Load(); failure != nil {
		return *failure
	}
	return nil
}

// The method probe makes a test signature with each key. It logs when signing starts to fail, and when signing recovers.
func (p *signerProbe) probe() {
	for _, key := range p.keys {
		_, err := key.Sign([]byte(signerProbeText))
		if errors.Is(err, keyfile.ErrAgentBusy) { // a busy agent is not a failure, so the server stays ready
			p.log.Warn("the server refuses some requests that need a signature", "error", err)
		} else if err != nil {
			if before := p.failure.Swap(&err); before == nil {
				p.log.Error("the server cannot sign", "error", err)
			}
			return
		}
	}

	if before := p.failure.Swap(nil); before != nil {
		p.log.Info("the server can sign again")
	}
}

// The method run repeats the probe until ctx is done.
func (p *signerProbe) run(ctx context.Context) {
	for timeutil.Sleep(ctx, p.interval()) {
		p.probe()
	}
}

func (p *signerProbe) interval() time.Duration {
	if p.err() != nil {
		return signerRetryInterval
	}
	return signerProbeInterval
}
