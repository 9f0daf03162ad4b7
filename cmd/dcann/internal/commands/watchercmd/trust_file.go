package watchercmd

import (
	"cmp"
	"context"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/proof"
)

// This file keeps a witness or an auditor on the current content of its trust file, so that a key rotation needs no restart.

// readTrust reads the file of --trust, or else the wallet's.
func readTrust(a *program.Session, parse func([]byte) (*proof.Trust, error)) (*proof.Trust, error) {
	text, path, err := cli.TrustText(a)
	if err != nil {
		return nil, err
	}
	trust, err := parse(text)
	if err != nil {
		return nil, errtag.Usagef("%s: %w", path, err)
	}
	return trust, nil
}

func (p *cosigning) loadTrust(a *program.Session, parse func([]byte) (*proof.Trust, error)) (err error) {
	path := cmp.Or(a.TrustFile, a.Wallet.TrustFile())
	p.file, err = pemfile.Watch(path, func() (*proof.Trust, error) { return readTrust(a, parse) })
	if err == nil {
		p.trust = p.file.Value()
	}
	return err
}

// followTrust calls use with each new content of the trust file, until ctx ends.
func (p *cosigning) followTrust(ctx context.Context, use func(*proof.Trust) error) {
	timeutil.Every(ctx, time.Second, func() {
		trust := p.file.Value()
		if trust == p.trust {
			return
		}

		if err := use(trust); err != nil {
			before := p.refused.Swap(&err)
			if before == nil {
				p.Log.Error("the logs of the new trust file cannot be cosigned", "error", err)
			}
			return
		}

		p.trust = trust
		p.refused.Store(nil)
		p.tookUp(trust)
		p.Log.Info("using the new trust file", "logs", len(trust.Logs()))
	})
}
