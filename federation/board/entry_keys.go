package board

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file adds the country code and the keys to a zone entry. The running registry is trusted only for the epoch of its log: all
// keys come from the operator's own files, or are signed by those.

// AddKeys adds the code and the keys of the registry. successor is empty, or names the key of an operator who takes over.
func (c *Cluster) AddKeys(ctx context.Context, entry *Entry, successor string) (err error) {
	entry.Logs = make([]federation.Log, 1)
	own := keysInFiles(c.dir)

	var epoch uint64
	switch {
	case successor != "":
		epoch, err = addSuccessorKeys(ctx, c.env, entry, c.voter, successor, own, c.answers)
	case c.voter.Policy != "":
		epoch, err = addFounderKeys(ctx, c.env, entry, c.voter, own, c.answers)
	case slices.ContainsFunc(c.answers, func(a endpointAnswer) bool { return a.listsAny(c.voter.Country, own) }):
		// The operator has taken over.
		entry.Code = c.voter.Country
		epoch = latestEpoch(c.env, entry.Code, c.answers)
		err = addPolicyKeys(ctx, c.env, entry, policyRoot{country: entry.Code, own: own}, epoch, c.answers)
	default:
		return errtag.Usagef("the configuration of node %s lacks the setting 'policy', and no endpoint's policy has a key of %s: "+
			"if you are taking over the country from another operator, or keep your accreditation key elsewhere, add --successor",
			c.voter.Name, c.dir)
	}
	if err != nil {
		return err
	}

	signer, err := c.env.Keys.Key(c.voter.CheckpointKey)
	if err != nil {
		return err
	}
	entry.Logs[0].Key, err = proof.VerifierKey(proof.Origin(c.voter.LogHost, entry.Code, epoch), signer.Public())
	return err
}

// listsAny reports whether the endpoint claims that the country's policy has one of these accreditation keys.
func (a endpointAnswer) listsAny(country registry.Country, keys []jws.Multikey) bool {
	if a.err != nil || a.who.Country != country {
		return false
	}
	return slices.ContainsFunc(keys, func(key jws.Multikey) bool { return slices.Contains(a.who.Policy.Accreditation, key) })
}

// addFounderKeys adds the code and the accreditation keys of an operator who has the registry's first policy. It returns the epoch
// of the log.
func addFounderKeys(ctx context.Context, env Env, entry *Entry, voter Node, own []jws.Multikey,
	answers []endpointAnswer) (epoch uint64, _ error) {
	first, err := readFirstPolicy(voter.Policy)
	if err != nil {
		return 0, fmt.Errorf("the setting 'policy' of node %s: %w", voter.Name, err)
	}

	entry.Code = first.Country
	epoch = latestEpoch(env, entry.Code, answers)
	err = addPolicyKeys(ctx, env, entry, policyRoot{country: entry.Code, first: first, own: own}, epoch, answers)
	return epoch, err
}

func readFirstPolicy(path string) (*registry.Policy, error) {
	text, err := input.Statement(path)
	if err != nil {
		return nil, errtag.Usage(err)
	}
	return registry.ParsePolicy(text, nil)
}

// addSuccessorKeys adds the code and the accreditation keys of an operator who takes the country over, or has done so. It returns the
// epoch of the log.
func addSuccessorKeys(ctx context.Context, env Env, entry *Entry, voter Node, successor string,
	own []jws.Multikey, answers []endpointAnswer) (epoch uint64, _ error) {
	key, _, err := env.Keys.PublicKey(successor)
	if err != nil {
		return 0, err
	}
	who, err := env.Describe(ctx)
	if err != nil {
		return 0, err
	}
	if who.Timeline == nil || len(who.FormerCheckpoints) == 0 {
		return 0, errtag.Usagef("--successor is only for a registry that was restored from a backup, " +
			"but the registry at --registry reports no log from before a restore")
	}

	entry.Code = who.Country
	epoch = who.Timeline.Epoch
	root := policyRoot{country: entry.Code, own: append(own, key)}
	if !slices.Contains(who.Policy.Accreditation, key) || !hasTakenOver(ctx, env, root, voter, who, answers) {
		entry.Accreditation = []jws.Multikey{key}
		entry.Logs[0].Successor = key
		return epoch, nil
	}

	// Naming this key as a successor would let it replace the policy even after it has been withdrawn.
	env.Say("the policy has the key %s already, so this entry is not a takeover. If you are taking the country over now, "+
		"name the previous operator's keys with --drop-key", key)
	err = addPolicyKeys(ctx, env, entry, root, epoch, answers)
	return epoch, err
}

// hasTakenOver reports whether an earlier log has the operator's host, or the operator has signed a policy. A key in the policy
// does not show that, because the previous operator may have listed it as a spare.
func hasTakenOver(ctx context.Context, env Env, root policyRoot, voter Node, who wire.Registry,
	answers []endpointAnswer) bool {
	isOwn := func(checkpoint string) bool { return strings.HasPrefix(checkpoint, voter.LogHost+"/") }
	if slices.ContainsFunc(who.FormerCheckpoints, isOwn) {
		return true
	}

	chain, err := longestPolicyChain(ctx, env, root, who.Timeline.Epoch, answers)
	return len(chain) > 0 || err != nil // the error is a conflict between such policies, which addPolicyKeys reports
}
