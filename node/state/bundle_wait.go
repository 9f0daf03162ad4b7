package state

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// PublishedSizeNeededForBundle returns the size that the published log must reach before BuildBundle reflects every write that
// this node has applied. It considers only the log entries that the bundle depends on: those of the policy, of the record, and of
// each strand's acceptance and local provider. A private strand is considered only if q discloses it. Otherwise the time that a
// client waits for publication would reveal that the private strand has changed.
func (l Log) PublishedSizeNeededForBundle(id registry.ID, q proof.Query) (uint64, error) {
	snap := l.s.snapshot()
	defer snap.close()
	r := committed{snap.Snapshot}

	last, err := lastPolicyPosition(r, l.s.Policy())
	if err != nil {
		return 0, err
	}
	rec, err := loadRecord(r, id)
	if err != nil || rec == nil {
		return last + 1, err
	}
	last = max(last, rec.Position) // rec.Position also accounts for the acceptances of public strands

	providers, err := publicProviders(r, rec, q.Version != "")
	if err != nil {
		return 0, err
	}
	for _, d := range q.Disclosures {
		providers[d.Strand.Provider] = true
		accepted, err := lastAcceptancePosition(r, rec, d.Digest)
		if err != nil {
			return 0, err
		}
		last = max(last, accepted)
	}

	for provider := range providers {
		local, err := loadRecord(r, provider)
		if err != nil {
			return 0, err
		}
		if local != nil {
			last = max(last, local.Position)
		}
	}
	return last + 1, nil
}

// lastPolicyPosition returns the log position of the newest policy, or 0 if the log has no policy entry. policy may be nil.
func lastPolicyPosition(r reader, policy *registry.Policy) (uint64, error) {
	var first uint64
	found, err := r.view(keyFirstPolicy, func(v []byte) error { return decodeRow(v, &first) })
	if err != nil || !found || policy == nil {
		return 0, err
	}

	var row statementRow
	_, err = r.view(policyEntryKey(policy.Version-first), func(v []byte) error { return decodeRow(v, &row) })
	return row.Position, err
}

// lastAcceptancePosition returns the log position of the last acceptance or withdrawal of the strand with the given digest. It
// returns 0 if there is none, or if the record does not have that strand.
func lastAcceptancePosition(r reader, rec *record, digest registry.Digest) (uint64, error) {
	strand := rec.strand(digest)
	if strand == nil || strand.Accepted == nil {
		return 0, nil
	}

	var row statementRow
	_, err := r.view(rec.ref.acceptance(digest.Bytes(), strand.Accepted.Count-1), func(v []byte) error { return decodeRow(v, &row) })
	return row.Position, err
}

// publicProviders returns the providers of a record's public strands. If past is true, it includes the strands of earlier record
// versions.
func publicProviders(r committed, rec *record, past bool) (map[registry.ID]bool, error) {
	providers := map[registry.ID]bool{}
	if past {
		strands, err := publicStrands(r, rec)
		for _, s := range strands {
			providers[s.Strand.Provider] = true
		}
		return providers, err
	}

	for i := range rec.Strands {
		if s := &rec.Strands[i]; s.public() {
			providers[s.Strand.Provider] = true
		}
	}
	return providers, nil
}
