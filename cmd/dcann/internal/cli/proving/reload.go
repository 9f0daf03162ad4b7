package proving

import (
	"context"
	"os"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/resolver/trustfile"
)

// NewReloadingResolver is like NewBulkResolver, for a long-running command. The VerifyingResolver reloads its trust file, as a
// server does.
func NewReloadingResolver(ctx context.Context, s *program.Session) (*VerifyingResolver, error) {
	const backoff = true
	return newProver(ctx, &VerifyingResolver{session: s, forList: true, reloads: true}, backoff, nil)
}

// watchTrust starts reloading the trust file at path, and reports whether reloading has started. It skips a file that cannot be
// read twice, such as a pipe. The VerifyingResolver then keeps the content that it has already read.
func (p *VerifyingResolver) watchTrust(path string, nodes trustfile.NodeURLsFunc) bool {
	if info, err := os.Stat(path); p.reloads && err == nil && info.Mode().IsRegular() {
		p.reloaded, _ = trustfile.Open(path, nodes)
	}
	return p.reloaded != nil
}

// ResetBeforeRereadingList prepares p for another pass over a list. It warns once if the trust file has become unusable.
func (p *VerifyingResolver) ResetBeforeRereadingList() {
	p.CheckpointWaits.Clear()
	if p.reloaded == nil {
		return
	}

	warnings := p.reloaded.Warnings()
	if len(warnings) > 0 && !p.warned {
		p.session.Say("WARNING: %s", warnings[0])
	}
	p.warned = len(warnings) > 0
}
