package registry

import (
	"slices"

	"github.com/dcann/dcann/registry/jws"
)

// This file shrinks a history that a verifier keeps in memory. Each operation repeats the whole record, so a passport with 64
// strands takes about 13 KB for each. Most of that is the signed text, and digests that earlier operations have too.

// Compact returns a history that judges like r, in much less memory. The operations before the record in force keep their
// content, but lose their Message and RecordJSON. The result shares memory with r, so Clone either before you change it. It is r
// itself if there is nothing to shrink.
func (r *Replay) Compact() *Replay {
	if r.lineage == nil || r.compacted >= min(r.lineage.RecordSeq, uint64(len(r.operations))) {
		return r
	}

	c := *r
	c.operations = slices.Clone(r.operations)
	last := new(Record)
	for _, o := range c.operations[:c.compacted] {
		if o.Operation.Record != nil {
			last = o.Operation.Record
		}
	}

	for ; c.compacted < c.lineage.RecordSeq; c.compacted++ {
		op := *c.operations[c.compacted].Operation
		op.message = jws.Message{}
		op.record = nil
		c.compactedBytes += operationOverhead
		if op.Record != nil {
			record, bytes := op.Record.sharing(last)
			c.compactedBytes += bytes
			op.Record = record
			last = record
		}
		c.operations[c.compacted].Operation = &op
	}
	return &c
}

// Estimates of memory, in bytes.
const (
	operationOverhead = 1400 // an operation's structs and identifiers, and its places in the history's lists and maps
	stringHeader      = 16
	digestBytes       = 48
	keyBytes          = 500 // a listed key, and its parsed form in Replay.keys
	bytesPerSigned    = 4   // for each byte of signed text: that text, its decoded parts, and the parsed record
)

// sharing returns a copy of r that uses the memory of an earlier record where they agree, and the size of the rest.
func (r *Record) sharing(earlier *Record) (_ *Record, bytes int) {
	c := *r
	if slices.Equal(r.Rotation, earlier.Rotation) {
		c.Rotation = earlier.Rotation
	} else {
		bytes += len(r.Rotation) * keyBytes
	}

	if slices.EqualFunc(r.Keys, earlier.Keys, sameKey) {
		c.Keys = earlier.Keys
	} else {
		bytes += len(r.Keys) * keyBytes
	}

	if slices.Equal(r.Strands, earlier.Strands) {
		c.Strands = earlier.Strands
		return &c, bytes
	}
	c.Strands = slices.Clone(r.Strands)
	bytes += cap(c.Strands) * stringHeader
	for i, digest := range c.Strands {
		if at, found := slices.BinarySearch(earlier.Strands, digest); found {
			c.Strands[i] = earlier.Strands[at]
		} else {
			bytes += digestBytes
		}
	}
	return &c, bytes
}

func sameKey(a, b Key) bool {
	sameRetirement := a.Retired == b.Retired || a.Retired != nil && b.Retired != nil && *a.Retired == *b.Retired
	return a.ID == b.ID && a.Key == b.Key && slices.Equal(a.Use, b.Use) && sameRetirement
}

// Size estimates how many bytes of memory the history of a passport takes. For an organisation, it holds only without Compact.
func (r *Replay) Size() int {
	size := r.compactedBytes
	for _, o := range r.operations[r.compacted:] {
		size += operationOverhead + bytesPerSigned*len(o.Operation.message.SigningInput())
	}
	return size
}
