package gatecmd

import (
	"context"
	"io"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
)

// Gate describes the file of dcann gate, for dcann config check.
func Gate() process.Kind {
	return process.Kind{Name: "gate", New: func(a *cli.Session) (*pflag.FlagSet, func() []error) {
		s := newSettings(new(cobra.Command))
		return s.flags, func() []error {
			if err := s.read(a); err != nil {
				return []error{err}
			}
			if err := s.check(); err != nil {
				return []error{err}
			}
			_, key := s.gateConfig(a)
			errs := []error{key, s.CheckLog(), process.CheckCertificate(s.service.TLSCert, s.service.TLSKey, a.Now()), s.registries.Try(a)}
			if s.stores.upstream != "" { // the other stores cannot be opened without a write or a connection
				errs = append(errs, s.stores.openFiles(context.Background(), "", new(stores)))
			}
			return errs
		}
	}}
}

// ShowBackup verifies a gate's backup, and says what it holds.
func ShowBackup(ctx context.Context, a *cli.Session, backup io.Reader) error {
	got, err := verify(ctx, backup)
	if err != nil {
		return err
	}
	return a.Show(map[string]any{"kind": "gate", "provider": got.Provider, "created": got.Time, "files": got.Files},
		func(w io.Writer) { _ = cli.PrintLine(w, "a gate's %s, verified", describe(got)) })
}
