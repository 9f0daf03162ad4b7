package node

import (
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/registry/wire"
)

// This file has the metrics of a node, except those about requests (internal/lookup/metrics.go). docs/reference/metrics.md has a
// table of all metrics.

// registerMetrics adds the metrics of the node and of the process to those of package lookup.
func (n *Node) registerMetrics(s *session) {
	s.metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	s.metrics.MustRegister(metric.CollectorFunc(func(out metric.SampleWriter) { n.collect(out, s) }))
	if n.zone != nil {
		s.metrics.MustRegister(zonewatch.NewMetricsCollector(n.zone.Follower))
	}
	s.metrics.MustRegister(readiness.NewMetricsCollector("dcann_node_ready", func() readiness.CheckList { return n.checks(s) }))
}

func (n *Node) collect(out metric.SampleWriter, s *session) {
	status := s.cluster.Status()
	n.healthMetrics(out, s, status)
	n.connectionMetrics(out)
	n.diskMetrics(out, s, status)
	n.scrubMetrics(out, s, status)
	n.witnessMetrics(out, s, status)
	raftMetrics(out, status)
	countMetrics(out, s.store.RecordCounts())
	if p := s.store.Policy(); p != nil {
		out.Gauge("dcann_policy_version", "Version of the policy in force. Absent before the first policy.", float64(p.Version))
	}
	if status.Role == "leader" {
		memberMetrics(out, s.cluster.LocalOverview().Nodes)
	}
}

func (n *Node) healthMetrics(out metric.SampleWriter, s *session, status cluster.Status) {
	out.Gauge("dcann_build_info", "1, with the release that runs.", 1, "version", n.version)
	out.Gauge("dcann_split_brain", "1 if a recovered cluster and nodes that it left behind both run.",
		metric.BoolToFloat(s.cluster.SplitBrainWarning() != ""))
	out.Gauge("dcann_left_behind", "1 on the leader of the old side of a split.", metric.BoolToFloat(s.cluster.WasDroppedByRecovery()))
	out.Counter("dcann_raft_bad_signatures_total", "Committed commands whose signature this node could not verify.",
		n.badSignatures.Load())
	out.Counter("dcann_raft_states_installed_total", "Whole states taken from other nodes.", n.installed.Load())

	out.Counter("dcann_fitness_handovers_total",
		"Terms in which this node gave up leading, or tried to, because it was unhealthy.", status.UnhealthyStepDowns)
	out.Counter("dcann_pauses_total", "Times that the process stood still while it led, longer than half a lease.", status.Pauses)
	for ability, grade := range abilityGrades(status.HealthFaults) {
		out.Gauge("dcann_node_sick",
			"For each ability that a leader needs: 0 if this node has it, 1 if it is impaired, 2 if it is unable.",
			grade, "ability", string(ability))
	}

	out.Gauge("dcann_clock_doubted", "1 if this node writes nothing because its clock may be wrong.",
		metric.BoolToFloat(s.cluster.ClockReport().Doubt != ""))
	out.Gauge("dcann_registry_time_ahead_seconds",
		"How far registry time is ahead of this node's clock, 0 if no more than clocks may differ.",
		s.cluster.RegistryTimeAheadBy().Seconds())
	if status.ClockKnown {
		out.Gauge("dcann_clock_offset_seconds", "How far this clock is ahead of the voters' median, as the leader finds.",
			status.ClockOffset.Seconds())
	}

	var dropped uint64
	if log, ok := n.log.Handler().(interface{ DroppedLines() uint64 }); ok {
		dropped = log.DroppedLines()
	}
	out.Counter("dcann_log_lines_dropped_total", "Log lines that were dropped because the reader of the server log was slow or gone.",
		dropped)
}

// abilityGrades grades each ability that a leader needs, such as writing to its disk: 0 is healthy, 1 impaired and 2 lost.
func abilityGrades(faults []wire.HealthFault) map[wire.Ability]float64 {
	grades := map[wire.Ability]float64{
		wire.AbilityStore: 0, wire.AbilityClock: 0, wire.AbilityNetwork: 0, wire.AbilitySign: 0, wire.AbilityPublish: 0,
	}
	for _, fault := range faults {
		grades[fault.Ability] = 1 + metric.BoolToFloat(fault.Fitness == wire.Unable)
	}
	return grades
}

// memberMetrics reports the leader's view of each member. A member that has never responded has no clock offset or lag metric.
func memberMetrics(out metric.SampleWriter, members []wire.NodeStatus) {
	for _, m := range members {
		out.Gauge("dcann_member_healthy", "1 if the leader has heard from a member lately, and it has caught up and is healthy.",
			metric.BoolToFloat(m.Healthy), "member", m.Name)
		out.Gauge("dcann_member_state_differs",
			"1 if a member's state is not that of the majority, as the leader finds every minute.",
			metric.BoolToFloat(m.Differs), "member", m.Name)
		if m.Heard == nil {
			continue
		}

		out.Gauge("dcann_member_clock_offset_seconds", "How far a member's clock is ahead of the leader's.",
			(time.Duration(m.ClockOffset) * time.Millisecond).Seconds(), "member", m.Name)
		out.Gauge("dcann_member_lag_entries", "Entries that a member has yet to apply, as it last said.",
			float64(m.Lag), "member", m.Name)
	}
}

func (n *Node) connectionMetrics(out metric.SampleWriter) {
	open, evicted, refused := n.public.Listener().ConnectionCounts()
	out.Gauge("dcann_http_connections", "Connections to the public address.", float64(open))
	for which, closed := range map[string]uint64{"waiting": evicted, "new": refused} {
		out.Counter("dcann_http_connections_closed_total",
			"Connections to the public address that were closed because there were too many: those that waited for a request, or new ones.",
			closed, "which", which)
	}

	expiries := map[string]time.Time{}
	if c := n.public.Certificate(); c != nil {
		expiries["public"] = c.ExpiryTime()
	}
	if n.mesh != nil {
		expiries["node"] = n.mesh.CertificateExpiry()
		waiting, closed := n.mesh.UnauthenticatedConnCounts()
		out.Gauge("dcann_node_strangers",
			"Connections to the port for other nodes that have not yet shown that they are a member's.", float64(waiting))
		out.Counter("dcann_node_strangers_closed_total", "Such connections that were closed because there were too many.", closed)
	}

	for certificate, expiry := range expiries {
		out.Gauge("dcann_certificate_expiry_timestamp_seconds",
			"When the first certificate of a chain expires: node for the other nodes, public for HTTPS.",
			float64(expiry.Unix()), "certificate", certificate)
	}
	for certificate, warning := range n.validityWarnings() {
		out.Gauge("dcann_certificate_warning", "1 if a certificate in the chain is not valid, or expires soon.",
			metric.BoolToFloat(warning != ""), "certificate", certificate)
	}
}

func raftMetrics(out metric.SampleWriter, status cluster.Status) {
	out.Gauge("dcann_raft_leader", "1 if this node leads. Their sum is 1.", metric.BoolToFloat(status.Role == "leader"))
	out.Gauge("dcann_raft_leader_known", "1 if this node knows who leads.", metric.BoolToFloat(status.Leader != ""))
	out.Counter("dcann_raft_leader_changes_total", "Changes of the leader, or of its term.", status.LeaderChanges)
	out.Gauge("dcann_raft_term", "Raft term.", float64(status.Term))

	var voters float64
	for _, m := range status.Members {
		voters += metric.BoolToFloat(m.Voter)
	}
	out.Gauge("dcann_raft_voters", "Members that vote.", voters)
	out.Gauge("dcann_raft_nonvoters", "Members that do not vote: read replicas, and new nodes that have not caught up.",
		float64(len(status.Members))-voters)

	staleness := math.Inf(1)
	if status.StalenessKnown {
		staleness = status.Staleness.Seconds()
	}
	out.Gauge("dcann_staleness_seconds", "How old this node's data may be; +Inf before it has caught up.", staleness)
	out.Gauge("dcann_raft_commit_index", "Index that a majority has, as far as this node knows.", float64(status.Commit))
	out.Gauge("dcann_raft_applied_index", "Index that the state shows.", float64(status.Applied))
	out.Gauge("dcann_raft_durable_index", "Index that the state on disk holds.", float64(status.Durable))
	out.Gauge("dcann_raft_apply_lag_entries", "Entries committed and not applied.", behind(status.Applied, status.Commit))
	out.Gauge("dcann_raft_durable_lag_entries", "Entries applied and not flushed, to be replayed after a crash.",
		behind(status.Durable, status.Applied))

	writes := status.LogWrites
	out.Histogram("dcann_raft_log_write_seconds", "Time of a write to the Raft log, fsync included.",
		writes.Count, writes.Sum.Seconds(), writes.Counts)
	out.Gauge("dcann_raft_log_stalled_seconds", "How long the current write to the Raft log has taken.", status.LogStalled.Seconds())
	out.Gauge("dcann_raft_log_bytes", "Bytes of the entries in the Raft log.", float64(status.LogBytes))

	out.Gauge("dcann_raft_queued_commands", "Commands that wait for a batch.", float64(status.Queued))
	out.Counter("dcann_raft_batches_total", "Batches proposed.", status.Batches)
	out.Counter("dcann_raft_commands_total", "Commands proposed in them.", status.Commands)
	out.Counter("dcann_raft_states_sent_total", "Snapshots made for nodes that are too far behind the Raft log.", status.SnapshotsSent)
	out.Counter("dcann_forwards_total", "Writes that this node sent to the leader.", status.Forwarded)
	out.Counter("dcann_forward_errors_total", "Forwarded writes that failed, or got no answer.", status.ForwardErrors)
}

// The function "behind" returns how many entries index lags behind target. Callers do not read the two values atomically, so
// index may exceed target. The result is then 0.
func behind(index, target uint64) float64 { return float64(target - min(index, target)) }

func (n *Node) scrubMetrics(out metric.SampleWriter, s *session, status cluster.Status) {
	_, _, deadline := n.config.scrubTimes()
	out.Gauge("dcann_erasure_deadline_seconds", "The setting erase-within.", deadline.Seconds())
	out.Gauge("dcann_erasure_oldest_pending_seconds",
		"Age of the oldest erasure whose data is still in a file; 0 if there is none.", status.ErasurePending.Seconds())

	scrub := s.store.ScrubStatus()
	out.Gauge("dcann_scrub_progress_ratio", "Progress of the running erasure scrub of the tables; 1 if none runs.", scrub.Progress)
	out.Counter("dcann_scrub_compacted_bytes_total", "Bytes that compactions wrote during the steps of erasure scrubs.",
		scrub.CompactedBytes)
	out.Gauge("dcann_scrub_largest_compaction_bytes", "Bytes that the largest of these compactions read.",
		float64(scrub.LargestCompaction))
}

// diskMetrics reports on disk space, backups, the state and the registry's log. dcann_journal_entries and the dcann_log metrics
// describe the registry's log, not the Raft log.
func (n *Node) diskMetrics(out metric.SampleWriter, s *session, status cluster.Status) {
	out.Gauge("dcann_disk_free_bytes", "Bytes that may still be written where the data is.", float64(status.FreeDiskBytes))
	out.Gauge("dcann_disk_low", "1 if writes are refused because the disk is too full.",
		metric.BoolToFloat(status.FreeDiskBytes < n.config.MinFree))
	out.Gauge(lastbackup.Metric, lastbackup.Help, n.lastBackup.UnixSeconds())
	out.Gauge(lastbackup.ChangesMetric, lastbackup.ChangesHelp, n.lastChanges.UnixSeconds())

	out.Gauge("dcann_state_disk_bytes", "Bytes of the state on disk.", float64(s.store.Metrics().DiskBytes))
	out.Gauge("dcann_state_level", "Cluster version (dcann cluster upgrade).", float64(s.store.ClusterVersion()))
	out.Gauge("dcann_state_level_outdated", "1 on the leader if all members support a higher cluster version.",
		metric.BoolToFloat(clusterVersionWarning(s) != ""))

	publishedAge := math.Inf(1)
	if p := s.store.Log().CurrentPublication(); p != nil {
		publishedAge = max(0, time.Since(p.Time).Seconds())
	}
	out.Gauge("dcann_journal_entries", "Entries of the log, published or not.", float64(s.store.NextLogPosition()))
	out.Gauge("dcann_log_entries", "Entries of the log that this node has hashed into its Merkle tree.", float64(s.store.MerkleLogSize()))
	out.Gauge("dcann_log_published_age_seconds", "Age of the published seal; +Inf if there is none.", publishedAge)
}
