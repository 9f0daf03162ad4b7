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

// This file adds the country code and the keys to a zone entry. The log's timeline number is the only value that is taken on
// trust from the running registry. All keys come from the operator's own files, or from policies signed with the keys in those
// files.

// AddKeys adds the country code, the log key and the accreditation keys to the entry. newOperatorKey names the new
// operator's key in a takeover, and is otherwise empty.
func (c *CountryRequestBuilder) AddKeys(ctx context.Context, entry *CountryChangeRequest, newOperatorKey string) (err error) {
	entry.Logs = make([]federation.Log, 1)
	own := keysInFiles(c.dir)

	var timeline uint64
	switch {
	case newOperatorKey != "":
		timeline, err = addSuccessorKeys(ctx, c.env, entry, c.voter, newOperatorKey, own, c.answers)
	case c.voter.Policy != "":
		timeline, err = addFounderKeys(ctx, c.env, entry, c.voter, own, c.answers)
	case slices.ContainsFunc(c.answers, func(a endpointAnswer) bool { return a.listsAny(c.voter.Country, own) }):
		// Without a first policy in the configuration, this operator must have taken the country over earlier.
		entry.Code = c.voter.Country
		timeline = latestTimeline(c.env, entry.Code, c.answers)
		err = addPolicyKeys(ctx, c.env, entry, policyRoot{country: entry.Code, own: own}, timeline, c.answers)
	default:
		return errtag.Usagef("the configuration of node %s lacks the setting 'policy', and no endpoint's policy has a key of %s: "+
			"if you are taking over the country from another operator, or keep your accreditation key elsewhere, add --successor",
			c.voter.Name, c.dir)
	}
	if err != nil {
		return err
	}

	signer, err := c.env.Keys.LoadSigner(c.voter.CheckpointKey)
	if err != nil {
		return err
	}
	entry.Logs[0].Key, err = proof.VerifierKey(proof.Origin(c.voter.LogHost, entry.Code, timeline), signer.Public())
	return err
}

// listsAny reports whether the endpoint claims that the country's policy has one of these accreditation keys.
func (a endpointAnswer) listsAny(country registry.Country, keys []jws.Multikey) bool {
	if a.err != nil || a.who.Country != country {
		return false
	}
	return slices.ContainsFunc(keys, func(key jws.Multikey) bool { return slices.Contains(a.who.Policy.Accreditation, key) })
}

// addFounderKeys adds the country code and the accreditation keys for the original operator, whose files include the registry's
// first policy. It returns the log's timeline number.
func addFounderKeys(ctx context.Context, env CountryRequestDependencies, entry *CountryChangeRequest, voter NodeConfig, own []jws.Multikey,
	answers []endpointAnswer) (timeline uint64, _ error) {
	first, err := readFirstPolicy(voter.Policy)
	if err != nil {
		return 0, fmt.Errorf("the setting 'policy' of node %s: %w", voter.Name, err)
	}

	entry.Code = first.Country
	timeline = latestTimeline(env, entry.Code, answers)
	err = addPolicyKeys(ctx, env, entry, policyRoot{country: entry.Code, first: first, own: own}, timeline, answers)
	return timeline, err
}

func readFirstPolicy(path string) (*registry.Policy, error) {
	text, err := input.ReadSignedStatement(path)
	if err != nil {
		return nil, errtag.Usage(err)
	}
	return registry.ParsePolicy(text, nil)
}

// addSuccessorKeys adds the country code and the accreditation keys for an operator who is taking over the country, or has
// already done so. It returns the log's timeline number.
func addSuccessorKeys(ctx context.Context, env CountryRequestDependencies, entry *CountryChangeRequest, voter NodeConfig, successor string,
	own []jws.Multikey, answers []endpointAnswer) (timeline uint64, _ error) {
	key, _, err := env.Keys.ResolvePublicKey(successor)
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
	timeline = who.Timeline.Epoch
	root := policyRoot{country: entry.Code, own: append(own, key)}
	if !slices.Contains(who.Policy.Accreditation, key) || !hasTakenOver(ctx, env, root, voter, who, answers) {
		entry.Accreditation = []jws.Multikey{key}
		entry.Logs[0].Successor = key
		return timeline, nil
	}

	// Do not make the key a Successor again. A Successor may replace the policy, even if the policy has withdrawn that key.
	env.Say("the policy has the key %s already, so this entry is not a takeover. If you are taking the country over now, "+
		"name the previous operator's keys with --drop-key", key)
	err = addPolicyKeys(ctx, env, entry, root, timeline, answers)
	return timeline, err
}

// hasTakenOver reports whether this operator has already taken the country over. It has if an earlier log's origin names its
// host, or if it has signed a policy. Finding the operator's key in the policy is not enough, because the previous operator may
// have listed that key as a spare.
func hasTakenOver(ctx context.Context, env CountryRequestDependencies, root policyRoot, voter NodeConfig, who wire.Registry,
	answers []endpointAnswer) bool {
	isOwn := func(checkpoint string) bool { return strings.HasPrefix(checkpoint, voter.LogHost+"/") }
	if slices.ContainsFunc(who.FormerCheckpoints, isOwn) {
		return true
	}

	chain, err := longestPolicyChain(ctx, env, root, who.Timeline.Epoch, answers)
	return len(chain) > 0 || err != nil // an error means that two signed policies conflict, which addPolicyKeys reports
}
