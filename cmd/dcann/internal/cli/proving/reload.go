package proving

import (
	"context"
	"os"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/resolver/trustfile"
)

// NewForWatch is NewForList for a command that runs until it is stopped. Like a server, it reloads its trust file.
func NewForWatch(ctx context.Context, s *program.Session) (*Prover, error) {
	const backoff = true
	return newProver(ctx, &Prover{session: s, forList: true, reloads: true}, backoff, nil)
}

// watchTrust opens the trust file at path for reloading, and reports whether it did. The Prover has read the file before, so
// one that cannot be read twice, such as a pipe, keeps that content.
func (p *Prover) watchTrust(path string, nodes trustfile.Nodes) bool {
	if info, err := os.Stat(path); p.reloads && err == nil && info.Mode().IsRegular() {
		p.reloaded, _ = trustfile.Open(path, nodes)
	}
	return p.reloaded != nil
}

// NextRound prepares another round of a list. It warns once if the trust file has become unusable.
func (p *Prover) NextRound() {
	p.Waited.Clear()
	if p.reloaded == nil {
		return
	}

	warnings := p.reloaded.Warnings()
	if len(warnings) > 0 && !p.warned {
		p.session.Say("WARNING: %s", warnings[0])
	}
	p.warned = len(warnings) > 0
}
