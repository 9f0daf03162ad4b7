package node

// This file has all checks of a node. They feed /readyz, the home page, the metric dcann_check and dcann cluster status.
// A new check is one more entry, usually in memberChecks. docs/guides/monitoring.md lists their names.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/node/api"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// maxPublishLag is how much older than the newest entry the transparency log's published checkpoint may be without a warning.
// Even an idle registry publishes a checkpoint each minute.
const maxPublishLag = 90 * time.Second

// checks returns the node's list. Strangers can read its texts, so hosts and paths go in errtext.Private.
func (n *Node) checks(s *session) readiness.List {
	return slices.Concat(n.conditions(s), n.liveChecks(s), n.memberChecks(s), n.registryChecks(s))
}

// probeChecks is checks for /readyz. It stops after a failed condition, because the other checks may read a disk that hangs.
func (n *Node) probeChecks(s *session) readiness.List {
	if list := n.conditions(s); list.Err() != nil {
		return list
	}
	return n.checks(s)
}

// conditions decide whether the node is ready. Without a policy it would refuse most requests.
func (n *Node) conditions(s *session) readiness.List {
	var noPolicy error
	if s.store.Policy() == nil {
		noPolicy = cmp.Or(s.cluster.Space(), api.ErrNoPolicy)
	}
	return readiness.List{
		readiness.Fail.Check("serving", n.drain.Err()),
		readiness.Fail.Check("reads", s.cluster.Unready()...),
		readiness.Fail.Check("policy", noPolicy),
	}
}

// memberChecks are about this node. dcann cluster status shows them for each member, from its profile.
func (n *Node) memberChecks(s *session) readiness.List {
	var peerPort []string
	if n.mesh != nil {
		peerPort = n.mesh.Warnings()
	}
	validity := n.validityWarnings()

	return readiness.List{
		readiness.Warn.Texts("split", s.cluster.SplitWarning()).WithOwnAlert(),
		readiness.Warn.Texts("certificate", validity["public"], validity["node"]).WithOwnAlert(),
		readiness.Warn.Texts("certificate-files", n.public.Certificate().ReloadWarning()),
		readiness.Warn.Texts("ca", n.ca.Warnings("ca")...),
		readiness.Warn.Texts("peer-port", peerPort...),
		readiness.Warn.If("founding-marker", n.markerMissing.Load(), markerWarning),
		readiness.Warn.If("old-data", n.keepsOldData(), oldDataWarning),
		readiness.Warn.Check("publishing", s.cluster.PublishWarning()).WithOwnAlert(),
		readiness.Warn.Texts("erasure", s.cluster.ScrubWarning()),
	}
}

// registryChecks are about the registry's log, its witnesses and the root zone. dcann cluster status shows them once, as the
// queried node finds them.
func (n *Node) registryChecks(s *session) readiness.List {
	var objections []error // a witness's objection stops the signing
	for _, o := range s.cluster.Objections() {
		objections = append(objections, errors.New("the log is not signed: "+o.Error()))
	}
	var refused error
	if err := n.selfCheckError(s); err != nil {
		refused = fmt.Errorf("resolvers refuse this registry: %w", err)
	}

	zone := zonewatch.Checks(n.zone.follower(), time.Now())
	zone[0].OwnAlert = true
	trust, _ := n.witnessesOf(n.Country())
	noWitness := n.logSigner != nil && trust == nil && zone.Warnings() == nil // a zone that was not fetched may list witnesses

	return append(zone,
		readiness.Warn.Check("objection", objections...).WithOwnAlert(),
		readiness.Warn.Check("self-check", refused).WithOwnAlert(),
		readiness.Warn.If(wire.CheckNoWitness, noWitness, wire.WarningNoWitness).WithOwnAlert(),
		readiness.Warn.Texts("witness-quorum", n.quorumWarning(s, trust)).WithOwnAlert())
}

// liveChecks are not among the warnings of dcann cluster status, which has its own lines for members and the cluster version.
func (n *Node) liveChecks(s *session) readiness.List {
	// Registry time is the leader's time as recorded in the entries. It never goes back, so it stays ahead after a clock error.
	var timeAhead, late string
	published := s.store.Log().Published()
	if ahead := s.cluster.TimeAhead(); ahead > 0 {
		timeAhead = fmt.Sprintf("registry time is %s ahead of this node's clock", ahead.Round(time.Second))
	} else if published != nil && s.store.LastTime().Time().Sub(published.Time) > maxPublishLag {
		late = "no checkpoint of the log was published since " + published.Time.UTC().Format(time.RFC3339)
	}

	return readiness.List{
		readiness.Warn.Texts("registry-time", timeAhead).WithOwnAlert(),
		readiness.Warn.Texts("checkpoint-age", late).WithOwnAlert(),
		readiness.Warn.Check("health", s.cluster.FaultWarnings()...).WithOwnAlert(),
		readiness.Warn.Texts("peers", s.cluster.PeerWarning()).WithOwnAlert(),
		readiness.Warn.Texts("cluster-version", clusterVersionWarning(s)).WithOwnAlert(),
	}
}

// operatorChecks are only in this node's profile. They read files, or name hosts and organisations.
func (n *Node) operatorChecks(s *session, settingsErr error) readiness.List {
	var settings string
	if settingsErr != nil {
		settings = "its settings file would fail at the next start: " + errtext.ForOperator(settingsErr)
	}
	var witnesses []string
	for _, name := range slices.Sorted(maps.Keys(n.cosigners(s.store.Log()))) {
		if err := s.cluster.WitnessFailure(name); err != nil {
			witnesses = append(witnesses, "witness "+name+" does not cosign: "+errtext.ForOperator(err))
		}
	}

	return readiness.List{
		readiness.Warn.Texts("settings", settings),
		readiness.Warn.Texts("withhold", n.withholdWarnings(s)...),
		readiness.Note.Texts("witness", witnesses...),
	}
}

// quorumWarning names the witnesses that the published checkpoint lacks, unless it has a quorum.
func (n *Node) quorumWarning(s *session, trust *proof.Trust) string {
	cosigners := n.cosigners(s.store.Log())
	hasPublished := s.store.Log().Published() != nil // otherwise the witnesses may not have been asked
	if trust == nil || !hasPublished || trust.IsQuorum(cosigners) {
		return ""
	}

	var missing errtext.List
	for _, name := range silentWitnesses(cosigners) {
		missing.Add(name, s.cluster.WitnessFailure(name))
	}
	return "no quorum of witnesses has cosigned the published log: it lacks " + missing.String()
}

// validityWarnings returns a warning or "" for each certificate in use, by its label in the metrics.
func (n *Node) validityWarnings() map[string]string {
	warnings := map[string]string{}
	if n.mesh != nil {
		warnings["node"] = n.mesh.ValidityWarning()
	}
	if n.public.Certificate() != nil {
		warnings["public"] = n.public.Certificate().ValidityWarning()
	}
	return warnings
}
