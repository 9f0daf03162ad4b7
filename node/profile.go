package node

// This file compares the members' settings for "dcann cluster status". Each member describes itself in a peerrpc.NodeProfile.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

// essentialSettings are the settings that determine whether clients accept a leader's proofs. If voters differ in one of these
// settings, the result is a warning. A difference in any other setting may be intended, and causes only a note.
var essentialSettings = []string{"checkpoint-key", "log-host", "witnesses", "zone-root"}

// profile implements cluster.Config.Profile.
func (n *Node) profile() peerrpc.NodeProfile {
	p := peerrpc.NodeProfile{ConfiguredPeers: n.config.Nodes, Settings: n.sharedSettings(), Release: n.config.Release}
	if n.mesh != nil {
		p.Certificate = new(n.mesh.CertificateSummary())
	}
	var settingsErr error
	if n.config.ListedNodes != nil {
		p.ConfiguredPeers, settingsErr = n.config.ListedNodes()
	}

	n.withSession(func(s *session) {
		checks := append(n.memberChecks(s), n.operatorChecks(s, settingsErr)...)
		p.Warnings = checks.DetailedMessages(readiness.Warn)
		p.Notes = checks.DetailedMessages(readiness.Note)
		p.Backups = &peerrpc.BackupTimes{Full: int64(n.lastBackup.UnixSeconds()), Changes: int64(n.lastChanges.UnixSeconds())}
	})
	return p
}

// sharedSettings returns the effective values of the settings that voters usually share. The checkpoint key and the witnesses are
// represented by their public keys, not their paths. For the "zone-root" setting, the value only says whether a file is
// configured, because any root file of a zone is equally good. No value is secret.
func (n *Node) sharedSettings() map[string]string {
	c := n.config
	settings := settingtag.ClusterWideValues(c)

	// These values are computed, or need special formatting.
	scrubEvery, _, eraseWithin := c.scrubTimes()
	settings["scrub-every"] = scrubEvery.String()
	settings["erase-within"] = eraseWithin.String()
	settings["log-host"] = c.logHost()
	settings["zone"] = outbound.RedactURLsInText(strings.Join(c.Zone, " "))
	settings["creations-by-network"] = listSetting(c.CreationsByNetwork, lookup.NetworkCreationLimit.String)
	settings["withhold"] = listSetting(c.Withhold, formatWithholding)

	if c.EraseWithin == 0 && c.ScrubEvery != 0 {
		// With only scrub-every set, tables are rewritten more often, even if the deadline is the same. Mark the value, so that
		// it differs from that of a node that sets erase-within.
		settings["erase-within"] += " (with scrub-every alone)"
	}
	if n.logSigner != nil {
		settings["checkpoint-key"] = string(n.logSigner.Key.Public().Multikey())
	}
	if n.witnesses != nil {
		var keys []string
		for _, witness := range n.witnesses.Witnesses("") {
			keys = append(keys, witness.Key)
		}
		slices.Sort(keys)
		settings["witnesses"] = strings.Join(keys, " ")
	}
	return settings
}

// addProfiles adds the releases, certificates, warnings and setting mismatches from the members' profiles to o.
func addProfiles(o *wire.Overview, profiles map[string]peerrpc.NodeProfile) {
	o.Certificates = map[string]wire.NodeCertificate{}
	for i, member := range o.Nodes {
		p, known := profiles[member.Name]
		o.Nodes[i].Release = p.Release
		if !known && member.Healthy {
			o.Notes = append(o.Notes, member.Name+": its settings are not checked: it did not answer")
		}

		if p.Certificate != nil {
			o.Certificates[member.Name] = *p.Certificate
		}
		for _, warning := range p.Warnings {
			o.Warnings = append(o.Warnings, member.Name+": "+warning)
		}
		for _, note := range p.Notes {
			o.Notes = append(o.Notes, member.Name+": "+note)
		}
	}

	addStaleLists(o, profiles)
	addDifferences(o, profiles)
	addUnevenWithholding(o, profiles)
}

// addUnevenWithholding warns if the "withhold" setting differs between members. It compares replicas too, since they also serve
// searches.
func addUnevenWithholding(o *wire.Overview, profiles map[string]peerrpc.NodeProfile) {
	var others []string
	for _, member := range o.Nodes {
		p, known := profiles[member.Name]
		if known && p.Settings["withhold"] != profiles[o.Node].Settings["withhold"] {
			others = append(others, member.Name)
		}
	}

	if len(others) > 0 {
		o.Warnings = append(o.Warnings, fmt.Sprintf("the setting withhold on %s differs from that on %s, "+
			"so a withheld organisation may still be shown: give all nodes the same list", strings.Join(others, ", "), o.Node))
	}
}

// addStaleLists warns about each member whose "node" setting does not match the current voters. Members with the same mistakes
// share a warning.
func addStaleLists(o *wire.Overview, profiles map[string]peerrpc.NodeProfile) {
	if o.Node != o.Leader {
		return // only the leader is sure to know the voters
	}

	byMistakes := map[string][]string{}
	listsNonVoter := map[string]bool{}
	for _, member := range o.Nodes {
		if mistakes, nonVoter := listMistakes(profiles[member.Name].ConfiguredPeers, o.Nodes); mistakes != "" {
			byMistakes[mistakes] = append(byMistakes[mistakes], member.Name)
			listsNonVoter[mistakes] = nonVoter
		}
	}

	for _, mistakes := range slices.Sorted(maps.Keys(byMistakes)) {
		rejoin := ""
		if listsNonVoter[mistakes] {
			rejoin = ". To bring a removed voter back instead, start it and run dcann cluster join"
		}
		o.Warnings = append(o.Warnings, fmt.Sprintf("the voter list in the node setting is out of date on %s: %s. "+
			"Run dcann cluster update-config --config FILE on each. If the file is read-only, run it with --node on the original%s",
			strings.Join(byMistakes[mistakes], ", "), mistakes, rejoin))
	}
}

// listMistakes describes how the listed nodes differ from the cluster's voters, or returns "". The list is allowed to include a
// member that is still joining, for example after losing its disk.
func listMistakes(listed []peerrpc.Peer, members []wire.NodeStatus) (text string, listsNonVoter bool) {
	if len(listed) == 0 {
		return "", false // the node is standalone, or its list is unknown
	}

	unmatched := map[string]string{}
	for _, p := range listed {
		unmatched[p.Name] = p.Address
	}

	var mistakes []string
	for _, member := range members {
		if member.Replica {
			continue
		}
		address, isListed := unmatched[member.Name]
		delete(unmatched, member.Name)

		switch {
		case !isListed && member.Voter:
			mistakes = append(mistakes, member.Name+" is missing")
		case isListed && address != member.Address:
			mistakes = append(mistakes, fmt.Sprintf("it has %s at %s, and the leader at %s", member.Name, address, member.Address))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(unmatched)) {
		mistakes = append(mistakes, name+" is not a voter")
	}

	// A node that lists only itself could bootstrap a second registry if its machine is rebuilt: it would then have no founding
	// marker file, and no peer to query.
	if len(listed) == 1 && len(members) > 1 && len(mistakes) > 0 {
		mistakes = append(mistakes, "it lists only "+listed[0].Name+", which could bootstrap a second registry on a new machine")
	}
	return strings.Join(mistakes, "; "), len(unmatched) > 0
}

// addDifferences reports each setting in which the voters differ, with their values.
func addDifferences(o *wire.Overview, profiles map[string]peerrpc.NodeProfile) {
	voters := map[string]map[string][]string{} // the voters' names, keyed by setting and then by value
	for _, member := range o.Nodes {
		if !member.Voter {
			continue
		}
		for setting, value := range profiles[member.Name].Settings {
			if voters[setting] == nil {
				voters[setting] = map[string][]string{}
			}
			voters[setting][value] = append(voters[setting][value], member.Name)
		}
	}

	for _, setting := range slices.Sorted(maps.Keys(voters)) {
		var values []string
		for value, names := range voters[setting] {
			values = append(values, cmp.Or(value, "not set")+" on "+strings.Join(names, ", "))
		}
		if len(values) == 1 {
			continue
		}

		slices.Sort(values)
		finding := "the setting " + setting + " differs between voters: " + strings.Join(values, "; ")
		if slices.Contains(essentialSettings, setting) {
			o.Warnings = append(o.Warnings, finding)
		} else {
			o.Notes = append(o.Notes, finding)
		}
	}
}
