package node

import (
	"io"
	"os"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/state"
)

// readWitnesses reads the file of Config.Witnesses. The error's kind is Invalid.
func readWitnesses(c Config) (*proof.Trust, error) {
	f, err := os.Open(c.Witnesses)
	if err != nil {
		return nil, invalid("witnesses: %v", err)
	}
	defer f.Close()
	var trust *proof.Trust
	text, err := io.ReadAll(io.LimitReader(f, proof.MaxTrust+1))
	if err == nil {
		trust, err = proof.ParseTrust(text)
	}
	if err == nil {
		err = notary.CheckWitnesses(trust, c.logHost())
	}
	if err != nil {
		return nil, invalid("witnesses %s: %v", c.Witnesses, err)
	}
	return trust, nil
}

// cosigners says of each witness whether it has cosigned the published checkpoint. It is empty without
// witnesses.
func (n *Node) cosigners(log state.Log) map[string]bool {
	if n.witnesses == nil {
		return nil
	}
	c := proof.Checkpoint{Origin: n.config.logHost()}
	if p := log.Published(); p != nil {
		c = p.Checkpoint
	}
	return notary.Cosigners(n.witnesses, c)
}

// logWarning returns what /readyz says about the witnesses, or "".
func (n *Node) logWarning(log state.Log) string {
	switch {
	case n.notary != nil && n.witnesses == nil:
		return "no witness is configured"
	case n.witnesses != nil && !n.witnesses.IsQuorum(n.cosigners(log)):
		return "no quorum of witnesses has cosigned the published log"
	}
	return ""
}

var witnessMetrics = []metric{
	gauge("dcann_witnesses", "Witnesses and auditors that are configured. Look when 0 on a voter: nobody else vouches for the log.",
		func(l values) float64 { return float64(len(l.cosigners)) }),
	metricOf("dcann_witness_cosigned", "1 if a witness has cosigned the published checkpoint. Look when 0 for 10 minutes.", prometheus.GaugeValue,
		func(l values, emit func(float64, ...string)) {
			for name, cosigned := range l.cosigners {
				emit(is(cosigned), strings.ToValidUTF8(name, "?"))
			}
		}, "witness"),
	counter("dcann_log_unwitnessed_total", "Checkpoints that this node published without a quorum of witnesses. Page when it grows: clients refuse their proofs.",
		func(l values) float64 { return float64(l.Unwitnessed) }),
}
