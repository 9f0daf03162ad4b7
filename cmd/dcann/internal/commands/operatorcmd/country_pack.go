package operatorcmd

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node"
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
		Args:        cli.Exactly(),
		Annotations: map[string]string{cli.Effect: cli.Adds},
	}
	dir := c.Flags().String("dir", "", "directory created by dcann country init")
	c.RunE = func(*cobra.Command, []string) error { return packCountry(s, nodeKind, *dir) }
	cli.Required(c, "dir")
	return c
}

// packCountry writes the archives. It writes none if the files of any server are wrong.
func packCountry(s *program.Session, nodeKind settings.Kind, dir string) error {
	servers := findServers(dir)
	first := slices.IndexFunc(servers, func(server countryServer) bool { return server.First })
	if first < 0 {
		return errtag.Usagef("no server in %s has %szone.env, a file that dcann country init writes for the first server: "+
			"put the first server's directory back", dir, settingsDir)
	}

	if err := publishFirst(s, dir, servers[first]); err != nil {
		return program.ConfigError(err)
	}
	rootFile := filepath.Join(dir, publishedDir, federation.RoleFile("root", 1))
	root, err := os.ReadFile(rootFile)
	if err != nil {
		return err
	}

	paths := make([]string, len(servers))
	archives := make([][]byte, len(servers))
	for i, server := range servers {
		if err := replaceFile(filepath.Join(dir, server.Name, extraFiles["zone-root"]), root, 0o644); err != nil {
			return err
		}
		if c := settings.Check(s, []settings.Kind{nodeKind}, filepath.Join(dir, server.Name, nodeFile)); len(c.Problems) > 0 {
			return errtag.Usagef("%s: %s", c.File, strings.Join(c.Problems, "; "))
		}

		paths[i] = filepath.Join(dir, server.archive())
		if archives[i], err = packServer(s, dir, server); err != nil {
			return errtag.Usage(err)
		}
	}

	if err := s.RefusePassphrase("leave it out, and encrypt the archives afterwards, for example with age"); err != nil {
		return err
	}
	for i, path := range paths {
		if err := replaceFile(path, archives[i], 0o600); err != nil {
			return err
		}
	}
	return s.Did(map[string]any{"archive": paths[first], "archives": paths, "root": rootFile},
		"The files and keys of each server are in %s. Everybody pins %s", strings.Join(paths, ", "), rootFile)
}

const publishedDir = "zone"

// publishFirst publishes the first proposal with the online key of the first server, unless that is done.
func publishFirst(s *program.Session, dir string, first countryServer) error {
	text, err := program.ReadJSON(filepath.Join(dir, proposalFile), board.MaxProposal)
	if err != nil {
		return errtag.Usagef("%w: expected a directory that dcann country init made", err)
	}
	p, err := board.ParseProposal(text)
	if err != nil {
		return err
	}
	online, err := s.Keyring().Key(filepath.Join(dir, first.path(keyOf("zone"))))
	if err != nil {
		return err
	}

	zone := federation.Dir(filepath.Join(dir, publishedDir))
	if _, err = board.Published(zone, nil); errors.Is(err, board.ErrNoZone) {
		err = board.Publish(zone, p, online, s.Now())
	}
	return err
}

// packServer returns the archive. It names the users, whose numbers differ from machine to machine. It has no entries for
// directories, so that those of the packages keep their owners and modes.
func packServer(s *program.Session, dir string, server countryServer) ([]byte, error) {
	var archive bytes.Buffer
	settings, failure := server.settings()
	w := tar.NewWriter(&archive)
	add := func(from, to, user string, mode int64) {
		content, err := os.ReadFile(filepath.Join(dir, from))
		if err == nil {
			err = w.WriteHeader(&tar.Header{Name: to, Uname: user, Gname: user, Mode: mode, Size: int64(len(content)), ModTime: s.Now()})
		}
		if err == nil {
			_, err = w.Write(content)
		}
		failure = cmp.Or(failure, err)
	}

	for _, f := range settings {
		add(server.path(f.Name), f.Name, "root", 0o644)
	}
	for _, service := range server.keyUsers() {
		add(server.path(keyOf(service)), keyOf(service), "dcann-"+service, 0o600)
	}
	for _, name := range []string{nodeKeyFile, node.CheckpointKeyFile} {
		add(filepath.Join(server.Name, name), settingsDir+name, "dcann", 0o600)
	}
	for _, name := range []string{nodeFile, nodeCertFile, nodeCAFile, nodePolicyFile, extraFiles["zone-root"]} {
		add(filepath.Join(server.Name, name), settingsDir+name, "root", 0o644)
	}

	if _, err := os.Stat(filepath.Join(dir, server.path(backupFlags))); !errors.Is(err, fs.ErrNotExist) {
		add(server.path(backupFlags), backupFlags, "root", 0o644)
	}

	published, err := os.ReadDir(filepath.Join(dir, publishedDir))
	for _, f := range published {
		if server.First && !strings.HasPrefix(f.Name(), ".") {
			add(filepath.Join(publishedDir, f.Name()), "var/lib/dcann-zone-public/"+f.Name(), "dcann-zone", 0o644)
		}
	}

	err = cmp.Or(failure, err, w.Close())
	return archive.Bytes(), err
}
