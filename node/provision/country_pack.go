package provision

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

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/node"
)

const publishedDir = "zone"

// CountryDir is a directory that was written for NewCountry.
type CountryDir struct {
	env     Env
	dir     string
	servers []Server
	first   int // the index of the server that keeps the zone
}

// OpenCountry finds the servers in a country's directory.
func OpenCountry(env Env, dir string) (*CountryDir, error) {
	servers := findServers(dir)
	first := slices.IndexFunc(servers, func(server Server) bool { return server.First })
	if first < 0 {
		return nil, errtag.Usagef("no server in %s has %szone.env, a file that dcann country init writes for the first server: "+
			"put the first server's directory back", dir, settingsDir)
	}
	return &CountryDir{env: env, dir: dir, servers: servers, first: first}, nil
}

// PublishZone publishes the first proposal with the online key of the first server, unless that is done.
func (c *CountryDir) PublishZone() error {
	text, err := input.JSONFile(filepath.Join(c.dir, ProposalFile), board.MaxProposal)
	if err != nil {
		return errtag.Usagef("%w: expected a directory that dcann country init made", err)
	}
	p, err := board.ParseProposal(text)
	if err != nil {
		return err
	}
	online, err := c.env.Keys.Key(filepath.Join(c.dir, c.servers[c.first].path(keyOf("zone"))))
	if err != nil {
		return err
	}

	zone := federation.Dir(filepath.Join(c.dir, publishedDir))
	if _, err = board.Published(zone, nil); errors.Is(err, board.ErrNoZone) {
		err = board.Publish(zone, p, online, c.env.Now())
	}
	return err
}

// Archives has a tar archive for each server of a country.
type Archives struct {
	Paths    []string
	First    string // the path of the archive with the zone
	RootFile string // the zone's first root

	contents [][]byte // in the order of Paths
}

// Pack copies the root of the published zone to each node's directory, and returns the archives without writing them. check
// validates a node's settings file, once that node has the root.
func (c *CountryDir) Pack(check func(configFile string) error) (*Archives, error) {
	all := &Archives{RootFile: filepath.Join(c.dir, publishedDir, federation.RoleFile("root", 1))}
	root, err := os.ReadFile(all.RootFile)
	if err != nil {
		return nil, err
	}

	for _, server := range c.servers {
		if err := replaceFile(filepath.Join(c.dir, server.Name, extraFiles["zone-root"]), root, 0o644); err != nil {
			return nil, err
		}
		if err := check(filepath.Join(c.dir, server.Name, nodeFile)); err != nil {
			return nil, err
		}

		archive, err := packServer(c.env, c.dir, server)
		if err != nil {
			return nil, errtag.Usage(err)
		}
		all.Paths = append(all.Paths, filepath.Join(c.dir, server.archive()))
		all.contents = append(all.contents, archive)
	}
	all.First = all.Paths[c.first]
	return all, nil
}

// Write saves the archives, for their owner alone.
func (a *Archives) Write() error {
	for i, path := range a.Paths {
		if err := replaceFile(path, a.contents[i], 0o600); err != nil {
			return err
		}
	}
	return nil
}

// packServer returns the archive. It names the users, whose numbers differ from machine to machine. It has no entries for
// directories, so that those of the packages keep their owners and modes.
func packServer(env Env, dir string, server Server) ([]byte, error) {
	var archive bytes.Buffer
	settings, failure := server.settings()
	w := tar.NewWriter(&archive)
	add := func(from, to, user string, mode int64) {
		content, err := os.ReadFile(filepath.Join(dir, from))
		if err == nil {
			err = w.WriteHeader(&tar.Header{Name: to, Uname: user, Gname: user, Mode: mode, Size: int64(len(content)), ModTime: env.Now()})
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
