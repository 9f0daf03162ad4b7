package node

import (
	"math"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/registry/wire"
)

// metrics collects the metrics of a node, except those about requests (node/api/metrics.go). docs/monitoring.md has a
// table of all metrics.
type metrics struct {
	node    *Node
	session *session
}

// scrape holds the values that several metrics share. They are read once for each Prometheus scrape.
type values struct {
	metrics
	cluster.Status
	ready     bool
	known     wire.Overview
	cosigners map[string]bool
	zone      *rootZone
}

// metric is one metric family. Each scrape calls the function of, which calls emit once for each sample.
type metric struct {
	desc *prometheus.Desc
	name string
	help string
	kind prometheus.ValueType // 0: a histogram
	of   func(l values, emit func(value float64, labels ...string))
}

func gauge(name, help string, of func(values) float64) metric {
	return metricOf(name, help, prometheus.GaugeValue, func(l values, emit func(float64, ...string)) { emit(of(l)) })
}

func counter(name, help string, of func(values) float64) metric {
	return metricOf(name, help, prometheus.CounterValue, func(l values, emit func(float64, ...string)) { emit(of(l)) })
}

func metricOf(name, help string, kind prometheus.ValueType, of func(values, func(float64, ...string)), labels ...string) metric {
	return metric{prometheus.NewDesc(name, help, labels, nil), name, help, kind, of}
}

// memberGauge returns a gauge with one sample for each member. Only the leader reports it. Members that have never
// answered the leader are included only if silent is true.
func ofMembers(name, help string, silent bool, of func(wire.NodeStatus) float64) metric {
	return metricOf(name, help, prometheus.GaugeValue, func(l values, emit func(float64, ...string)) {
		if l.Role != "leader" {
			return
		}
		for _, m := range l.known.Nodes {
			if silent || m.Heard != nil {
				emit(of(m), m.Name)
			}
		}
	}, "member")
}

func is(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// nodeMetrics lists all metrics of this package.
var nodeMetrics = slices.Concat(healthMetrics, connectionMetrics, raftMetrics, diskMetrics, witnessMetrics, zoneMetrics)

var healthMetrics = []metric{
	gauge("dcann_node_ready", "1 if /readyz says that this node may be sent requests.", func(l values) float64 { return is(l.ready) }),
	metricOf("dcann_node_sick", "For each ability that a leader needs: 0 if this node has it, 1 if it is impaired, 2 if it is unable.", prometheus.GaugeValue, sicknesses, "ability"),
	counter("dcann_fitness_handovers_total", "Terms in which this node gave up leading, or tried to, because it was sick.", func(l values) float64 { return float64(l.FitnessHandovers) }),
	metricOf("dcann_build_info", "1, with the release that runs.", prometheus.GaugeValue,
		func(l values, emit func(float64, ...string)) { emit(1, l.node.version) }, "version"),
	gauge("dcann_staleness_seconds", "What this node shows may be so old; +Inf before it has caught up.", func(l values) float64 {
		if !l.Fresh {
			return math.Inf(1)
		}
		return l.Staleness.Seconds()
	}),
	counter("dcann_forwards_total", "Writes that this node sent to the leader.", func(l values) float64 { return float64(l.Forwarded) }),
	counter("dcann_forward_errors_total", "Forwarded writes that failed, or got no answer.", func(l values) float64 { return float64(l.ForwardErrors) }),
	counter("dcann_pauses_total", "Times that the process stood still while it led, longer than half a lease.", func(l values) float64 { return float64(l.Pauses) }),
	metricOf("dcann_clock_offset_seconds", "How far this clock is ahead of the voters' median, as the leader finds.", prometheus.GaugeValue,
		func(l values, emit func(float64, ...string)) {
			if l.ClockKnown {
				emit(l.ClockOffset.Seconds())
			}
		}),
	gauge("dcann_clock_doubted", "1 if this node writes nothing because its clock may be wrong.", func(l values) float64 { return is(l.session.cluster.Clock().Doubt != "") }),
	gauge("dcann_registry_time_ahead_seconds", "How far registry time is ahead of this node's clock, 0 if no more than clocks may differ.", func(l values) float64 { return l.session.cluster.TimeAhead().Seconds() }),
	ofMembers("dcann_member_clock_offset_seconds", "How far a member's clock is ahead of the leader's.", false, func(m wire.NodeStatus) float64 {
		return (time.Duration(m.ClockOffset) * time.Millisecond).Seconds()
	}),
	ofMembers("dcann_member_healthy", "1 if the leader has heard from a member lately, and it has caught up and is fit.", true, func(m wire.NodeStatus) float64 { return is(m.Healthy) }),
	ofMembers("dcann_member_state_differs", "1 if a member's state is not that of the majority, as the leader finds every minute.", true, func(m wire.NodeStatus) float64 { return is(m.Differs) }),
	ofMembers("dcann_member_lag_entries", "Entries that a member has yet to apply, as it last said.", false, func(m wire.NodeStatus) float64 { return float64(m.Lag) }),
	counter("dcann_log_lines_dropped_total", "Log lines that were dropped because the reader of the log was slow or gone.", func(l values) float64 {
		// The log handler drops lines when its reader is slow.
		if log, ok := l.node.log.Handler().(interface{ Dropped() uint64 }); ok {
			return float64(log.Dropped())
		}
		return 0
	}),
	metricOf("dcann_certificate_expiry_timestamp_seconds", "When a certificate in use ends: node for the other nodes, public for HTTPS.", prometheus.GaugeValue, certificates, "certificate"),
}

// emitFaults reports for each ability of the node whether it is healthy (0), impaired (1) or lost (2).
func sicknesses(l values, emit func(float64, ...string)) {
	grades := map[wire.Ability]float64{
		wire.AbilityStore: 0, wire.AbilityClock: 0, wire.AbilityNetwork: 0, wire.AbilitySign: 0, wire.AbilityPublish: 0,
	}
	for _, s := range l.Sicknesses {
		grades[s.Ability] = 1 + is(s.Fitness == wire.Unable)
	}
	for ability, grade := range grades {
		emit(grade, string(ability))
	}
}

func certificates(l values, emit func(float64, ...string)) {
	if m := l.node.mesh; m != nil {
		emit(float64(m.Expires().Unix()), "node")
	}
	if c := l.node.cert; c != nil {
		emit(float64(c.Leaf().NotAfter.Unix()), "public")
	}
}

var connectionMetrics = []metric{
	gauge("dcann_http_connections", "Connections to the public address.", func(l values) float64 {
		open, _, _ := l.node.connections.Counts()
		return float64(open)
	}),
	metricOf("dcann_http_connections_closed_total", "Connections to the public address that were closed because there were too many: those that waited for a request, or new ones.", prometheus.CounterValue,
		func(l values, emit func(float64, ...string)) {
			_, gaveWay, refused := l.node.connections.Counts()
			emit(float64(gaveWay), "waiting")
			emit(float64(refused), "new")
		}, "which"),
	metricOf("dcann_node_strangers", "Connections to the port for other nodes that have not yet shown that they are a member's.", prometheus.GaugeValue,
		func(l values, emit func(float64, ...string)) {
			if l.node.mesh != nil {
				waiting, _ := l.node.mesh.Strangers()
				emit(float64(waiting))
			}
		}),
	metricOf("dcann_node_strangers_closed_total", "Such connections that were closed because there were too many.", prometheus.CounterValue,
		func(l values, emit func(float64, ...string)) {
			if l.node.mesh != nil {
				_, gaveWay := l.node.mesh.Strangers()
				emit(float64(gaveWay))
			}
		}),
}

var raftMetrics = []metric{
	gauge("dcann_raft_leader", "1 if this node leads. Their sum is 1.", func(l values) float64 { return is(l.Role == "leader") }),
	gauge("dcann_raft_leader_known", "1 if this node knows who leads.", func(l values) float64 { return is(l.Leader != "") }),
	counter("dcann_raft_leader_changes_total", "Changes of the leader, or of its term.", func(l values) float64 { return float64(l.LeaderChanges) }),
	gauge("dcann_raft_term", "Raft term.", func(l values) float64 { return float64(l.Term) }),
	gauge("dcann_raft_voters", "Members that vote.", func(l values) float64 { return members(l, true) }),
	gauge("dcann_raft_nonvoters", "Members that do not vote: read replicas, and new nodes that have not caught up.", func(l values) float64 { return members(l, false) }),
	gauge("dcann_raft_commit_index", "Index that a majority has, as far as this node knows.", func(l values) float64 { return float64(l.Commit) }),
	gauge("dcann_raft_applied_index", "Index that the state shows.", func(l values) float64 { return float64(l.Applied) }),
	gauge("dcann_raft_durable_index", "Index that the state on disk holds.", func(l values) float64 { return float64(l.Durable) }),
	gauge("dcann_raft_apply_lag_entries", "Entries committed and not applied.", func(l values) float64 { return behind(l.Applied, l.Commit) }),
	gauge("dcann_raft_durable_lag_entries", "Entries applied and not flushed, to be replayed after a crash.", func(l values) float64 { return behind(l.Durable, l.Applied) }),
	metricOf("dcann_raft_log_write_seconds", "Time of a write to the Raft log, fsync included.", 0, nil),
	gauge("dcann_raft_log_stalled_seconds", "How long the write to the log under way has taken.", func(l values) float64 { return l.LogStalled.Seconds() }),
	gauge("dcann_raft_log_bytes", "Bytes of the entries in the Raft log.", func(l values) float64 { return float64(l.LogBytes) }),
	gauge("dcann_raft_queued_commands", "Commands that wait for a batch.", func(l values) float64 { return float64(l.Queued) }),
	counter("dcann_raft_batches_total", "Batches proposed.", func(l values) float64 { return float64(l.Batches) }),
	counter("dcann_raft_commands_total", "Commands proposed in them.", func(l values) float64 { return float64(l.Commands) }),
	counter("dcann_raft_states_sent_total", "Whole states made for nodes that the log does not reach.", func(l values) float64 { return float64(l.StatesSent) }),
	counter("dcann_raft_states_installed_total", "Whole states taken from other nodes.", func(l values) float64 { return float64(l.node.installed.Load()) }),
}

// members counts the voters, or the non-voters.
func members(l values, voters bool) float64 {
	n := 0
	for _, m := range l.Members {
		if m.Voter == voters {
			n++
		}
	}
	return float64(n)
}

// behind returns how many entries index lags behind of. The two are not read atomically, so index may be the higher
// one. The result is then 0.
func behind(index, of uint64) float64 { return float64(of - min(index, of)) }

var diskMetrics = []metric{
	gauge("dcann_disk_free_bytes", "Bytes that may still be written where the data is.", func(l values) float64 { return float64(l.Free) }),
	gauge("dcann_disk_low", "1 if writes are refused because the disk is too full.", func(l values) float64 { return is(l.Free < l.node.config.MinFree) }),
	gauge("dcann_state_disk_bytes", "Bytes of the state on disk.", func(l values) float64 { return float64(l.session.store.Metrics().DiskBytes) }),
	gauge("dcann_state_level", "Level of the state (dcann cluster upgrade).", func(l values) float64 { return float64(l.session.store.Level()) }),
	gauge("dcann_journal_entries", "Entries of the journal.", func(l values) float64 { return float64(l.session.store.NextPosition()) }),
	gauge("dcann_log_entries", "Entries of the journal that are in the log.", func(l values) float64 { return float64(l.session.store.LogSize()) }),
	gauge("dcann_log_published_age_seconds", "Age of the published seal; +Inf if there is none.", func(l values) float64 {
		if p := l.session.store.Log().Published(); p != nil {
			return max(0, time.Since(p.Time).Seconds())
		}
		return math.Inf(1)
	}),
}

// registerMetrics adds the metrics of the node and of the process to those of package api.
func (n *Node) registerMetrics(s *session) {
	s.metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	s.metrics.MustRegister(metrics{n, s})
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
	l := values{
		metrics:   m,
		Status:    s.cluster.Status(),
		ready:     s.cluster.Ready() == nil && s.store.Policy() != nil,
		known:     s.cluster.Known(),
		cosigners: m.node.cosigners(s.store.Log()),
		zone:      m.node.zone,
	}

	for _, f := range nodeMetrics {
		if f.kind == 0 { // the only histogram: dcann_raft_log_write_seconds
			h := l.LogWrites
			ch <- prometheus.MustNewConstHistogram(f.desc, h.Count, h.Sum.Seconds(), h.Counts)
			continue
		}
		f.of(l, func(value float64, labels ...string) {
			ch <- prometheus.MustNewConstMetric(f.desc, f.kind, value, labels...)
		})
	}
}
