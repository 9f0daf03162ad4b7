package registry

import (
	"slices"

	"github.com/dcann/dcann/registry/jws"
)

// This file reduces the memory of a history that a verifier caches. Each operation repeats the whole record, so with 64 strands
// an operation takes about 13 KB. Most of that memory holds the signed text, or digests that also occur in earlier operations.

// Compact returns a history that validates like r, but uses much less memory. Operations that precede the current record keep
// their Content, but lose their Message and RecordJSON. The result shares memory with r, so call Clone before changing either
// history. If there is nothing to shrink, Compact returns r itself.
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

// Estimated memory use, in bytes.
const (
	operationOverhead = 1400 // an operation's structs, identifiers, and entries in Replay's lists and maps
	stringHeader      = 16
	digestBytes       = 48
	keyBytes          = 500 // a listed key, and its parsed form in Replay.keys
	bytesPerSigned    = 4   // memory per byte of signed text, including its decoded parts and the parsed record
)

// The method sharing returns a copy of r that shares its unchanged parts with an earlier version of the record. It also returns
// the estimated size of the parts that are not shared.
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

// Size estimates the memory use of a passport's history, in bytes. For an organisation, the estimate is valid only if the history
// was not compacted.
func (r *Replay) Size() int {
	size := r.compactedBytes
	for _, o := range r.operations[r.compacted:] {
		size += operationOverhead + bytesPerSigned*len(o.Operation.message.SigningInput())
	}
	return size
}
