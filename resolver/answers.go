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

	country registry.Country // that has answered
	fetched time.Time
	strands []merkle.Key
	counts  uint64 // sum over restsOn; since no count falls, it changes if any does
}

// answerFormat is the version of a stored answer about an organisation. Version 0 has no accredited uses.
const answerFormat = 1

// complete reports whether a stored answer says all that this release would have stored.
func (a *answer) complete() bool {
	if a.Format == 0 && a.Organisation != nil && a.Organisation.Status == registry.OrgActive {
		record := a.Content()
		return record == nil || len(record.Uses) == 0
	}
	return a.Format <= answerFormat
}

// restsOn returns the subjects that other answers may prove more of: the record, its strands, and their
// providers.
func (a *answer) restsOn() []merkle.Key {
	keys := append(slices.Clip(a.strands), merkle.RecordKey(string(a.ID)))
	for _, s := range a.Strands {
		if s.Provider.Country() == a.country {
			keys = append(keys, merkle.RecordKey(string(s.Provider)))
		}
	}
	return keys
}

// markOf ties a stored answer to its record, and to the trust file that it was verified by.
func markOf(id registry.ID, signers *proof.Trust) []byte {
	sum := signers.Sum()
	sum = sha256.Sum256(append(sum[:], id...))
	return sum[:8]
}

// answer returns the stored answer, or nil if there is none, or if anything that was learned since speaks
// against it.
func (s shelves) answer(id registry.ID, signers *proof.Trust) *answer {
	raw, _ := s.Get(Answers, s.answerKey(id))
	if raw == nil {
		raw, _ = s.of.absent.Get(Answers, s.answerKey(id))
	}
	raw, ok := bytes.CutPrefix(raw, markOf(id, signers))
	if !ok {
		return nil
	}
	r := bytes.NewBuffer(raw)
	fetched, _ := binary.ReadUvarint(r)
	a := &answer{Result: Result{ID: id}, country: s.country, fetched: time.UnixMilli(int64(fetched))}
	a.counts, _ = binary.ReadUvarint(r)
	for n, _ := r.ReadByte(); n > 0 && r.Len() >= len(Key{}); n-- {
		a.strands = append(a.strands, Key(r.Next(len(Key{}))))
	}
	_, decoder := coders()
	text, err := decoder.DecodeAll(r.Bytes(), make([]byte, 0, 4*len(raw)))
	if err != nil || json.Unmarshal(text, a) != nil || !a.complete() || !s.stillHolds(a, signers) {
		return nil
	}
	return a
}

func (s shelves) stillHolds(a *answer, signers *proof.Trust) bool {
	var sum uint64
	for _, k := range a.restsOn() {
		c, err := s.count(k)
		if sum += c.Count; err != nil {
			return false
		}
	}
	var p present
	_, err := s.read(Logs, keyOf(string(a.country)), &p)
	return sum == a.counts && err == nil && p.Origin == a.Proof.Origin && s.checkEvidence(p.Origin, signers) == nil
}

// keepAnswer stores an answer. If that fails, it is fetched again.
func (s shelves) keepAnswer(a *answer, signers *proof.Trust) {
	result := *a
	result.ID = ""
	if a.Organisation != nil {
		result.Format = answerFormat
	}
	text, err := json.Marshal(&result, jsontext.PreserveRawStrings(true))
	if err != nil {
		return
	}
	raw := binary.AppendUvarint(binary.AppendUvarint(markOf(a.ID, signers), uint64(a.fetched.UnixMilli())), a.counts)
	raw = append(raw, byte(len(a.strands)))
	for _, k := range a.strands {
		raw = append(raw, k[:]...)
	}
	encoder, _ := coders()
	raw = encoder.EncodeAll(text, raw)
	var place Cache = s
	if a.Status == "" {
		place = s.of.absent
	}
	_ = place.Update(Answers, s.answerKey(a.ID), func([]byte) []byte { return raw })
}

// dropAnswer removes the stored answer, and ends the stamps that rest on it.
func (s shelves) dropAnswer(id registry.ID) (err error) {
	key := s.answerKey(id)
	for _, place := range []Cache{s, s.of.absent} {
		if old, unread := place.Get(Answers, key); old != nil || unread != nil {
			err = cmp.Or(err, place.Update(Answers, key, func([]byte) []byte { return nil }))
			s.of.versions[slotOf(key)].Add(1) // also for an absence, which is not in the Cache
		}
	}
	return err
}

func (s shelves) answerKey(id registry.ID) Key {
	return SubjectKey(s.country, merkle.RecordKey(string(id)))
}

// goodFor returns when the answer was fetched less than within ago, and its seal is at most maxAge old.
func (a *answer) goodFor(within, maxAge time.Duration) period {
	return period{a.fetched, a.fetched.Add(min(within, (a.Proof.AsOf.Millis().Add(maxAge) + 1).Time().Sub(a.fetched)))}
}

// under adds what the root zone says now.
func (a *answer) under(home Registry) *answer {
	a.Proof.ZoneStale = home.zoneStale()
	return a
}

// clone returns a copy whose Result can be modified.
func (a *answer) clone() *answer {
	c := *a
	c.Record, c.Strands, c.Refused = slices.Clone(a.Record), slices.Clone(a.Strands), slices.Clone(a.Refused)
	for i := range c.Strands {
		s := &c.Strands[i]
		s.Class, s.Tags, s.Endpoint = slices.Clone(s.Class), slices.Clone(s.Tags), slices.Clone(s.Endpoint)
	}
	if a.Organisation != nil {
		c.Organisation = new(*a.Organisation)
		c.AccreditedUses = cloneUses(a.AccreditedUses)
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
		zstd.WithEncoderConcurrency(2))
	decoder, other := zstd.NewReader(nil, zstd.WithDecoderDictRaw(1, []byte(usual)), zstd.WithDecoderMaxMemory(proof.MaxBundle),
		zstd.WithDecoderConcurrency(0))
	if err = cmp.Or(err, other); err != nil {
		panic(err) // the options are constants
	}
	return encoder, decoder
})
