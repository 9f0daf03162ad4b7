//go:build e2e && linux

package life

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// This file simulates companies, which resolve passports and compare the results with the acknowledged writes.

const (
	lookupInterval = 200 * time.Millisecond

	// proofLife is how long a proof is valid in this test. In production it is five minutes.
	proofLife = time.Minute
)

// newCompany returns a resolver that queries the given nodes on every lookup, and requires cosignatures from the witness and the
// auditor.
func newCompany(c *country, nodes []*fleet.Node) (*resolver.Resolver, error) {
	text, err := os.ReadFile(c.trustFile())
	if err != nil {
		return nil, err
	}
	trust, err := resolver.Pinned(text, urls(nodes)...)
	if err != nil {
		return nil, err
	}
	return resolver.New(trust, resolver.Options{Refresh: -1, Transport: c.transport}), nil
}

// lookUp makes companies resolve random passports until ctx is done.
func lookUp(ctx context.Context, c *country, people *people) error {
	random := newRandom("companies")
	var companies []*resolver.Resolver
	for range c.Nodes() {
		company, err := newCompany(c, shuffled(random, c.Nodes()))
		if err != nil {
			return err
		}
		defer company.Close()
		companies = append(companies, company)
	}

	lookups := 0
	var oldest time.Duration
	for timeutil.Sleep(ctx, lookupInterval) {
		holders := people.all()
		if len(holders) == 0 {
			continue
		}
		age, err := prove(c, pick(random, companies), pick(random, holders))
		if err != nil {
			return err
		}
		if age > proofLife {
			return fmt.Errorf("proofs have expired: the newest seal is %v old: expected at most %v", age, proofLife)
		}
		lookups++
		oldest = max(oldest, age)
	}

	c.logf("%d lookups were proved; the oldest seal was %.1f s old", lookups, oldest.Seconds())
	return nil
}

// The function prove waits until the company's resolver has a proof that covers all of the holder's acknowledged writes. It
// returns the age of the proof's seal, or 0 for an erased passport.
func prove(c *country, company *resolver.Resolver, holder *person) (age time.Duration, err error) {
	err = poll(c.ctx, proofLife, func() error {
		result, err := company.Resolve(c.ctx, string(holder.id))
		if errors.Is(err, resolver.Unverifiable) {
			c.check(err) // a wrong proof fails the run without a retry
		}
		if errors.Is(err, resolver.Gone) && holder.status == registry.Erased {
			return nil
		}
		if err != nil {
			return err
		}

		age = time.Since(result.Proof.AsOf.Millis().Time())
		return holder.compare(result.Head, result.Status, result.Strands)
	})
	if err != nil {
		return 0, fmt.Errorf("no proof of %s: %w", holder.id, err)
	}
	return age, nil
}

// checkRecords checks that every acknowledged write has a proof and is stored on every node.
func checkRecords(c *country, people *people) error {
	company, err := newCompany(c, c.Nodes())
	if err != nil {
		return err
	}
	defer company.Close()
	for _, holder := range people.all() {
		if _, err := prove(c, company, holder); err != nil {
			return err
		}
	}

	for _, n := range c.Nodes() {
		if err := c.await(func() error { return checkNodeRecords(c, n, people.all()) }); err != nil {
			return fmt.Errorf("a write is lost on %s: %w", n.Name, err)
		}
	}
	c.logf("%d passports are proved, and right on each node", len(people.all()))
	return nil
}

// checkNodeRecords compares one node's record of each holder with what was acknowledged.
func checkNodeRecords(c *country, n *fleet.Node, holders []*person) error {
	node, err := c.client(n)
	if err != nil {
		return err
	}

	for _, holder := range holders {
		record, err := node.Record(c.ctx, holder.id)
		if err != nil {
			return err
		}
		if err := holder.compare(record.Head, record.Status, record.Strands); err != nil {
			return err
		}
	}
	return nil
}

// The method compare checks a response against the holder's acknowledged writes. Comparing the head covers all earlier operations
// too, because they form a hash chain.
func (p *person) compare(head registry.OpID, status registry.Status, strands []wire.Strand) error {
	if head != p.head || status != p.status {
		return fmt.Errorf("%s is %s with the head %s: expected %s with %s", p.id, status, head, p.status, p.head)
	}
	if !p.hasStrand && len(strands) > 0 {
		return fmt.Errorf("%s has the strands %+v: expected none", p.id, strands)
	}
	if p.hasStrand && (len(strands) != 1 || !strands[0].Accepted) {
		return fmt.Errorf("%s has the strands %+v: expected one that is accepted", p.id, strands)
	}
	return nil
}
