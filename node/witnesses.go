package node

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file connects the node to its witnesses. A witness is an outside server that cosigns a checkpoint only if the checkpoint
// extends the earlier ones. This keeps the registry from showing different logs to different clients. The list of witnesses (a
// proof.Trust) comes from a file, from the root zone, or from both.

// openSigners loads what the node needs to sign its log and get it cosigned: the checkpoint key, the list of
// witnesses and the root zone. Each of them is optional.
func (n *Node) openSigners(ctx context.Context) error {
	authorities, err := pemfile.Watch(n.config.CA, n.config.clientTLS)
	if err != nil {
		return err
	}
	n.ca = authorities
	n.transport = outbound.NewReloadingTransport(authorities.Value, outbound.NewFailoverTransport)

	if n.config.signs() {
		n.logSigner, err = openLogSigner(n.config)
		if err != nil {
			return err
		}
	}
	if n.config.Witnesses != "" {
		n.witnesses, err = readWitnesses(n.config)
		if err != nil {
			return err
		}
	}
	if n.config.ZoneRoot != "" {
		n.zone, err = openZone(ctx, n.config, authorities.Value, n.log)
	}
	return err
}

// witnessesOf implements cluster.Config.Witnesses. Clients that use the Config.Witnesses file require the file's quorum, and
// clients that use the root zone require the zone's quorum. A node that has both a file and a zone therefore collects
// cosignatures for both quorums. Only the file's quorum is mandatory (see logsigner.CosigningRound.AwaitCosignatures).
func (n *Node) witnessesOf(country registry.Country) (*proof.Trust, http.RoundTripper) {
	inZone, toZone := n.zone.witnesses(country)
	switch {
	case n.witnesses == nil:
		return inZone, toZone
	case inZone == nil:
		return n.witnesses, n.transport
	}
	return n.witnesses.WithWitnessesOf(inZone), witnessTransport{own: n.witnesses, toOwn: n.transport, toZone: toZone}
}

// witnessTransport sends requests through the root zone's transport, which refuses private addresses. Only requests to the
// operator's own witnesses bypass it.
type witnessTransport struct {
	own           *proof.Trust
	toOwn, toZone http.RoundTripper
}

func (t witnessTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	isOwn := func(w proof.Witness) bool { return strings.HasPrefix(r.URL.String(), w.URL+"/") }
	if slices.ContainsFunc(t.own.Witnesses(""), isOwn) {
		return t.toOwn.RoundTrip(r)
	}
	return t.toZone.RoundTrip(r)
}

// readWitnesses reads the file of Config.Witnesses. The error's kind is Invalid.
func readWitnesses(c Config) (*proof.Trust, error) {
	text, err := input.ReadTrustFile(c.Witnesses)
	if err != nil {
		return nil, invalid("witnesses: %v", err)
	}

	trust, err := proof.ParseTrust(text)
	if err == nil {
		err = logsigner.CheckWitnessesCanFormQuorum(trust, c.logHost())
	}
	if err != nil {
		return nil, invalid("witnesses %s: %v", c.Witnesses, err)
	}
	return trust, nil
}

// The method cosigners returns, for each witness's name, whether that witness has cosigned the published checkpoint. It returns
// nil if there are no witnesses.
func (n *Node) cosigners(log state.Log) map[string]bool {
	trust, _ := n.witnessesOf(n.Country())
	if trust == nil {
		return nil
	}

	// Before the first checkpoint is published, use an empty checkpoint, which no witness has cosigned. The empty checkpoint
	// still needs an origin (the log's name), which is used to exclude witnesses run by the log's own operator.
	c := proof.Checkpoint{Origin: n.config.logHost()}
	if p := log.CurrentPublication(); p != nil {
		c = p.Checkpoint
	}
	return logsigner.CosignatureStatusByWitness(trust, c)
}

// silentWitnesses returns the names of the witnesses that have not cosigned, sorted.
func silentWitnesses(cosigners map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(cosigners)), func(name string) bool { return cosigners[name] })
}

func (n *Node) witnessMetrics(out metric.SampleWriter, s *session, status cluster.Status) {
	cosigners := n.cosigners(s.store.Log())
	out.Gauge("dcann_witnesses", "Witnesses and auditors that are configured.", float64(len(cosigners)))
	for name, cosigned := range cosigners {
		out.Gauge("dcann_witness_cosigned", "1 if a witness has cosigned the published checkpoint.",
			metric.BoolToFloat(cosigned), "witness", strings.ToValidUTF8(name, "?"))
	}

	out.Gauge("dcann_witness_objections", "Objections of witnesses that keep the log from being signed.",
		float64(len(s.cluster.WitnessObjections())))
	out.Counter("dcann_log_unwitnessed_total", "Checkpoints that this node published without a quorum of witnesses.",
		status.UnwitnessedCheckpoints)
	if n.checksItself() {
		out.Gauge("dcann_node_resolvable",
			"1 if the registry passes the checks of a foreign resolver. Absent without zone and witnesses.",
			metric.BoolToFloat(n.selfCheckError(s) == nil))
	}
}
