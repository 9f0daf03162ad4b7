package client

import (
	"bytes"
	"context"
	"fmt"
	"net/http"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Bundle fetches all pages of a record's inclusion or absence proof, and joins them. If waitUntilPublished is true, the node
// first waits until everything in the proof is published, including this client's writes. rawPages holds one page per line, which
// is the format that proof.ParsePages reads. The bundle proves nothing until proof.Verify accepts it.
//
// The error's kind is NotFound if the version is unknown. It can also be Misdirected, or one of the kinds common to all reads
// (see Record).
func (c *Client) Bundle(ctx context.Context, id registry.ID, q proof.Query,
	waitUntilPublished bool) (joined *proof.Bundle, rawPages []byte, err error) {
	long := c.options.Long
	for range proof.MaxPages {
		if long != nil && len(rawPages) > proof.MaxBundle {
			done, err := long(ctx)
			long = nil
			if err != nil {
				return nil, nil, err
			}
			defer done()
		}

		r := c.read(wire.BundlePath(id, q, waitUntilPublished && joined == nil)).disclosing(q.Disclosures)
		a, err := c.fetch(ctx, r.expecting(formBundle, proof.MaxBundle))
		if err != nil {
			return nil, nil, err
		}
		if joined, err = joinPage(joined, a.body, id, q.Version); err != nil {
			return nil, nil, err
		}
		rawPages = append(append(rawPages, a.body...), '\n')

		from, more := joined.Next()
		if !more {
			return joined, rawPages, nil
		}
		if from <= q.From {
			return nil, nil, registry.Errorf(registry.Unverifiable, "the registry's paging of the proof of %s is stuck: "+
				"the page after %d entries repeats an earlier one", id, q.From)
		}
		q.From = from
		if len(rawPages) > proof.MaxPagesBytes {
			break
		}
	}
	return nil, nil, registry.Errorf(registry.Unverifiable, "the proof of %s is too long: expected at most %d pages and %d bytes",
		id, proof.MaxPages, proof.MaxPagesBytes)
}

// joinPage parses a page of the proof of id, and appends it to joined, which is nil for the first page.
func joinPage(joined *proof.Bundle, text []byte, id registry.ID, version registry.OpID) (*proof.Bundle, error) {
	page, err := proof.ParseBundle(text)
	if err != nil {
		return nil, err
	}
	if page.Record == nil || page.Record.ID != id || !showsVersion(page, version) {
		return nil, registry.Errorf(registry.Unverifiable, "asked for the proof of %s, "+
			"but the registry answered about something else: the answer was rejected", id)
	}

	if joined == nil {
		return page, nil
	}
	return proof.Join(joined, page)
}

// Bundles fetches the proofs of up to wire.MaxBundles records in one request. All the proofs use the same seal. policyBundle
// omits the first knownPolicies entries of the policy's history. Use policyBundle.WithPart to build the bundle of ids[i] from
// recordParts[i]. Nothing is verified, and there may be fewer parts than ids. If a record's part is missing, or describes another
// record, call Bundle for that ID.
//
// The errors are those common to all reads (see Record).
func (c *Client) Bundles(ctx context.Context, ids []registry.ID,
	knownPolicies uint64) (policyBundle *proof.Bundle, recordParts [][]byte, err error) {
	return c.bundles(ctx, fmt.Sprintf("%s?%s=%d", wire.PathBundles, wire.ParamPolicyFrom, knownPolicies), ids)
}

// SealedBundles is like Bundles, but the node first waits until everything in the proofs is published.
func (c *Client) SealedBundles(ctx context.Context, ids []registry.ID,
	knownPolicies uint64) (policyBundle *proof.Bundle, recordParts [][]byte, err error) {
	return c.bundles(ctx, fmt.Sprintf("%s?%s=%d&%s=true", wire.PathBundles, wire.ParamPolicyFrom, knownPolicies, wire.ParamSealed), ids)
}

func (c *Client) bundles(ctx context.Context, path string, ids []registry.ID) (head *proof.Bundle, parts [][]byte, err error) {
	r := c.read(path)
	r.method = http.MethodPost
	r.typ = wire.TypeJSON
	r.accept = wire.TypeNDJSON
	r.uncompressed = true
	if r.body, err = wire.Encode(ids); err != nil {
		return nil, nil, err
	}

	a, err := c.fetch(ctx, r.expecting(formBundle, wire.MaxPageBytes))
	if err != nil {
		return nil, nil, err
	}

	first, rest, _ := bytes.Cut(a.body, []byte{'\n'})
	if head, err = proof.ParseBundle(first); err != nil {
		return nil, nil, err
	}
	for line := range bytes.Lines(rest) {
		if len(parts) == len(ids) {
			break
		}
		parts = append(parts, line)
	}
	return head, parts, nil
}

// The method disclosing puts disclosures into the body of a bundle request. If they were in the URL, proxies would log them.
func (r call) disclosing(all []registry.Disclosure) call {
	var body wire.Disclosures
	for _, d := range all {
		body.Disclosures = append(body.Disclosures, d.Text)
	}
	if len(all) > 0 {
		r.method = http.MethodPost
		r.typ = wire.TypeJSON
		r.body, _ = wire.Encode(body) // cannot fail: disclosures are base64url
	}
	return r
}

// showsVersion reports whether a page of a bundle is consistent with the record version that the client requested. A page may
// omit the version if more pages follow, or if the record is absent or erased.
func showsVersion(page *proof.Bundle, version registry.OpID) bool {
	if page.Version == version {
		return true
	}
	return page.Version == "" && (page.Record.More || len(page.Record.Entries)+len(page.Strands) == 0)
}

// SubjectBundle fetches the proof of any subject's entry in the map. For the policy's subject, the bundle includes the policy's
// history. If waitUntilPublished is true, the node first waits until all its log entries are published, not only this subject's.
// SubjectBundle returns the same errors as Bundle.
func (c *Client) SubjectBundle(ctx context.Context, subject merkle.Key, waitUntilPublished bool) (*proof.Bundle, error) {
	path := fmt.Sprintf("%s%x%s?%s=%t", wire.PathSubjects, subject, wire.SuffixBundle, wire.ParamSealed, waitUntilPublished)
	a, err := c.fetch(ctx, c.read(path).expecting(formBundle, proof.MaxBundle))
	if err != nil {
		return nil, err
	}
	return proof.ParseBundle(a.body)
}

// ErrNoLog means that a registry has published no checkpoint. Its kind is Unavailable.
var ErrNoLog error = registry.Errorf(registry.Unavailable, "this registry publishes no log, or not yet, "+
	"so it cannot prove its answers")

// CheckpointKey returns the log's note verifier key, as reported by the registry itself. The error is ErrNoLog, or one of those
// common to all reads (see Record).
func (c *Client) CheckpointKey(ctx context.Context) (string, error) {
	about, err := c.cachedDescription(ctx, func() (about wire.Registry, err error) {
		err = c.retry(ctx, func(nodes *failover) error {
			a, err := nodes.request(ctx, describe(), c.once)
			if err == nil {
				err = wire.Decode(a.body, &about)
			}
			if err == nil && about.CheckpointKey == "" {
				return ErrNoLog
			}
			return err
		})
		return about, err
	})
	return about.CheckpointKey, err
}
