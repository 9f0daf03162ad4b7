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

// A founding marker file records that this node's registry has been bootstrapped. It lives outside the data directory, so the
// node can distinguish a lost disk or a wrong path from a first start. Bootstrapping the registry a second time would fork its
// log.
const markerText = "This node's registry was founded. " +
	"While this file exists, the node founds no second one on an empty data directory.\n"

// foundingMarkers returns the possible paths of the marker file: one beside the node's key, and one in Parts.MarkerDir. The key
// is the checkpoint key (n.logSigner), or else the TLS key for the cluster. The result is nil if the node has neither key, or has
// no first policy file.
//
// The file name contains a hash that identifies the registry, so that a marker file does not block bootstrapping a different
// registry. The hash covers the log's origin and public key. If the node signs no log, the hash covers the policy file instead.
func (n *Node) foundingMarkers() (markers durable.MarkerFile) {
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
	if c.MarkerDir != "" {
		markers = append(markers, filepath.Join(c.MarkerDir, name))
	}
	return markers
}

// resetMarkerFile is an additional marker file, which ResetData leaves in the data directory. It is needed in a container, where
// a node has no marker file elsewhere.
const resetMarkerFile = "founded"

// existingMarkerFiles returns the paths of the founding marker files that exist, including resetMarkerFile. If any exists, the
// node must not bootstrap a registry.
func (n *Node) existingMarkerFiles() []string {
	return append(n.foundingMarkers(), filepath.Join(n.config.Data, resetMarkerFile)).ExistingPaths()
}

// RegistryCountry returns the country from the first policy file, or else Config.Country, which may be "".
func (c Config) RegistryCountry() registry.Country {
	if _, policy, err := readPolicy(c.Policy); err == nil {
		return policy.Country
	}
	return c.Country
}

// RequiresManualBootstrap reports whether an empty node must wait for the operator's request before it bootstraps a registry. A
// node of a real country must always wait, because a rebuilt server may have no trace of an earlier registry.
func (c Config) RequiresManualBootstrap() bool {
	country := c.RegistryCountry()
	return c.ManualFounding || country != "" && !country.UserAssigned()
}

// foundingIsRefused reports whether Parts.CheckFounding vetoes bootstrapping. It calls that hook only if nothing else prevents
// bootstrapping. The hook matters on a rebuilt server, which has lost its marker file along with its data.
func (n *Node) foundingIsRefused(ctx context.Context, hasData bool) bool {
	if n.config.CheckFounding == nil || !n.isFounder() || len(n.existingMarkerFiles()) > 0 {
		return false
	}
	if hasData && !cluster.HasNeverJoined(n.config.cluster(nil), n.config.Data) {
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

// markerAdvice tells the operator what to do if these marker files exist but the data directory is empty.
func markerAdvice(markers []string) string {
	return "check the setting data, and that its disk is mounted. If all copies of the data are lost, run dcann restore on an empty " +
		"directory. To found a new registry, whose log clients will report as a fork, delete " +
		strings.Join(markers, " and ") + " and start again"
}

const markerWarning = "this node cannot write its founding marker, so it would found a second registry if all data were lost: " +
	"set manual-founding to true on all nodes"

// retryMarker retries writing the founding marker file, if that failed at startup.
func (n *Node) retryMarker() {
	if n.markerMissing.Load() && n.foundingMarkers().Write(markerText) == nil {
		n.markerMissing.Store(false)
	}
}
