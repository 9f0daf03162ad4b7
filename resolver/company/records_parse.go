package company

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json/jsontext"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/resolver"
)

// This file parses a file of records from a holder's vault. Each line is a JSON object in a standard format, which is called the
// shape. The last line may be the signature of the company that wrote the file.

// recordReader verifies and parses the files of one Records call, in month order.
type recordReader struct {
	company  *Company
	shape    shape.Shape
	passport registry.ID
	signers  map[registry.ID]*signer

	// The fields month and signed are used to detect duplicate records. Duplicates arise when a company retries an append after a
	// timeout, or when the holder copies a signed file.
	month  string
	signed map[signedLine]bool // the signed lines seen so far in the month being read
}

type signedLine struct {
	by  registry.ID
	sum [sha256.Size]byte
}

// signer is the record of a company that has signed a file. A recordReader resolves it at most twice, first with the cache and
// then without it.
type signer struct {
	grant.Party
	fresh bool // resolved without the resolver's cache
}

// parse verifies and parses a file's content, and returns f with its records and signer filled in.
func (r *recordReader) parse(ctx context.Context, f RecordFile, content []byte) *RecordFile {
	lines, signature, fault := r.shape.CutSignature(content, r.passport)
	if signature != nil {
		fault = r.verify(ctx, signature)
	}
	f.Fault = fault
	if signature != nil && fault == nil {
		f.Signer = signature.Iss
	}

	if r.signed == nil || r.month != f.Month {
		r.month = f.Month
		r.signed = map[signedLine]bool{}
	}

	for line := range r.shape.Lines(bytes.NewReader(lines), f.Month) {
		switch {
		// IsValid rejects duplicate JSON fields, because parsers disagree about them.
		case line.Bad != nil, !jsontext.Value(line.Record).IsValid():
			f.Bad++
		case f.Signer != "" && r.repeats(f.Signer, line.Record):
			f.Repeated++
		default:
			f.Records = append(f.Records, line.Record)
		}
	}
	return &f
}

// The method "repeats" reports whether this line has already appeared in a file of the same month that the same company signed.
// It also remembers the line for later calls.
func (r *recordReader) repeats(by registry.ID, line []byte) bool {
	key := signedLine{by, sha256.Sum256(line)}
	seen := r.signed[key]
	r.signed[key] = true
	return seen
}

// verify checks a file's signature. On failure it retries without the resolver's cache, since the key may be new.
func (r *recordReader) verify(ctx context.Context, signature *shape.Signature) error {
	const cached, uncached = false, true
	find := func(fresh bool) *signer {
		found, err := r.company.resolver.Find(ctx, string(signature.Iss), resolver.Query{RecordOnly: true, Fresh: fresh})
		r.signers[signature.Iss] = &signer{resolver.Party(found, err), fresh}
		return r.signers[signature.Iss]
	}

	s := r.signers[signature.Iss]
	if s == nil {
		s = find(cached)
	}

	err := signature.Verify(s.Party)
	if err != nil && !s.fresh && s.Unproved == nil {
		err = signature.Verify(find(uncached).Party)
	}
	return err
}
