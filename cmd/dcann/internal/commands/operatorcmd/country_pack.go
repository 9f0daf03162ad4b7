package operatorcmd

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/provision"
)

func newCountryPackCommand(s *program.Session, nodeKind settings.Kind) *cobra.Command {
	c := &cobra.Command{
		Use:   "pack --dir DIR",
		Short: "publish the signed zone, and write an archive for each server",
		Long: `Publishes DIR/proposal.json to DIR/zone, as dcann zone publish does. It then writes DIR/NAME.tar for
each --node of dcann country init, or DIR/server.tar if there was none. Each archive has one
server's settings and keys, and the first also has the zone. The archives never include the board's
keys, or the accreditation, CA, provider record or backup keys. The command works offline.

Unpack each archive once, as root, in / on a new server with the package installed. Each key is then
owned by its unit's user. Unpacking overwrites the Caddy and Prometheus settings.`,
		Example: `  dcann country pack --dir D
  ssh root@n1.fr.example tar -x -C / < D/n1.tar`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}
	dir := c.Flags().String("dir", "", "directory created by dcann country init")
	c.RunE = func(*cobra.Command, []string) error { return packCountry(s, nodeKind, *dir) }
	cli.RequireFlags(c, "dir")
	return c
}

// packCountry writes an archive for each server. It writes none if any server's files are invalid.
func packCountry(s *program.Session, nodeKind settings.Kind, dir string) error {
	country, err := provision.OpenCountryDir(provisionEnv(s), dir)
	if err != nil {
		return err
	}
	if err := country.PublishZone(); err != nil {
		return program.ClassifyConfigError(err)
	}

	archives, err := country.BuildArchives(func(configFile string) error {
		if c := settings.CheckConfigFile(s, []settings.Kind{nodeKind}, configFile); len(c.Problems) > 0 {
			return errtag.Usagef("%s: %s", c.File, strings.Join(c.Problems, "; "))
		}
		return nil
	})
	if err != nil {
		return err
	}

	if err := s.RejectUnusedPassphrase("leave it out, and encrypt the archives afterwards, for example with age"); err != nil {
		return err
	}
	if err := archives.Write(); err != nil {
		return err
	}
	return s.ReportSuccess(map[string]any{"archive": archives.ZoneArchive, "archives": archives.Paths, "root": archives.RootFile},
		"The files and keys of each server are in %s. Everybody pins %s", strings.Join(archives.Paths, ", "), archives.RootFile)
}
