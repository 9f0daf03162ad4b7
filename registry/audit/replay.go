package audit

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Replay judges the leaves of one log, from the first on, by the rules that leaves show (DESIGN 11). It takes
// 140 bytes of memory for each subject. It is not safe for concurrent use, and of no use after an error.
type Replay struct {
	origin   string
	country  registry.Country
	epoch    uint64 // of the origin; 0 if it names none
	size     int64
	last     merkle.Leaf
	seal     merkle.Leaf // the last one
	subjects merkle.WholeMap[past]

	policies [][32]byte               // commitments of the policy's leaves
	offered  map[[32]byte]proof.Entry // by Learn
	policy   []proof.Entry            // the one that window is from, if any
	learned  int                      // how many policies there are up to the newest that is known
	window   time.Duration            // of recovery; no policy may shorten it
}

// past is what the rules need to know of a subject beside its opening.
type past struct {
	changed int64  // registry time of a record's last operation
	next    uint32 // seq of its next operation, or of the next leaf of any other subject
	class   class
	early   bool // it is older than the log's first policy
	leaving bool // its last leaf is a transfer
}

// class is the sort of subject that a type of leaf is about.
type class uint8

const (
	unknown class = iota // no registry of this release writes it
	record
	strand
	policy
	zone
)

func classOf(t merkle.Type) class {
	switch {
	case merkle.TypeCreate <= t && t <= merkle.TypeArrived, merkle.TypeActive <= t && t <= merkle.TypePending:
		return record
	case t == merkle.TypeAccepted, t == merkle.TypeWithdrawn:
		return strand
	case t == merkle.TypePolicy:
		return policy
	case t == merkle.TypeZone:
		return zone
	}
	return unknown
}

// ErrUnknownType says that a leaf cannot be judged. That is no lie: the registry may run a later release.
var ErrUnknownType = errors.New("this release has no rules for this type of log entry: upgrade the auditor")

// NewReplay returns the Replay of an empty log. origin is <host>/<country> or <host>/<country>/<epoch>.
func NewReplay(origin string) *Replay {
	r := &Replay{origin: origin}
	r.country, r.epoch = proof.SplitOrigin(origin)
	r.window = registry.DefaultRecoveryWindow
	if r.country.UserAssigned() {
		r.window = time.Second
	}
	return r
}

// Subjects returns how many subjects the map has.
func (r *Replay) Subjects() int { return r.subjects.Len() }

// Last returns the last leaf that was judged.
func (r *Replay) Last() merkle.Leaf { return r.last }

// Learn tells r what policies say. They need not be trusted: a policy counts only from the leaf on that
// commits to it. Without any, r demands the shortest recovery window that a policy may have.
func (r *Replay) Learn(policies []proof.Entry) {
	r.offered = map[[32]byte]proof.Entry{}
	for _, e := range policies {
		r.offered[sha256.Sum256(append(e.Salt[:], e.JWS...))] = e
	}
	for i := r.learned; i < len(r.policies); i++ {
		r.learn(i)
	}
}

func (r *Replay) learn(i int) {
	e := r.offered[r.policies[i]]
	p, err := registry.ParseSignedPolicy([]byte(e.JWS))
	if err != nil {
		return
	}
	r.learned = i + 1
	if p.Window() > r.window {
		r.window = p.Window()
		r.policy = []proof.Entry{e}
	}
}

// Policies returns what another Replay must learn to judge as r does. complete is false if r has not learned
// the newest policy.
func (r *Replay) Policies() (_ []proof.Entry, complete bool) {
	return r.policy, r.learned == len(r.policies)
}

// Add judges the next leaves. Any error but ErrUnknownType says which rule the log has broken.
func (r *Replay) Add(leaves ...merkle.Leaf) error { return r.each(leaves, r.addWithRoot) }

// AddAgain is Add for leaves that were judged before. It leaves out the roots of the map, which take most of
// the time.
func (r *Replay) AddAgain(leaves ...merkle.Leaf) error { return r.each(leaves, r.add) }

func (r *Replay) each(leaves []merkle.Leaf, add func(merkle.Leaf) error) error {
	for some := range slices.Chunk(leaves, merkle.PrefetchLeaves) {
		r.subjects.Prefetch(some)
		for _, l := range some {
			if err := add(l); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Replay) addWithRoot(l merkle.Leaf) error {
	if root, _, ok := l.Seal(); ok && root != r.subjects.Root() {
		return fmt.Errorf("leaf %d of the log %s seals a wrong map (the index of each record's latest change): "+
			"it records the Merkle root %s, "+
			"but replaying the entries before it gives %s",
			r.size, r.origin, root, r.subjects.Root())
	}
	return r.add(l)
}

func (r *Replay) add(l merkle.Leaf) (err error) {
	switch {
	case l.Time() < r.last.Time():
		err = fmt.Errorf("the log entry's time is %d ms before that of the previous entry", r.last.Time()-l.Time())
	case l.Type() == merkle.TypeSeal:
		err = r.addSeal(l)
	case classOf(l.Type()) == unknown:
		err = ErrUnknownType
	default:
		err = r.addEntry(l)
	}
	if err != nil {
		return fmt.Errorf("leaf %d of the log %s, of type %d: %w", r.size, r.origin, l.Type(), err)
	}

	r.size++
	r.last = l
	return nil
}

// End checks that a checkpoint may end after the last leaf: that is a seal, of the epoch that the origin
// names.
func (r *Replay) End() error {
	switch _, epoch, ok := r.last.Seal(); {
	case !ok:
		return fmt.Errorf("the checkpoint of the log %s at size %d does not end in a seal, "+
			"the entry that must close each checkpoint",
			r.origin, r.size)
	case r.epoch != 0 && epoch != r.epoch:
		return fmt.Errorf("the checkpoint of the log %s at size %d is invalid: it ends in a seal of epoch %d, "+
			"which is not this log's epoch (the restore number in the log's name)", r.origin, r.size, epoch)
	}
	return nil
}

// addSeal checks the epoch. Only a log whose origin names an epoch begins with the seals of earlier ones.
func (r *Replay) addSeal(l merkle.Leaf) error {
	_, epoch, _ := l.Seal()
	_, before, hasSeal := r.seal.Seal()
	changed := hasSeal && epoch != before
	if changed && (epoch < before || epoch > r.epoch) {
		return fmt.Errorf("a seal (map-root entry) of restore epoch %d follows one of epoch %d: "+
			"the log was restarted under its old origin (log name), "+
			"but a restarted log needs a new one", epoch, before)
	}
	r.seal = l
	return nil
}

func (r *Replay) addEntry(l merkle.Leaf) error {
	opening, p := r.subjects.Edit(l.Subject())
	if opening.Count == 0 {
		p.class = classOf(l.Type())
		p.early = len(r.policies) == 0
	}

	var err error
	switch {
	case p.class != classOf(l.Type()):
		err = errors.New("the log entry is invalid: its subject (a record, " +
			"a strand or the policy) has earlier entries of a different kind")
	case p.class == record:
		err = r.judgeRecord(l, *opening, p)
	case p.class == policy && l.Subject() != merkle.PolicyKey(string(r.country)):
		err = fmt.Errorf("the log entry records a policy, but is not filed under the policy of country %s", r.country)
	case p.class == zone && l.Subject() != merkle.ZoneKey():
		err = errors.New("the log entry records a zone version, but its subject (map key) is not the root zone")
	case p.class == policy:
		r.policies = append(r.policies, l.Commitment())
		r.learn(len(r.policies) - 1)
		err = p.count(l)
	case p.early && l.Seq() <= opening.Count: // level 1 could lose the count of a strand
	default:
		err = p.count(l)
	}

	*opening = opening.Next(l)
	return err
}

// count checks that seq rises by one.
func (p *past) count(l merkle.Leaf) error {
	p.next++
	return checkSeq(l, uint64(p.next-1))
}

func checkSeq(l merkle.Leaf, want uint64) error {
	if l.Seq() != want {
		return fmt.Errorf("the log entry has the sequence number %d: expected %d", l.Seq(), want)
	}
	return nil
}

// judgeRecord checks what leaves show of DESIGN 6.
func (r *Replay) judgeRecord(l merkle.Leaf, o merkle.Opening, p *past) error {
	t := l.Type()
	status := o.Standing.Record()
	standing := o.Standing.Organisation()

	switch {
	case status == merkle.Erased:
		return errors.New("the log entry is about a record that was already erased, but no entry may follow an erasure")
	case t == merkle.TypeMoved || t == merkle.TypeArrived || status == merkle.Moved:
		return r.judgeMove(l, o, p)
	case p.leaving && t != merkle.TypeRecover:
		return errors.New("the log entry follows a transfer of the passport to another country: " +
			"only a recovery or the entry that marks the passport as moved may follow")
	case t == merkle.TypeTransfer && standing != 0:
		return errors.New("the log entry transfers an organisation to another country, but only passports can move")
	case (t == merkle.TypeCreate) != (o.Count == 0):
		return fmt.Errorf("the log entry is out of order: it follows %d earlier entries of its record, "+
			"but a 'create' entry must come first, and only once", o.Count)
	case t >= merkle.TypeActive && t != merkle.TypeRevoked && standing == merkle.OrgRevoked:
		return errors.New("the log entry changes the status of a revoked organisation, but revocation is final")
	case t >= merkle.TypeActive:
		return checkSeq(l, o.Count-uint64(p.next)) // standings are counted apart from operations
	case t == merkle.TypeErase && standing != 0:
		return errors.New("the log entry erases an organisation, but only passports can be erased")
	case t == merkle.TypeErase && status != merkle.Deactivated:
		return errors.New("the log entry erases a record that was not deactivated")
	case t == merkle.TypeErase && l.Time()-p.changed <= r.window.Milliseconds():
		return fmt.Errorf("the log entry erases a record %s after its deactivation, but a deactivation is final only after %s",
			time.Duration(l.Time()-p.changed)*time.Millisecond, r.window)
	case status == merkle.Deactivated && t != merkle.TypeErase && t != merkle.TypeRecover:
		return errors.New("the log entry follows a deactivation of its record: only a recovery or an erasure may follow")
	}

	p.changed = l.Time()
	p.leaving = t == merkle.TypeTransfer
	return p.count(l)
}

// judgeMove checks what leaves show of DESIGN 14. Both a closing and an arrival have the seq of their
// transfer.
func (r *Replay) judgeMove(l merkle.Leaf, o merkle.Opening, p *past) error {
	arrives := l.Type() == merkle.TypeArrived
	away := o.Count == 0 || o.Standing == merkle.Moved
	switch {
	case arrives && !away:
		return errors.New("the log entry records a passport's arrival from another country, but the passport is here already")
	case arrives && (l.Seq() < max(1, uint64(p.next)) || l.Seq() >= math.MaxUint32):
		return fmt.Errorf("the log entry for an arriving passport has the impossible sequence number %d: "+
			"expected that of its transfer operation in the old country", l.Seq())
	case arrives:
		p.next = uint32(l.Seq()) + 1
		return nil
	case away:
		return errors.New("the log entry is about a record that is not in this registry: " +
			"an entry for the record's arrival from another country must come first")
	case !p.leaving:
		return errors.New("the log entry marks a record as moved abroad, without a transfer operation before it")
	case l.Time()-p.changed <= r.window.Milliseconds():
		return fmt.Errorf("the log entry marks a passport as moved abroad too early: %s after its transfer, "+
			"but a transfer is final only after %s",
			time.Duration(l.Time()-p.changed)*time.Millisecond, r.window)
	}

	p.leaving = false
	return checkSeq(l, uint64(p.next-1))
}

// ReadLeaves reads n leaves of 82 bytes, and calls each with some thousands of them at a time.
func ReadLeaves(from io.Reader, n int64, each func([]merkle.Leaf) error) error {
	run := min(max(n, 0), 4096)
	raw := make([]byte, run*merkle.LeafSize)
	leaves := make([]merkle.Leaf, run)

	for ; n > 0; n -= run {
		leaves = leaves[:min(n, run)]
		_, err := io.ReadFull(from, raw[:len(leaves)*merkle.LeafSize])
		for i := 0; i < len(leaves) && err == nil; i++ {
			leaves[i], err = merkle.ParseLeaf(raw[i*merkle.LeafSize:][:merkle.LeafSize])
		}
		if err != nil {
			return fmt.Errorf("read leaves: %w", err)
		}

		if err := each(leaves); err != nil {
			return err
		}
	}
	return nil
}
