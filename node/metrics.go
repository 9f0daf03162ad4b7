package node

import (
	"math"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/wire"
)

// metrics collects the metrics of a node, except those about requests (node/api/metrics.go). docs/reference/metrics.md has a
// table of all metrics.
type metrics struct {
	node    *Node
	session *session
}

// scrape holds the values that several metrics share. They are read once for each Prometheus scrape.
type scrape struct {
	metrics
	cluster.Status
	known     wire.Overview   // what this node knows of the members
	cosigners map[string]bool // witness name -> whether it has cosigned the published transparency log
	counts    state.Counts
}

// family is one metric family. Each scrape calls the field 'of', which calls emit once for each sample. A histogram has no
// such function: Collect builds it.
type family struct {
	desc *prometheus.Desc
	name string
	help string
	kind prometheus.ValueType // gauge, counter or histogram
	of   func(v scrape, emit func(value float64, labels ...string))
}

func gauge(name, help string, of func(scrape) float64) family {
	return metricOf(name, help, prometheus.GaugeValue, func(v scrape, emit func(float64, ...string)) { emit(of(v)) })
}

func counter(name, help string, of func(scrape) float64) family {
	return metricOf(name, help, prometheus.CounterValue, func(v scrape, emit func(float64, ...string)) { emit(of(v)) })
}

func metricOf(name, help string, kind prometheus.ValueType, of func(scrape, func(float64, ...string)), labels ...string) family {
	return family{prometheus.NewDesc(name, help, labels, nil), name, help, kind, of}
}

// Values for the parameter includeSilent of memberGauge.
const (
	allMembers    = true
	onlyAnswering = false
)

// histogram is the family.kind of a histogram, for which Prometheus has no ValueType.
const histogram prometheus.ValueType = 0

// memberGauge returns a gauge with one sample for each member. Only the leader reports it. Members that have never
// answered the leader are included only if includeSilent is true.
func memberGauge(name, help string, includeSilent bool, of func(wire.NodeStatus) float64) family {
	return metricOf(name, help, prometheus.GaugeValue, func(v scrape, emit func(float64, ...string)) {
		if v.Role != "leader" {
			return
		}
		for _, m := range v.known.Nodes {
			if includeSilent || m.Heard != nil {
				emit(of(m), m.Name)
			}
		}
	}, "member")
}

// nodeMetrics lists all metrics of this package.
var nodeMetrics = slices.Concat(healthMetrics, connectionMetrics, raftMetrics, diskMetrics, scrubMetrics, countMetrics, witnessMetrics)

var healthMetrics = []family{
	gauge("dcann_split_brain", "1 if a recovered cluster and nodes that it left behind both run.",
		func(v scrape) float64 { return metric.OneIf(v.session.cluster.SplitWarning() != "") }),
	gauge("dcann_left_behind", "1 on the leader of the old side of a split.",
		func(v scrape) float64 { return metric.OneIf(v.session.cluster.LeftBehind()) }),
	metricOf("dcann_node_sick", "For each ability that a leader needs: 0 if this node has it, 1 if it is impaired, 2 if it is unable.", prometheus.GaugeValue, emitFaults, "ability"),
	counter("dcann_fitness_handovers_total", "Terms in which this node gave up leading, or tried to, because it was unhealthy.", func(v scrape) float64 { return float64(v.FitnessHandovers) }),
	metricOf("dcann_build_info", "1, with the release that runs.", prometheus.GaugeValue,
		func(v scrape, emit func(float64, ...string)) { emit(1, v.node.version) }, "version"),
	gauge("dcann_staleness_seconds", "What this node shows may be so old; +Inf before it has caught up.", func(v scrape) float64 {
		if !v.Fresh {
			return math.Inf(1)
		}
		return v.Staleness.Seconds()
	}),
	counter("dcann_forwards_total", "Writes that this node sent to the leader.", func(v scrape) float64 { return float64(v.Forwarded) }),
	counter("dcann_forward_errors_total", "Forwarded writes that failed, or got no answer.", func(v scrape) float64 { return float64(v.ForwardErrors) }),
	counter("dcann_pauses_total", "Times that the process stood still while it led, longer than half a lease.", func(v scrape) float64 { return float64(v.Pauses) }),
	metricOf("dcann_clock_offset_seconds", "How far this clock is ahead of the voters' median, as the leader finds.", prometheus.GaugeValue,
		func(v scrape, emit func(float64, ...string)) {
			if v.ClockKnown {
				emit(v.ClockOffset.Seconds())
			}
		}),
	gauge("dcann_clock_doubted", "1 if this node writes nothing because its clock may be wrong.", func(v scrape) float64 { return metric.OneIf(v.session.cluster.Clock().Doubt != "") }),
	gauge("dcann_registry_time_ahead_seconds", "How far registry time is ahead of this node's clock, 0 if no more than clocks may differ.", func(v scrape) float64 { return v.session.cluster.TimeAhead().Seconds() }),
	memberGauge("dcann_member_clock_offset_seconds", "How far a member's clock is ahead of the leader's.", onlyAnswering, func(m wire.NodeStatus) float64 {
		return (time.Duration(m.ClockOffset) * time.Millisecond).Seconds()
	}),
	memberGauge("dcann_member_healthy", "1 if the leader has heard from a member lately, and it has caught up and is fit.", allMembers, func(m wire.NodeStatus) float64 { return metric.OneIf(m.Healthy) }),
	memberGauge("dcann_member_state_differs", "1 if a member's state is not that of the majority, as the leader finds every minute.", allMembers, func(m wire.NodeStatus) float64 { return metric.OneIf(m.Differs) }),
	memberGauge("dcann_member_lag_entries", "Entries that a member has yet to apply, as it last said.", onlyAnswering, func(m wire.NodeStatus) float64 { return float64(m.Lag) }),
	counter("dcann_log_lines_dropped_total", "Log lines that were dropped because the reader of the log was slow or gone.", func(v scrape) float64 {
		// The log handler drops lines when its reader is slow.
		if log, ok := v.node.log.Handler().(interface{ Dropped() uint64 }); ok {
			return float64(log.Dropped())
		}
		return 0
	}),
	metricOf("dcann_certificate_expiry_timestamp_seconds", "When the first certificate of a chain expires: node for the other nodes, public for HTTPS.", prometheus.GaugeValue, certificates, "certificate"),
	metricOf("dcann_certificate_warning", "1 if a certificate in the chain is not valid, or expires soon.", prometheus.GaugeValue,
		func(v scrape, emit func(float64, ...string)) {
			for certificate, warning := range v.node.validityWarnings() {
				emit(metric.OneIf(warning != ""), certificate)
			}
		}, "certificate"),
}

// emitFaults reports on each ability that a leader needs, such as writing to its disk: 0 is healthy, 1 impaired and 2
// lost. Status.HealthFaults lists the abilities that are not healthy.
func emitFaults(v scrape, emit func(float64, ...string)) {
	grades := map[wire.Ability]float64{
		wire.AbilityStore: 0, wire.AbilityClock: 0, wire.AbilityNetwork: 0, wire.AbilitySign: 0, wire.AbilityPublish: 0,
	}
	for _, s := range v.HealthFaults {
		grades[s.Ability] = 1 + metric.OneIf(s.Fitness == wire.Unable)
	}
	for ability, grade := range grades {
		emit(grade, string(ability))
	}
}

func certificates(v scrape, emit func(float64, ...string)) {
	if m := v.node.mesh; m != nil {
		emit(float64(m.Expires().Unix()), "node")
	}
	if c := v.node.public.Certificate(); c != nil {
		emit(float64(c.Expires().Unix()), "public")
	}
}

var connectionMetrics = []family{
	gauge("dcann_http_connections", "Connections to the public address.", func(v scrape) float64 {
		open, _, _ := v.node.public.Connections().Counts()
		return float64(open)
	}),
	metricOf("dcann_http_connections_closed_total", "Connections to the public address that were closed because there were too many: those that waited for a request, or new ones.", prometheus.CounterValue,
		func(v scrape, emit func(float64, ...string)) {
			_, evicted, refused := v.node.public.Connections().Counts()
			emit(float64(evicted), "waiting")
			emit(float64(refused), "new")
		}, "which"),
	metricOf("dcann_node_strangers", "Connections to the port for other nodes that have not yet shown that they are a member's.", prometheus.GaugeValue,
		func(v scrape, emit func(float64, ...string)) {
			if v.node.mesh != nil {
				waiting, _ := v.node.mesh.Strangers()
				emit(float64(waiting))
			}
		}),
	metricOf("dcann_node_strangers_closed_total", "Such connections that were closed because there were too many.", prometheus.CounterValue,
		func(v scrape, emit func(float64, ...string)) {
			if v.node.mesh != nil {
				_, evicted := v.node.mesh.Strangers()
				emit(float64(evicted))
			}
		}),
}

var raftMetrics = []family{
	gauge("dcann_raft_leader", "1 if this node leads. Their sum is 1.", func(v scrape) float64 { return metric.OneIf(v.Role == "leader") }),
	gauge("dcann_raft_leader_known", "1 if this node knows who leads.", func(v scrape) float64 { return metric.OneIf(v.Leader != "") }),
	counter("dcann_raft_leader_changes_total", "Changes of the leader, or of its term.", func(v scrape) float64 { return float64(v.LeaderChanges) }),
	gauge("dcann_raft_term", "Raft term.", func(v scrape) float64 { return float64(v.Term) }),
	gauge("dcann_raft_voters", "Members that vote.", func(v scrape) float64 { return countMembers(v, isVoter) }),
	gauge("dcann_raft_nonvoters", "Members that do not vote: read replicas, and new nodes that have not caught up.", func(v scrape) float64 { return countMembers(v, isNonvoter) }),
	gauge("dcann_raft_commit_index", "Index that a majority has, as far as this node knows.", func(v scrape) float64 { return float64(v.Commit) }),
	gauge("dcann_raft_applied_index", "Index that the state shows.", func(v scrape) float64 { return float64(v.Applied) }),
	gauge("dcann_raft_durable_index", "Index that the state on disk holds.", func(v scrape) float64 { return float64(v.Durable) }),
	gauge("dcann_raft_apply_lag_entries", "Entries committed and not applied.", func(v scrape) float64 { return behind(v.Applied, v.Commit) }),
	gauge("dcann_raft_durable_lag_entries", "Entries applied and not flushed, to be replayed after a crash.", func(v scrape) float64 { return behind(v.Durable, v.Applied) }),
	metricOf("dcann_raft_log_write_seconds", "Time of a write to the Raft log, fsync included.", histogram, nil),
	gauge("dcann_raft_log_stalled_seconds", "How long the write to the log under way has taken.", func(v scrape) float64 { return v.LogStalled.Seconds() }),
	gauge("dcann_raft_log_bytes", "Bytes of the entries in the Raft log.", func(v scrape) float64 { return float64(v.LogBytes) }),
	gauge("dcann_raft_queued_commands", "Commands that wait for a batch.", func(v scrape) float64 { return float64(v.Queued) }),
	counter("dcann_raft_batches_total", "Batches proposed.", func(v scrape) float64 { return float64(v.Batches) }),
	counter("dcann_raft_commands_total", "Commands proposed in them.", func(v scrape) float64 { return float64(v.Commands) }),
	counter("dcann_raft_bad_signatures_total", "Committed commands whose signature this node could not verify.",
		func(v scrape) float64 { return float64(v.node.badSignatures.Load()) }),
	counter("dcann_raft_states_sent_total", "Whole states made for nodes that the log does not reach.", func(v scrape) float64 { return float64(v.StatesSent) }),
	counter("dcann_raft_states_installed_total", "Whole states taken from other nodes.", func(v scrape) float64 { return float64(v.node.installed.Load()) }),
}

// Values for the parameter voters of countMembers.
const (
	isVoter    = true
	isNonvoter = false
)

// countMembers counts the voters, or the non-voters.
func countMembers(v scrape, voters bool) float64 {
	n := 0
	for _, m := range v.Members {
		if m.Voter == voters {
			n++
		}
	}
	return float64(n)
}

// behind returns how many entries index lags behind target. The two are not read atomically, so index may be the higher
// one. The result is then 0.
func behind(index, target uint64) float64 { return float64(target - min(index, target)) }

var scrubMetrics = []family{
	gauge("dcann_erasure_oldest_pending_seconds", "Age of the oldest erasure whose data is still in a file; 0 if there is none.", func(v scrape) float64 { return v.ErasurePending.Seconds() }),
	gauge("dcann_erasure_deadline_seconds", "The setting erase-within.", func(v scrape) float64 {
		_, _, deadline := v.node.config.scrubTimes()
		return deadline.Seconds()
	}),
	gauge("dcann_scrub_progress_ratio", "How far the running scrub of the tables is; 1 if none runs.", func(v scrape) float64 { return v.session.store.ScrubStatus().Progress }),
	counter("dcann_scrub_compacted_bytes_total", "Bytes that compactions wrote during the steps of scrubs.", func(v scrape) float64 { return float64(v.session.store.ScrubStatus().CompactedBytes) }),
	gauge("dcann_scrub_largest_compaction_bytes", "Bytes that the largest of these compactions read.", func(v scrape) float64 { return float64(v.session.store.ScrubStatus().LargestCompaction) }),
}

// In diskMetrics, the journal is the list of all changes. The log
// is the transparency log over that journal, not the Raft log. A seal is the journal entry up to which it is signed.
var diskMetrics = []family{
	gauge("dcann_disk_free_bytes", "Bytes that may still be written where the data is.", func(v scrape) float64 { return float64(v.Free) }),
	gauge("dcann_disk_low", "1 if writes are refused because the disk is too full.", func(v scrape) float64 { return metric.OneIf(v.Free < v.node.config.MinFree) }),
	gauge(lastbackup.Metric, lastbackup.Help, func(v scrape) float64 { return v.node.lastBackup.Seconds() }),
	gauge(lastbackup.ChangesMetric, lastbackup.ChangesHelp, func(v scrape) float64 { return v.node.lastChanges.Seconds() }),
	gauge("dcann_state_disk_bytes", "Bytes of the state on disk.", func(v scrape) float64 { return float64(v.session.store.Metrics().DiskBytes) }),
	gauge("dcann_state_level", "Cluster version (dcann cluster upgrade).", func(v scrape) float64 {
		return float64(v.session.store.ClusterVersion())
	}),
	gauge("dcann_state_level_outdated", "1 on the leader if all members support a higher cluster version.", func(v scrape) float64 {
		return metric.OneIf(clusterVersionWarning(v.session) != "")
	}),
	gauge("dcann_journal_entries", "Entries of the journal.", func(v scrape) float64 { return float64(v.session.store.NextPosition()) }),
	gauge("dcann_log_entries", "Entries of the journal that are in the log.", func(v scrape) float64 { return float64(v.session.store.LogSize()) }),
	gauge("dcann_log_published_age_seconds", "Age of the published seal; +Inf if there is none.", func(v scrape) float64 {
		if p := v.session.store.Log().Published(); p != nil {
			return max(0, time.Since(p.Time).Seconds())
		}
		return math.Inf(1)
	}),
}

// registerMetrics adds the metrics of the node and of the process to those of package api.
func (n *Node) registerMetrics(s *session) {
	s.metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	s.metrics.MustRegister(metrics{n, s})
	if n.zone != nil {
		s.metrics.MustRegister(zonewatch.Metrics(n.zone.Follower))
	}
	s.metrics.MustRegister(readiness.Metrics("dcann_node_ready", func() readiness.List { return n.checks(s) }))
}

// Describe implements prometheus.Collector.
func (m metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, f := range nodeMetrics {
		ch <- f.desc
	}
}

// Collect implements prometheus.Collector.
func (m metrics) Collect(ch chan<- prometheus.Metric) {
	s := m.session
	v := scrape{
		metrics:   m,
		Status:    s.cluster.Status(),
		known:     s.cluster.Known(),
		cosigners: m.node.cosigners(s.store.Log()),
		counts:    s.store.Counts(),
	}

	for _, f := range nodeMetrics {
		if f.kind == histogram { // there is only one: dcann_raft_log_write_seconds
			h := v.LogWrites
			ch <- prometheus.MustNewConstHistogram(f.desc, h.Count, h.Sum.Seconds(), h.Counts)
			continue
		}
		f.of(v, func(value float64, labels ...string) {
			ch <- prometheus.MustNewConstMetric(f.desc, f.kind, value, labels...)
		})
	}
}
