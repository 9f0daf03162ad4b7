package node

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/registry"
)

// A founding marker records that this node's registry has been founded (bootstrapped). It lives outside the data directory, so
// the node can distinguish a lost disk or a wrong path from a first start. Founding the registry a second time would fork its log.
const markerText = "This node's registry was founded. " +
	"While this file exists, the node founds no second one on an empty data directory.\n"

// foundingMarkers returns the possible paths of the marker: one beside the node's key, and one in Parts.MarkDir. It
// returns none if the node has no file with the first policy (the registry's signed settings), or if it has neither a key
// for signing the log (n.logSigner) nor a TLS key for the cluster.
//
// The file name contains a hash that identifies the registry, so that a marker does not block the founding of a different
// registry. The hash covers the log's name and public key or, if the node signs no log, the policy file.
func (n *Node) foundingMarkers() (markers durable.Marker) {
	c := n.config
	policyFile, policy, err := readPolicy(c.Policy)
	keyless := n.logSigner == nil && !c.clustered()
	if err != nil || keyless {
		return nil
	}

	identity := policyFile
	if n.logSigner != nil {
		identity = fmt.Appendf(nil, "%s/%s %s", n.logSigner.Host, policy.Country, n.logSigner.Key.Public().Multikey())
	}
	name := fmt.Sprintf("founded-%s-%.4x", policy.Country, sha256.Sum256(identity))

	if key := cmp.Or(c.CheckpointKey, c.NodeKey); key != "" {
		markers = append(markers, filepath.Join(filepath.Dir(key), name))
	}
	if c.MarkDir != "" {
		markers = append(markers, filepath.Join(c.MarkDir, name))
	}
	return markers
}

// resetMarkerFile is a further marker, which Reset leaves in the data directory. A node in a container has no other.
const resetMarkerFile = "founded"

// signsOfFounding returns the existing markers, including that of a reset. Each of them forbids a founding.
func (n *Node) signsOfFounding() []string {
	return append(n.foundingMarkers(), filepath.Join(n.config.Data, resetMarkerFile)).Existing()
}

// RegistryCountry returns the country that the settings or the file of the first policy name, or "".
func (c Config) RegistryCountry() registry.Country {
	if _, policy, err := readPolicy(c.Policy); err == nil {
		return policy.Country
	}
	return c.Country
}

// WaitsForFounding reports whether a node without data founds a registry only at its operator's request. In a real country
// it always does, because a rebuilt server may have no sign of its past.
func (c Config) WaitsForFounding() bool {
	country := c.RegistryCountry()
	return c.ManualFounding || country != "" && !country.UserAssigned()
}

// foundingIsRefused asks Parts.CheckFounding if nothing else keeps this node from founding a registry. That covers a rebuilt
// server, which has lost its marker too.
func (n *Node) foundingIsRefused(ctx context.Context, hasData bool) bool {
	if n.config.CheckFounding == nil || !n.isFounder() || len(n.signsOfFounding()) > 0 {
		return false
	}
	if hasData && !cluster.OnlyWaited(n.config.cluster(nil), n.config.Data) {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	err := n.config.CheckFounding(ctx)
	if err != nil {
		n.log.Warn("this node has no data, and founds no registry by itself: it waits for its cluster or its operator", "reason", err)
	}
	return err != nil
}

// markerAdvice tells the operator what to do if these markers exist but the data directory is empty.
func markerAdvice(markers []string) string {
	return "check the setting data, and that its disk is mounted. If all copies of the data are lost, run dcann restore on an empty " +
		"directory. To found a new registry, whose log clients will report as a fork, delete " +
		strings.Join(markers, " and ") + " and start again"
}

const markerWarning = "this node cannot write its founding marker, so it would found a second registry if all data were lost: " +
	"set manual-founding to true on all nodes"

// retryMarker writes a marker that could not be written at the start.
func (n *Node) retryMarker() {
	if n.markerMissing.Load() && n.foundingMarkers().Write(markerText) == nil {
		n.markerMissing.Store(false)
	}
}
