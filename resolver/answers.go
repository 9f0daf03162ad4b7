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

// answer is a Result in the cache. It is stored as mark 8 ‖ fetched ‖ counts ‖ number of strands 1 ‖ their
// keys ‖ its compressed JSON, the numbers as varints.
type answer struct {
	Result
	Format   int                                 `json:"v,omitzero"` // answerFormat, of an organisation
	Foreign  []foreign                           `json:"foreign,omitempty"`
	Openings map[registry.Country]merkle.Opening `json:"openings,omitempty"` // in the countries that a passport has left
	Own      uint64                              `json:"own,omitzero"`       // see sumCounts
	Keys     []uint32                            `json:"keys,omitempty"`     // see keysOf
	Due      []dueCount                          `json:"due,omitempty"`      // see lookup.settle

	country registry.Country // that has answered
	mark    []byte           // of a stored answer: see markOf
	past    bool             // its strands are those of a version that was asked for
	partial bool             // a provider is not proved, or has changed since
	fetched time.Time
	strands []merkle.Key
	counts  uint64 // see sumCounts; since no count falls, it changes if any does
}

// answerFormat is the version of a stored answer about an organisation. Version 0 has no accredited uses and no keyring.
const answerFormat = 1

// outdated reports whether a stored answer lacks members that this release stores. Such an answer is fetched again, and
// stands in until that succeeds.
func (a *answer) outdated() bool { return a.Organisation != nil && a.Format < answerFormat }

// deriveUses fills in the accredited uses of an outdated answer, or notes that they are unknown. An active status of an
// organisation that has only one operation names that operation, so all uses are accredited. After an update, only the
// history would tell.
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

// sumCounts adds up the counts of the subjects that other answers may prove more of. own has the record and its
// strands, and all also their providers.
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

// sameOwn reports whether a stored answer has the record and the strands that a new one has.
func (a *answer) sameOwn(next *answer) bool {
	return a.Seq == next.Seq && cmp.Or(a.Own, a.counts) == next.Own
}

// markOf ties a stored answer to its record, and to the trust file that it was verified by.
func markOf(id registry.ID, signers *proof.Trust) []byte {
	sum := signers.Sum()
	sum = sha256.Sum256(append(sum[:], id...))
	return sum[:markSize]
}

const markSize = 8

// keysOf returns short hashes of the keys that a root zone admits for a log and its accreditations. It returns nil
// without a root zone. A log that a restore has ended keeps its keys.
func keysOf(signers *proof.Trust, origin string) (hashes []uint32) {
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

// marshal returns the stored form, or nil if there is none.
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
	raw := markOf(a.ID, signers)
	raw = binary.AppendUvarint(raw, uint64(a.fetched.UnixMilli()))
	raw = binary.AppendUvarint(raw, a.counts)
	raw = append(raw, byte(len(a.strands)))
	for _, k := range a.strands {
		raw = append(raw, k[:]...)
	}
	encoder, _ := coders()
	return encoder.EncodeAll(text, raw)
}

// parseAnswer reads the stored form. It returns nil if that is damaged, or of a later release.
func parseAnswer(raw []byte, country registry.Country, id registry.ID) *answer {
	r := bytes.NewBuffer(raw)
	a := &answer{Result: Result{ID: id}, country: country, mark: r.Next(markSize)}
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

// fetchedOf returns when a stored answer, which is longer than its mark, was fetched.
func fetchedOf(raw []byte) time.Time {
	fetched, _ := binary.Uvarint(raw[markSize:])
	return time.UnixMilli(int64(fetched))
}

// goodFor returns the period in which the answer was fetched less than within ago, and its seal is at most maxAge old.
func (a *answer) goodFor(within, maxAge time.Duration) period {
	sealExpires := (a.Proof.AsOf.Millis().Add(maxAge) + 1).Time()
	return period{a.fetched, a.fetched.Add(min(within, sealExpires.Sub(a.fetched)))}
}

// under adds what the root zone says now.
func (a *answer) under(home Registry) *answer {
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

// usual is what most results have in common. With it, a result takes about half as many bytes.
const usual = `{"kind":"passport","status":"active","head":"bciq","seq":0,"created":"202Z","updated":"202Z","finalAt":"202` +
	`Z","record":{"kind":"passport","rotation":["z6Mk","zDnae"],"keys":[{"id":"grant-1","key":"z6Mk","use":["grant"]},` +
	`{"id":"auth-1","key":"zDnae","use":["auth"]}],"strands":["]},"strands":[{"id":"","digest":"","provider":"did:dcann:","path":"` +
	`","visibility":"public","class":["https://w3id.org/dpv/pd#"],"tags":[""],"accepted":true,"endpoint":"https://` +
	`/"}],"proof":{"origin":"registry.","size":,"asOf":"202Z","quorum":"`

// coders are safe for concurrent use. They check that a stored answer is whole.
var coders = sync.OnceValues(func() (*zstd.Encoder, *zstd.Decoder) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderDictRaw(1, []byte(usual)), zstd.WithWindowSize(1<<16),
		zstd.WithEncoderConcurrency(2), zstd.WithEncoderLevel(zstd.SpeedFastest))
	decoder, other := zstd.NewReader(nil, zstd.WithDecoderDictRaw(1, []byte(usual)), zstd.WithDecoderMaxMemory(proof.MaxBundle),
		zstd.WithDecoderConcurrency(0))
	if err = cmp.Or(err, other); err != nil {
		panic(err) // the options are constants
	}
	return encoder, decoder
})
