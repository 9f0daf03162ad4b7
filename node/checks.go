package node

// This file defines all of a node's readiness checks. They feed /readyz, the home page, the metric dcann_check and "dcann cluster
// status". To add a check, add an entry, usually to memberChecks. docs/guides/monitoring.md lists the names of the checks.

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

// maxPublishLag is how far the published checkpoint may lag behind the newest log entry before the node warns. Even an idle
// registry publishes a checkpoint each minute.
const maxPublishLag = 90 * time.Second

// checks returns all of the node's public checks. Anyone can read their messages, so wrap hosts and paths in
// errtext.AddPrivateDetails.
func (n *Node) checks(s *session) readiness.CheckList {
	return slices.Concat(n.conditions(s), n.liveChecks(s), n.memberChecks(s), n.registryChecks(s))
}

// probeChecks returns the checks for /readyz. If one of the readiness conditions fails, probeChecks returns only those
// conditions, because the remaining checks could block on a hung disk.
func (n *Node) probeChecks(s *session) readiness.CheckList {
	if list := n.conditions(s); list.Err() != nil {
		return list
	}
	return n.checks(s)
}

// conditions returns the checks that decide whether the node is ready. One of them requires a policy, because a node without a
// policy would reject most requests.
func (n *Node) conditions(s *session) readiness.CheckList {
	var noPolicy error
	if s.store.Policy() == nil {
		noPolicy = cmp.Or(s.cluster.CheckDiskSpace(), api.ErrNoPolicy)
	}
	return readiness.CheckList{
		readiness.Fail.NewCheck("serving", n.drain.Err()),
		readiness.Fail.NewCheck("reads", s.cluster.NotReadyReasons()...),
		readiness.Fail.NewCheck("policy", noPolicy),
	}
}

// memberChecks returns the checks that concern only this node. "dcann cluster status" reads them from each member's profile, and
// shows them per member.
func (n *Node) memberChecks(s *session) readiness.CheckList {
	var peerPort []string
	if n.mesh != nil {
		peerPort = n.mesh.HealthWarnings()
	}
	validity := n.validityWarnings()

	return readiness.CheckList{
		readiness.Warn.NewCheckFromMessages("split", s.cluster.SplitBrainWarning()).WithoutWarningMetric(),
		readiness.Warn.NewCheckFromMessages("certificate", validity["public"], validity["node"]).WithoutWarningMetric(),
		readiness.Warn.NewCheckFromMessages("certificate-files", n.public.Certificate().ReloadWarning()),
		readiness.Warn.NewCheckFromMessages("ca", n.ca.Warnings("ca")...),
		readiness.Warn.NewCheckFromMessages("peer-port", peerPort...),
		readiness.Warn.NewConditionalCheck("founding-marker", n.markerMissing.Load(), markerWarning),
		readiness.Warn.NewConditionalCheck("old-data", n.keepsOldData(), oldDataWarning),
		readiness.Warn.NewCheck("publishing", s.cluster.PublicationWarning()).WithoutWarningMetric(),
		readiness.Warn.NewCheckFromMessages("erasure", s.cluster.ErasureScrubWarning()),
	}
}

// registryChecks returns the checks of the registry's log, its witnesses and the root zone. "dcann cluster status" shows these
// checks once, as the queried node sees them.
func (n *Node) registryChecks(s *session) readiness.CheckList {
	var objections []error // a witness that objects to the log stops the signing of checkpoints
	for _, o := range s.cluster.WitnessObjections() {
		objections = append(objections, errors.New("the log is not signed: "+o.Error()))
	}
	var refused error
	if err := n.selfCheckError(s); err != nil {
		refused = fmt.Errorf("resolvers refuse this registry: %w", err)
	}

	zone := zonewatch.ReadinessChecks(n.zone.follower(), time.Now())
	zone[0].OwnAlert = true
	trust, _ := n.witnessesOf(n.Country())
	// Warn about having no witness only if the root zone has no problems. A zone that could not be fetched might list witnesses.
	noWitness := n.logSigner != nil && trust == nil && zone.Warnings() == nil

	return append(zone,
		readiness.Warn.NewCheck("objection", objections...).WithoutWarningMetric(),
		readiness.Warn.NewCheck("self-check", refused).WithoutWarningMetric(),
		readiness.Warn.NewConditionalCheck(wire.CheckNoWitness, noWitness, wire.WarningNoWitness).WithoutWarningMetric(),
		readiness.Warn.NewCheckFromMessages("witness-quorum", n.quorumWarning(s, trust)).WithoutWarningMetric())
}

// liveChecks returns the checks of registry time, checkpoint age, health, peers and the cluster version. "dcann cluster status"
// omits these checks from its warnings, because it prints dedicated lines for the members and the cluster version.
func (n *Node) liveChecks(s *session) readiness.CheckList {
	// Registry time is the leader's time as recorded in the entries. It never goes backwards. If a leader's clock was once too
	// fast, registry time therefore stays ahead of a correct clock.
	var timeAhead, late string
	published := s.store.Log().CurrentPublication()
	if ahead := s.cluster.RegistryTimeAheadBy(); ahead > 0 {
		timeAhead = fmt.Sprintf("registry time is %s ahead of this node's clock", ahead.Round(time.Second))
	} else if published != nil && s.store.LastLogEntryTime().Time().Sub(published.Time) > maxPublishLag {
		late = "no checkpoint of the log was published since " + published.Time.UTC().Format(time.RFC3339)
	}

	return readiness.CheckList{
		readiness.Warn.NewCheckFromMessages("registry-time", timeAhead).WithoutWarningMetric(),
		readiness.Warn.NewCheckFromMessages("checkpoint-age", late).WithoutWarningMetric(),
		readiness.Warn.NewCheck("health", s.cluster.HealthWarnings()...).WithoutWarningMetric(),
		readiness.Warn.NewCheckFromMessages("peers", s.cluster.UnreachablePeersWarning()).WithoutWarningMetric(),
		readiness.Warn.NewCheckFromMessages("cluster-version", clusterVersionWarning(s)).WithoutWarningMetric(),
	}
}

// operatorChecks returns the checks that appear only in this node's profile, because they read files, or name hosts and
// organisations.
func (n *Node) operatorChecks(s *session, settingsErr error) readiness.CheckList {
	var settings string
	if settingsErr != nil {
		settings = "its settings file would fail at the next start: " + errtext.TextForOperator(settingsErr)
	}
	var witnesses []string
	for _, name := range slices.Sorted(maps.Keys(n.cosigners(s.store.Log()))) {
		if err := s.cluster.LastWitnessError(name); err != nil {
			witnesses = append(witnesses, "witness "+name+" does not cosign: "+errtext.TextForOperator(err))
		}
	}

	return readiness.CheckList{
		readiness.Warn.NewCheckFromMessages("settings", settings),
		readiness.Warn.NewCheckFromMessages("withhold", n.withholdWarnings(s)...),
		readiness.Note.NewCheckFromMessages("witness", witnesses...),
	}
}

// quorumWarning returns a warning that names the missing witnesses if the published checkpoint lacks a quorum of cosignatures.
func (n *Node) quorumWarning(s *session, trust *proof.Trust) string {
	cosigners := n.cosigners(s.store.Log())
	hasPublished := s.store.Log().CurrentPublication() != nil // before the first checkpoint, witnesses may not have been contacted
	if trust == nil || !hasPublished || trust.IsQuorum(cosigners) {
		return ""
	}

	var missing errtext.ErrorList
	for _, name := range silentWitnesses(cosigners) {
		missing.Add(name, s.cluster.LastWitnessError(name))
	}
	return "no quorum of witnesses has cosigned the published log: it lacks " + missing.String()
}

// validityWarnings maps the metric label of each certificate in use to the certificate's warning, or to "" if there is none.
func (n *Node) validityWarnings() map[string]string {
	warnings := map[string]string{}
	if n.mesh != nil {
		warnings["node"] = n.mesh.CertificateWarning()
	}
	if n.public.Certificate() != nil {
		warnings["public"] = n.public.Certificate().ValidityWarning()
	}
	return warnings
}
