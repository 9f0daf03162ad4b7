package operator

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/node"
)

func newCountryPackCommand(s *cli.Session, nodeKind process.Kind) *cobra.Command {
	c := &cobra.Command{
		Use:   "pack --dir DIR",
		Short: "publish the signed zone, and put all that the server needs into one archive",
		Long: `Publishes DIR/proposal.json to DIR/zone, as dcann zone publish does, and writes DIR/server.tar.
It has the zone, and the settings and keys of the servers. No key of the board, of accreditation,
of the nodes' authority or of the provider's record is in it. It needs no network.

Unpack it once, as root, in / of a new server that has the package: each key then belongs to
the user of its unit. It replaces the settings of Caddy and Prometheus.`,
		Example: `  dcann country pack --dir D
  ssh root@registry.fr.example tar -x -C / < D/server.tar`,
		Args: cli.Exactly(),
	}
	dir := c.Flags().String("dir", "", "the directory of dcann country init")
	c.RunE = func(*cobra.Command, []string) error {
		if err := publishFirst(s, *dir); err != nil {
			return cli.ConfigError(err)
		}
		if c := process.Check(s, []process.Kind{nodeKind}, filepath.Join(*dir, firstNode, nodeFile)); len(c.Problems) > 0 {
			return cli.Usagef("%s: %s", c.File, strings.Join(c.Problems, "; "))
		}
		archive, err := packServer(s, *dir)
		if err != nil {
			return cli.Usage(err)
		}
		path, root := filepath.Join(*dir, "server.tar"), filepath.Join(*dir, publishedDir, federation.RoleFile("root", 1))
		if err := replaceFile(path, archive, 0o600); err != nil {
			return err
		}
		return s.Did(map[string]string{"archive": path, "root": root},
			"%s has the files of the server, with its keys. Everybody pins %s", path, root)
	}
	cli.Required(c, "dir")
	return c
}

const publishedDir = "zone"

// publishFirst publishes the first proposal unless that is done, and gives the node the zone's root.
func publishFirst(s *cli.Session, dir string) error {
	text, err := cli.ReadJSON(filepath.Join(dir, proposalFile), board.MaxProposal)
	if err != nil {
		return cli.Usagef("%w: expected a directory that dcann country init made", err)
	}
	p, err := board.ParseProposal(text)
	if err != nil {
		return err
	}
	online, err := s.Keyring().Key(filepath.Join(dir, keyOf("zone")))
	if err != nil {
		return err
	}
	zone := federation.Dir(filepath.Join(dir, publishedDir))
	if _, err = board.Published(zone, nil); errors.Is(err, board.ErrNoZone) {
		err = board.Publish(zone, p, online, s.Now())
	}
	if err != nil {
		return err
	}
	root, err := os.ReadFile(filepath.Join(string(zone), federation.RoleFile("root", 1)))
	if err != nil {
		return err
	}
	return replaceFile(filepath.Join(dir, firstNode, extraFiles["zone-root"]), root, 0o644)
}

// packServer returns the archive. It names the users, whose numbers differ from machine to machine. It has no entries for
// directories, so that those of the packages keep their owners and modes.
func packServer(s *cli.Session, dir string) ([]byte, error) {
	var archive bytes.Buffer
	var failure error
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
	for _, f := range txtar.Parse([]byte(serverSettings)).Files {
		add(f.Name, f.Name, "root", 0o644)
	}
	for _, server := range keyUsers {
		add(keyOf(server), keyOf(server), "dcann-"+server, 0o600)
	}
	for _, name := range []string{nodeKeyFile, node.CheckpointKeyFile} {
		add(filepath.Join(firstNode, name), settingsDir+name, "dcann", 0o600)
	}
	for _, name := range []string{nodeFile, nodeCertFile, nodeCAFile, nodePolicyFile, extraFiles["zone-root"]} {
		add(filepath.Join(firstNode, name), settingsDir+name, "root", 0o644)
	}
	published, err := os.ReadDir(filepath.Join(dir, publishedDir))
	for _, f := range published {
		if !strings.HasPrefix(f.Name(), ".") {
			add(filepath.Join(publishedDir, f.Name()), "var/lib/dcann-zone-public/"+f.Name(), "dcann-zone", 0o644)
		}
	}
	err = cmp.Or(failure, err, w.Close())
	return archive.Bytes(), err
}
