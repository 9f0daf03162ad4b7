package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// This file lets a node verify its own registry as a resolver would. A resolver accepts a response only with a proof, and a
// quorum of witnesses must have cosigned the proof's checkpoint. The trusted keys (a proof.Trust) come from the root zone, or
// else from the operator's witnesses file.

// selfCheck caches the results of the self-check. A failure becomes a warning in /readyz and in "dcann cluster status".
type selfCheck struct {
	proof   atomic.Pointer[checkedProof]
	outside atomic.Pointer[error] // the result of the last probeFromOutside; nil until it has run once
}

// checkedProof is a result of verifyOwn. It is cached for a second, because anybody can request /readyz.
type checkedProof struct {
	published *state.Publication
	trust     *proof.Trust
	at        time.Time
	err       error
}

// validFor reports whether the cached result applies to this checkpoint and trust. c may be nil.
func (c *checkedProof) validFor(published *state.Publication, trust *proof.Trust) bool {
	if c == nil || time.Since(c.at) > time.Second {
		return false
	}
	return c.published == published && c.trust == trust
}

// checksItself reports whether the self-check is possible. The self-check needs a root zone or a witnesses file, to know what
// clients require of proofs.
func (n *Node) checksItself() bool { return n.zone != nil || n.witnesses != nil }

// selfCheckError returns the reason why resolvers would reject this registry's responses, or nil.
func (n *Node) selfCheckError(s *session) error {
	if err := n.checkProof(s); err != nil {
		return err
	}
	if err := n.self.outside.Load(); err != nil && *err != nil {
		return fmt.Errorf("cannot query this registry at the addresses that the root zone lists for it: %w", *err)
	}
	return nil
}

// checkProof builds a proof from this node's state and verifies it, without using the network. The proof is for the policy
// (the registry's signed settings), because every registry has one.
func (n *Node) checkProof(s *session) error {
	if !n.checksItself() {
		return nil
	}

	policy := s.store.Policy()
	published := s.store.Log().CurrentPublication()
	if policy == nil || published == nil {
		return errors.New("the registry has published no checkpoint of its log")
	}

	trust := n.witnesses
	if n.zone != nil {
		r, err := n.zone.Registry(context.Background(), policy.Country)
		if err != nil {
			return err
		}
		trust = r.Signers
		if !trust.HasKey(published.Key) {
			return fmt.Errorf("the root zone lacks the key that signs this registry's log: "+
				"ask the board to add %s to the logs of country %s",
				published.Key, policy.Country)
		}

		entry := n.zone.Zone().Find(policy.Country)
		if err := checkWithdrawn(entry, policy, policy); err != nil {
			return err
		}
		if err := checkAdmitted(entry, policy, published.Origin); err != nil {
			return err
		}
	} else if !trust.Names(published.Origin) { // the file lists only witnesses, so there is no key with which to verify this log
		return nil
	} else if !trust.HasKey(published.Key) {
		return fmt.Errorf("the file of the setting 'witnesses' lacks the key that signs this registry's log: "+
			"add the line \"log %s\" to it and to the clients' copies, and restart this node", published.Key)
	}

	last := n.self.proof.Load()
	if !last.validFor(published, trust) {
		last = &checkedProof{published, trust, time.Now(), verifyOwn(s, trust)}
		n.self.proof.Store(last)
	}
	return last.err
}

// verifyOwn builds the proof bundle of the policy from the local state, and verifies it with the given trusted keys.
func verifyOwn(s *session, trust *proof.Trust) error {
	ctx, cancel := context.WithTimeout(s.ended, time.Second)
	defer cancel()
	b, err := s.store.Log().BuildSubjectBundle(ctx, merkle.PolicyKey(string(s.store.Policy().Country)))
	if err != nil {
		return err
	}
	_, err = proof.Verify(b, trust, nil, time.Now())
	return err
}

// probeFromOutside resolves this registry through the addresses in the root zone, until ctx is done. It runs once a
// minute, or at the interval Config.ZoneRefresh if that is set. It detects a wrong address or certificate, and witnesses
// that have seen another log.
func (n *Node) probeFromOutside(ctx context.Context) {
	interval := cmp.Or(n.config.ZoneRefresh, federation.DefaultRefresh)
	every := time.NewTicker(interval)
	defer every.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-every.C:
		}

		provable := false
		n.withSession(func(s *session) { provable = n.checkProof(s) == nil })
		var err error
		// If checkProof has failed, skip the probe. The probe would also fail, but with a vaguer reason. The node would then keep
		// reporting the probe's error until the next tick, even after the cause was fixed.
		if provable {
			r := resolver.New(n.zone.Follower, resolver.Options{}) // a new resolver has no cached witness responses
			_, _, err = r.Inspect(ctx, n.Country())
			r.Close()
		}
		n.self.outside.Store(&err)

		if err != nil {
			every.Reset(min(interval, outsideRetry))
		} else {
			every.Reset(interval)
		}
	}
}

// outsideRetry is how soon probeFromOutside retries a failed probe, so that the warning clears soon after the fault is fixed.
const outsideRetry = 10 * time.Second

// addLogStatus adds the registry's warnings, and the witnesses that have not cosigned, to the leader's overview.
func (n *Node) addLogStatus(o *wire.Overview, s *session) {
	checks := n.registryChecks(s)
	o.Warnings = append(o.Warnings, checks.DetailedMessages(readiness.Warn)...)
	o.NoWitness = readiness.FirstFindingText(checks.Findings(), wire.CheckNoWitness)

	switch {
	case s.store.Log().CurrentPublication() != nil:
		o.SilentWitnesses = silentWitnesses(n.cosigners(s.store.Log()))
	case n.logSigner == nil && !n.config.Replica:
		o.Notes = append(o.Notes, "the registry serves no proofs: set 'checkpoint-key' and 'log-host' on all voters")
	case s.store.Policy() != nil && s.store.ClusterVersion() < state.VersionWithLog:
		o.Notes = append(o.Notes, "the registry serves no proofs at this cluster version: run dcann cluster upgrade")
	}

	// A low cluster version is only a note, not a warning. During an upgrade, "cluster status --check" must pass after the last
	// restart, before the operator runs "cluster upgrade".
	if note := lowClusterVersion(*o); note != "" && s.store.Policy() != nil {
		o.Notes = append(o.Notes, note)
	}
}

// lowClusterVersion returns a message if all members support a higher cluster version than the one in use, which can happen after
// an older backup is restored. Otherwise it returns "". It also returns "" unless the overview comes from a leader that has heard
// from all members.
func lowClusterVersion(o wire.Overview) string {
	supported := uint32(state.MaxClusterVersion)
	for _, member := range o.Nodes {
		supported = min(supported, member.MaxClusterVersion)
	}
	if len(o.Nodes) == 0 || supported <= o.ClusterVersion {
		return ""
	}
	return fmt.Sprintf("the cluster version is %d, but all members support %d: run dcann cluster upgrade", o.ClusterVersion, supported)
}

// clusterVersionWarning returns lowClusterVersion for this node's own view, or "" while the registry is being bootstrapped and
// has no policy.
func clusterVersionWarning(s *session) string {
	if s.store.ClusterVersion() >= state.MaxClusterVersion || s.store.Policy() == nil {
		return ""
	}
	return lowClusterVersion(s.cluster.LocalOverview())
}
