package cosignercmd

import (
	"cmp"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/registry/proof"
)

// readTrust reads and parses the --trust file, or else the wallet's trust file.
func readTrust(a *program.Session, parse func([]byte) (*proof.Trust, error)) (*proof.Trust, error) {
	text, path, err := cli.ReadTrustFile(a)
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
	return err
}
