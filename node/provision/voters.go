package provision

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/internal/outfile"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// RenderSettingsWithVoters returns the text of a node's settings file with the voter list replaced. It validates the text as
// "dcann serve" would, and writes nothing. leaderView is empty if the voters did not come from the leader.
func RenderSettingsWithVoters(
	deps Dependencies, path string, voters []peerrpc.Peer, leaderView wire.Overview,
) (text []byte, changed bool, err error) {
	before, err := deps.ReadConfig(path)
	if err != nil {
		return nil, false, fmt.Errorf("%s: %w", path, err)
	}
	if leaderView.Country != "" && before.Country != "" && string(before.Country) != leaderView.Country {
		return nil, false, errtag.Usagef("%s is for country %s, but the cluster is the registry of %s",
			path, before.Country, leaderView.Country)
	}
	if err := checkListed(before.Nodes, leaderView.Nodes); err != nil {
		return nil, false, fmt.Errorf("%s: %w", path, err)
	}
	if FormatPeersCommaSeparated(before.Nodes) == FormatPeersCommaSeparated(voters) {
		return nil, false, nil
	}

	// If this node is dropped from the voter list, write the node-address setting, because the list may have been the only record
	// of the node's address.
	var lines []string
	listed := addressIn(voters, before.Name) != ""
	if own := before.AdvertisedAddress(); !listed && before.NodeAddress == "" && own != before.NodeListen {
		lines = append(lines, fmt.Sprintf("node-address: %q", own))
	}
	lines = append(lines, "node:")
	for _, voter := range FormatPeers(voters) {
		lines = append(lines, fmt.Sprintf("  - %q", voter))
	}

	saved, err := os.ReadFile(path)
	if err != nil {
		return nil, false, err
	}
	text, err = deps.ReplaceSetting(saved, path, "node", lines)
	if err != nil {
		return nil, false, err
	}

	// A node that joined after the bootstrap has a node-address setting, which overrides the node's address in the voter list. If
	// the listed address changes, update that setting too.
	address := addressIn(voters, before.Name)
	if listed && before.NodeAddress != "" && address != before.NodeAddress && address != addressIn(before.Nodes, before.Name) {
		text, err = deps.ReplaceSetting(text, path, "node-address", []string{fmt.Sprintf("node-address: %q", address)})
		if err != nil {
			return nil, false, err
		}
	}

	if _, err := deps.ParseConfig(bytes.NewReader(text), path); err != nil {
		return nil, false, fmt.Errorf("%s would not be valid with these voters: %w", path, err)
	}
	return text, true, nil
}

// addressIn returns the address of the named node, or "" if it is not listed.
func addressIn(nodes []peerrpc.Peer, name string) string {
	if i := slices.IndexFunc(nodes, func(p peerrpc.Peer) bool { return p.Name == name }); i >= 0 {
		return nodes[i].Address
	}
	return ""
}

// checkListed returns an error if the voter list in a settings file may be newer than the leader's view of the members. That view
// can lag for two reasons. First, when a voter moves, the leader keeps the old address until the leader restarts. Second, a voter
// that returns with an empty disk starts as a nonvoter.
func checkListed(listed []peerrpc.Peer, members []wire.NodeStatus) error {
	for _, member := range members {
		i := slices.IndexFunc(listed, func(p peerrpc.Peer) bool { return p.Name == member.Name })
		if i < 0 {
			continue
		}

		if member.Voter && listed[i].Address != member.Address {
			return errtag.Usagef("it lists node %s at %s, but the leader uses %s: if the file is right, restart the leader with "+
				"that address; otherwise give the voters with --node", member.Name, listed[i].Address, member.Address)
		}
		if !member.Voter && !member.Replica {
			return registry.Errorf(registry.Unavailable, "it lists node %s, which is a member without a vote: wait until it "+
				"has joined, or remove it from the cluster", member.Name)
		}
	}
	return nil
}

// ReplaceSettingsFile atomically replaces a file, or the target of a symlink. It keeps the mode, the owner and the group, because
// root edits a file that the node's user must read.
func ReplaceSettingsFile(path string, text []byte) error {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	old, err := os.Stat(target)
	if err != nil {
		return err
	}

	draft, err := outfile.NewPendingFile(target)
	if err != nil {
		return err
	}
	defer draft.Discard()
	if _, err := draft.Write(text); err != nil {
		return err
	}

	_, err = draft.Commit(func(written string) (outfile.CheckResult, error) {
		return outfile.CheckResult{Existing: outfile.Replace}, fileowner.CopyOwnership(written, old) // abort if the owner cannot be preserved
	})
	return err
}

// FormatPeers formats each node as NAME=HOST:PORT, and sorts the results.
func FormatPeers(nodes []peerrpc.Peer) (texts []string) {
	for _, p := range nodes {
		texts = append(texts, p.Name+"="+p.Address)
	}
	slices.Sort(texts)
	return texts
}

// FormatPeersCommaSeparated returns the results of FormatPeers, joined with commas.
func FormatPeersCommaSeparated(nodes []peerrpc.Peer) string {
	return strings.Join(FormatPeers(nodes), ",")
}
