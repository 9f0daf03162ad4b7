package resolver

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/klauspost/compress/zstd"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file defines a cached answer and its encoding. The caching policy is in answercache.go.

// answer is a Result together with the data that decides whether a cached copy is still valid. Its stored form is:
//
//	fingerprint (8 bytes) ‖ fetched (varint) ‖ counts (varint) ‖ number of strands (1 byte) ‖ strand keys ‖ zstd(JSON)
type answer struct {
	Result
	Format   int                                 `json:"v,omitzero"` // answerFormat; set only for an organisation
	Foreign  []foreign                           `json:"foreign,omitempty"`
	Openings map[registry.Country]merkle.Opening `json:"openings,omitempty"` // the passport's map entries in countries that it has left
	Own      uint64                              `json:"own,omitzero"`       // like counts, but without the providers
	Keys     []uint32                            `json:"keys,omitempty"`     // see trustedKeyHashes
	Due      []dueCount                          `json:"due,omitempty"`      // counts to write after this answer: see commit.go

	country     registry.Country // the country that gave the answer
	fingerprint []byte           // set when read from the cache: see fingerprintOf
	past        bool             // the answer is about an earlier version of the record
	partial     bool             // a provider is not proved, or has changed since
	fetched     time.Time
	strands     []merkle.Key
	counts      uint64 // sum of the entry counts of record, strands and providers; counts only grow, so any change alters the sum
}

// answerFormat is the version of a stored answer about an organisation. Version 0 has no accredited uses and no keyring.
const answerFormat = 1

// outdated reports whether an earlier release stored the answer, without members that this release needs. Such an answer is
// fetched again, and serves only as a fallback during an outage.
func (a *answer) outdated() bool { return a.Organisation != nil && a.Format < answerFormat }

// deriveUses fills in the accredited uses of an outdated answer, or marks them as unknown. If an active organisation has
// only one operation, its accreditation refers to that operation and covers all its uses. After an update, that can only be
// decided from the history, which is not cached.
func (a *answer) deriveUses() {
	record := a.Content()
	switch {
	case a.Organisation.Status != registry.OrgActive || record == nil || len(record.Uses) == 0:
	case a.Seq == 0:
		a.AccreditedUses = record.Uses
	default:
		a.usesUnknown = true
	}
}

// sumCounts adds up the entry counts of the subjects that the answer depends on. own covers the record and its strands.
// all also covers the strands' providers in the same country.
func (a *answer) sumCounts(of func(merkle.Key) (uint64, error)) (own, all uint64, err error) {
	add := func(k merkle.Key) {
		n, failed := of(k)
		all += n
		err = cmp.Or(err, failed)
	}

	for _, k := range a.strands {
		add(k)
	}
	add(merkle.RecordKey(string(a.ID)))
	own = all

	for _, s := range a.Strands {
		if s.Provider.Country() == a.country {
			add(merkle.RecordKey(string(s.Provider)))
		}
	}
	return own, all, err
}

// sameOwn reports whether the stored answer a and the new answer next agree on the record and its strands.
func (a *answer) sameOwn(next *answer) bool {
	return a.Seq == next.Seq && cmp.Or(a.Own, a.counts) == next.Own
}

// fingerprintOf identifies the record of a stored answer, and the trust file that it was verified with.
func fingerprintOf(id registry.ID, signers *proof.Trust) []byte {
	sum := signers.Sum()
	sum = sha256.Sum256(append(sum[:], id...))
	return sum[:fingerprintSize]
}

const fingerprintSize = 8

// trustedKeyHashes returns short hashes of the log keys and accreditation keys that the root zone lists for a log. It returns
// nil without a root zone. For a log that a restore has replaced, it uses the keys that the zone used to list.
func trustedKeyHashes(signers *proof.Trust, origin string) (hashes []uint32) {
	zone := signers.Zone()
	if zone == nil {
		return nil
	}

	add := func(key string) {
		sum := keyOf(key)
		hashes = append(hashes, binary.BigEndian.Uint32(sum[:]))
	}
	for _, key := range zone.Accreditation {
		add(string(key))
	}

	country, epoch := proof.SplitOrigin(origin)
	later := func(log proof.Log) bool { _, e := proof.SplitOrigin(log.Origin); return e > epoch }
	if !signers.Names(origin) && zone.Ever != nil && slices.ContainsFunc(signers.Logs(), later) {
		signers = cmp.Or(zone.Ever(country), signers)
	}

	for _, log := range signers.Logs() {
		if log.Origin == origin {
			for _, key := range log.Keys {
				add(key)
			}
		}
	}
	return hashes
}

// marshal returns the stored form, or nil if the answer cannot be encoded.
func (a *answer) marshal(signers *proof.Trust) []byte {
	result := *a
	result.ID = ""
	if a.Organisation != nil {
		result.Format = answerFormat
	}
	if len(a.Strands) == 0 {
		result.Own = 0 // it equals counts
	}

	text, err := json.Marshal(&result, jsontext.PreserveRawStrings(true))
	if err != nil {
		return nil
	}

	raw := fingerprintOf(a.ID, signers)
	raw = binary.AppendUvarint(raw, uint64(a.fetched.UnixMilli()))
	raw = binary.AppendUvarint(raw, a.counts)
	raw = append(raw, byte(len(a.strands)))
	for _, k := range a.strands {
		raw = append(raw, k[:]...)
	}

	encoder, _ := coders()
	return encoder.EncodeAll(text, raw)
}

// parseAnswer decodes the stored form. It returns nil if the value is damaged, or a later release wrote it.
func parseAnswer(raw []byte, country registry.Country, id registry.ID) *answer {
	r := bytes.NewBuffer(raw)
	a := &answer{Result: Result{ID: id}, country: country, fingerprint: r.Next(fingerprintSize)}
	fetched, _ := binary.ReadUvarint(r)
	a.fetched = time.UnixMilli(int64(fetched))
	a.counts, _ = binary.ReadUvarint(r)
	for n, _ := r.ReadByte(); n > 0 && r.Len() >= len(Key{}); n-- {
		a.strands = append(a.strands, Key(r.Next(len(Key{}))))
	}

	_, decoder := coders()
	text, err := decoder.DecodeAll(r.Bytes(), make([]byte, 0, 4*len(raw)))
	if err != nil || json.Unmarshal(text, a) != nil || a.Format > answerFormat {
		return nil
	}

	if a.outdated() {
		a.deriveUses()
	}
	return a
}

// fetchedOf reads only the fetch time of a stored answer. raw must be longer than fingerprintSize.
func fetchedOf(raw []byte) time.Time {
	fetched, _ := binary.Uvarint(raw[fingerprintSize:])
	return time.UnixMilli(int64(fetched))
}

// goodFor returns the period in which the answer was fetched less than within ago, and its seal is at most maxAge old.
func (a *answer) goodFor(within, maxAge time.Duration) period {
	sealExpires := (a.Proof.AsOf.Millis().Add(maxAge) + 1).Time()
	return period{a.fetched, a.fetched.Add(min(within, sealExpires.Sub(a.fetched)))}
}

// withZoneStatus sets Proof.ZoneStale from the current root zone, and returns a.
func (a *answer) withZoneStatus(home Registry) *answer {
	a.Proof.ZoneStale = home.zoneStale()
	return a
}

// clone returns a copy whose Result can be modified.
func (a *answer) clone() *answer {
	c := *a
	c.Record = slices.Clone(a.Record)
	c.Strands = slices.Clone(a.Strands)
	c.Refused = slices.Clone(a.Refused)

	for i := range c.Strands {
		s := &c.Strands[i]
		s.Class = slices.Clone(s.Class)
		s.Tags = slices.Clone(s.Tags)
		s.Endpoint = slices.Clone(s.Endpoint)
	}

	if a.Organisation != nil {
		c.Organisation = new(*a.Organisation)
		c.AccreditedUses = cloneUses(a.AccreditedUses)
		c.Keyring = slices.Clone(a.Keyring)
	}
	return &c
}

// zstdDictionary has the text that most results share. It halves their compressed size, and is part of the stored format.
const zstdDictionary = `{"kind":"passport","status":"active","head":"bciq","seq":0,"created":"202Z","updated":"202Z","finalAt":"202` +
	`Z","record":{"kind":"passport","rotation":["z6Mk","zDnae"],"keys":[{"id":"grant-1","key":"z6Mk","use":["grant"]},` +
	`{"id":"auth-1","key":"zDnae","use":["auth"]}],"strands":["]},"strands":[{"id":"","digest":"","provider":"did:dcann:","path":"` +
	`","visibility":"public","class":["https://w3id.org/dpv/pd#"],"tags":[""],"accepted":true,"endpoint":"https://` +
	`/"}],"proof":{"origin":"registry.","size":,"asOf":"202Z","quorum":"`

// coders returns the shared zstd encoder and decoder, which are safe for concurrent use. Their checksum detects damage.
var coders = sync.OnceValues(func() (*zstd.Encoder, *zstd.Decoder) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderDictRaw(1, []byte(zstdDictionary)), zstd.WithWindowSize(1<<16),
		zstd.WithEncoderConcurrency(2), zstd.WithEncoderLevel(zstd.SpeedFastest))
	decoder, other := zstd.NewReader(nil, zstd.WithDecoderDictRaw(1, []byte(zstdDictionary)), zstd.WithDecoderMaxMemory(proof.MaxBundle),
		zstd.WithDecoderConcurrency(0))
	if err = cmp.Or(err, other); err != nil {
		panic(err) // the options are constants
	}
	return encoder, decoder
})
