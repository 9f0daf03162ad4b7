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

// CountryDir is the directory that "dcann country init" writes.
type CountryDir struct {
	env     Dependencies
	dir     string
	servers []Server
	first   int // index of the server that runs the root zone's keeper
}

// OpenCountryDir finds the servers in a country's directory.
func OpenCountryDir(deps Dependencies, dir string) (*CountryDir, error) {
	servers := findServers(dir)
	first := slices.IndexFunc(servers, func(server Server) bool { return server.First })
	if first < 0 {
		return nil, errtag.Usagef("no server in %s has %szone.env, a file that dcann country init writes for the first server: "+
			"put the first server's directory back", dir, settingsDir)
	}
	return &CountryDir{env: deps, dir: dir, servers: servers, first: first}, nil
}

// PublishZone publishes the root zone that the first proposal describes. It signs with the online key of the zone's keeper, which
// runs on the first server. It does nothing if the zone is already published.
func (c *CountryDir) PublishZone() error {
	text, err := input.ReadJSONFile(filepath.Join(c.dir, ProposalFile), board.MaxProposalSize)
	if err != nil {
		return errtag.Usagef("%w: expected a directory that dcann country init made", err)
	}
	p, err := board.ParseProposal(text)
	if err != nil {
		return err
	}
	online, err := c.env.Keys.LoadSigner(filepath.Join(c.dir, c.servers[c.first].path(keyOf("zone"))))
	if err != nil {
		return err
	}

	zone := federation.Dir(filepath.Join(c.dir, publishedDir))
	if _, err = board.OpenPublishedZone(zone, nil); errors.Is(err, board.ErrNoZone) {
		err = board.PublishProposal(zone, p, online, c.env.Now())
	}
	return err
}

// ServerArchives holds a tar archive for each of a country's servers.
type ServerArchives struct {
	Paths       []string
	ZoneArchive string // path of the archive that contains the root zone
	RootFile    string // path of the root zone's first root file

	contents [][]byte // in the order of Paths
}

// BuildArchives copies the published zone's root file to each node's directory, and then calls validateConfig on the node's settings
// file. It returns the archives without writing them.
func (c *CountryDir) BuildArchives(validateConfig func(configFile string) error) (*ServerArchives, error) {
	all := &ServerArchives{RootFile: filepath.Join(c.dir, publishedDir, federation.RoleFile("root", 1))}
	root, err := os.ReadFile(all.RootFile)
	if err != nil {
		return nil, err
	}

	for _, server := range c.servers {
		if err := replaceFile(filepath.Join(c.dir, server.Name, extraFiles["zone-root"]), root, 0o644); err != nil {
			return nil, err
		}
		if err := validateConfig(filepath.Join(c.dir, server.Name, nodeFile)); err != nil {
			return nil, err
		}

		archive, err := packServer(c.env, c.dir, server)
		if err != nil {
			return nil, errtag.Usage(err)
		}
		all.Paths = append(all.Paths, filepath.Join(c.dir, server.archive()))
		all.contents = append(all.contents, archive)
	}
	all.ZoneArchive = all.Paths[c.first]
	return all, nil
}

// Write saves the archives with mode 0600.
func (a *ServerArchives) Write() error {
	for i, path := range a.Paths {
		if err := replaceFile(path, a.contents[i], 0o600); err != nil {
			return err
		}
	}
	return nil
}

// packServer returns a server's tar archive. File owners are given by name, because user IDs differ between machines. The archive
// has no directory entries. The OS packages create the directories, and unpacking must not change their owners or modes.
func packServer(env Dependencies, dir string, server Server) ([]byte, error) {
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
