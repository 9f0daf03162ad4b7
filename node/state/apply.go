package state

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file is the core of the state machine: it applies committed Raft entries and commits their writes to Pebble.
//
// An entry holds a batch of commands. Each accepted command writes rows, and most also append to the registry's log. A sweep runs
// before and after the commands. It does a bounded amount of scheduled work, such as deleting expired data. Commands and sweeps
// use registry time, which is the leader's clock as recorded in the entry.

// ApplyBatch applies committed entries in order. It returns one list of results per entry, with one result per
// command. The list of a configuration entry is empty.
//
// Entries at or below the applied index are skipped. Each result of a skipped entry has an error of kind
// registry.Unavailable, because the store does not keep results.
//
// If ApplyBatch returns an error, the node must stop: the entry comes from a newer release or is damaged
// (*UnknownVersionError, *UnreadableCommandError), or the store cannot be read or written. No part of that entry was applied.
//
// When the disk is full, ApplyBatch continues in memory. It blocks once the memtables are full too.
func (s *Store) ApplyBatch(entries []Entry) ([][]Result, error) {
	if s.readOnly {
		return nil, errors.New("cannot apply Raft entries: the state is open for reading only")
	}

	batches := s.decodeEntries(entries)

	s.applying.Lock()
	defer s.applying.Unlock()
	defer s.writer.db.close()

	results := make([][]Result, len(entries))
	a := &applier{Store: s, w: &s.writer, pending: *s.visible.Load()}
	for i := range entries {
		e := &entries[i]
		var err error
		results[i], err = a.applyEntry(e, batches[i])
		if err != nil {
			a.w.reset()
			reloadErr := s.load() // reloading discards the changes that the failed entry made in memory
			return nil, errors.Join(fmt.Errorf("cannot apply entry %d: %w", e.Index, err), reloadErr)
		}
		a.hashes = append(a.hashes, a.w.hashed())

		if a.w.mustCommit() || i == len(entries)-1 {
			if err := a.commit(); err != nil {
				return nil, fmt.Errorf("cannot apply up to entry %d: %w", e.Index, err)
			}
		}
	}
	return results, nil
}

// applier holds the working state of one call of ApplyBatch.
type applier struct {
	*Store
	w       *writer
	pending visibleState  // becomes Store.visible at the next commit
	hashes  []hashedEntry // state hashes of the entries applied since the last commit

	// The Raft entry that is being applied.
	batch   *Batch
	command int             // index of the current command in batch
	budget  int             // how many more rows the entry may sweep
	now     registry.Millis // registry time of the Raft entry and of all log entries that it appends
}

// applyEntry applies one Raft entry and returns the result of each of its commands. batch comes from decodeEntries.
func (a *applier) applyEntry(e *Entry, batch *Batch) ([]Result, error) {
	if e.Index <= a.w.applied.Index {
		return skipped(e)
	}

	a.w.applied.Index = e.Index
	a.w.applied.Term = e.Term
	if e.Configuration {
		a.pending.configuration = configurationRow{Index: e.Index, Data: e.Data}
		return nil, a.w.setRow(keyConfiguration, &a.pending.configuration)
	}

	if batch == nil {
		_, err := DecodeBatch(e.Data)
		return nil, err
	}

	a.batch = batch
	// All commands of a Raft entry share one registry time. If each command took its own millisecond, registry time would run
	// ahead of the clock under a load of more than a thousand commands a second.
	a.now = max(batch.Time, a.counters.LastTime+1)
	a.budget = a.w.sweeps
	before := a.counters

	// Sweep first, so that the commands do not see data that has expired.
	if err := a.sweep(); err != nil {
		return nil, fmt.Errorf("sweep: %w", err)
	}

	results := make([]Result, len(batch.Commands))
	for i := range batch.Commands {
		a.command = i
		var err error
		results[i], err = a.applyCommand(&batch.Commands[i])
		if err != nil {
			return nil, fmt.Errorf("command %d: %w", i, err)
		}
		results[i].Index = e.Index
		results[i].TimelineNumber = a.pending.timelines.Current().Number
	}

	// Sweep again, because an erasure schedules work that is due immediately.
	if err := a.sweep(); err != nil {
		return nil, fmt.Errorf("sweep: %w", err)
	}

	if a.counters == before {
		return results, nil
	}
	return results, a.w.setRow(keyCounters, &a.counters)
}

// The function skipped returns the results for an entry that was already applied: one error per command.
func skipped(e *Entry) ([]Result, error) {
	if e.Configuration {
		return nil, nil
	}

	batch, err := DecodeBatch(e.Data)
	if err != nil {
		return nil, err
	}

	results := make([]Result, len(batch.Commands))
	for i := range results {
		results[i].Index = e.Index
		results[i].Err = registry.Errorf(registry.Unavailable,
			"the request was already processed, but this node no longer has its result: repeat the request")
	}
	return results, nil
}

// applyCommand executes one command. The returned error is fatal to the node. If the command is merely rejected,
// the reason is in Result.Err.
func (a *applier) applyCommand(c *Command) (Result, error) {
	spec := specOf(c.Type)
	if spec == nil || spec.clusterVersion > a.counters.ClusterVersion {
		// Treat the entry as damaged. A newer release would have raised the cluster version before using a new command, and this
		// node would already have stopped at the entry that raised it.
		return Result{}, c.unreadable(fmt.Errorf("cluster version %d has no such command", a.counters.ClusterVersion))
	}

	outdated, err := a.pinsChanged(c.Pins)
	if outdated || err != nil {
		return Result{PinChanged: outdated, Err: errWriteConflict}, err
	}

	bad, err := a.checkSignature(c)
	if err != nil {
		return Result{}, err
	}
	if bad && a.rejectsBadSignatures() {
		return Result{BadSignature: true, Err: errDamaged}, nil
	}

	res, err := spec.apply(a, c)
	res.BadSignature = bad
	if err != nil {
		if registry.KindOf(err) == registry.Internal {
			return Result{}, err
		}
		res.Err = err
	}
	return res, nil
}

// errWriteConflict is the result of a command whose record changed after the leader had validated the command.
var errWriteConflict = registry.Errorf(registry.Unavailable, "the request was not applied, "+
	"because a record has changed since the request was checked: send the request again")

// pinsChanged reports whether any of a command's preconditions ("pins") fails: that is, whether a record has received a new
// operation since the leader checked the command.
func (a *applier) pinsChanged(pins []HeadPrecondition) (bool, error) {
	for _, p := range pins {
		rec, err := loadRecord(a.w, p.ID)
		if err != nil || rec == nil || rec.lineage.Head != p.Head {
			return true, err
		}
	}
	return false, nil
}

func noPolicy() error {
	return registry.Errorf(registry.Unavailable, "registry has no policy yet")
}

// The method salt returns the salt for a log entry of the current command. An entry publishes only a salted hash of its signed
// object, so that nobody can confirm a guess at the object.
//
// The command's first entry (nth is 0) gets SHA-256(seed ‖ command index as 8 bytes). For each further entry, nth is appended to
// the hash input as one byte.
func (a *applier) salt(nth byte) [32]byte {
	seed := a.batch.Seed[:len(a.batch.Seed):len(a.batch.Seed)] // seed has no spare capacity, so append makes a copy
	b := binary.BigEndian.AppendUint64(seed, uint64(a.command))
	if nth > 0 {
		b = append(b, nth)
	}
	return sha256.Sum256(b)
}

// entrySpec describes a log entry to append.
type entrySpec struct {
	typ      registry.EntryType
	subject  registry.SubjectKey // set for a passport or strand
	object   *objectRef          // set for an organisation or a policy
	seq      uint64
	message  jws.Message
	nth      byte // the entry's index among the entries of its command, starting at 0
	omitSalt bool // do not store the salt
}

// appendEntry appends the log entry for a signed object, and returns its position and registry time.
func (a *applier) appendEntry(e entrySpec) (position uint64, now registry.Millis) {
	salt := a.salt(e.nth)
	row := logEntryRow{object: e.object, entry: LogEntry{
		Type: e.typ, Subject: e.subject, Seq: e.seq, Time: a.now, Salt: &salt, Commitment: commitment(salt, e.message),
	}}
	if e.omitSalt {
		row.entry.Salt = nil
	}
	return a.appendRow(row), a.now
}

// appendRow appends a row to the registry's log and returns its position.
func (a *applier) appendRow(row logEntryRow) (position uint64) {
	position = a.counters.NextPosition
	a.w.add(logEntryKey(position), row.encode()) // the key cannot exist yet, because Store.load has checked where the log ends

	// Record which readers to wake at the next commit. Most readers ignore seals, the periodic entries with the Merkle map's
	// root.
	if row.entry.Type == registry.EntrySeal {
		a.w.sealed = true
	} else {
		a.w.grown = true
	}

	a.counters.NextPosition = position + 1
	a.counters.LastTime = a.now
	return position
}

// commitment returns SHA-256(salt ‖ compact JWS), without assembling the JWS in memory.
func commitment(salt [32]byte, m jws.Message) (sum [32]byte) {
	signature := append(make([]byte, 0, 128), '.')
	signature = base64.RawURLEncoding.AppendEncode(signature, m.Signature())

	h := sha256.New()
	h.Write(salt[:])
	h.Write(m.SigningInput())
	h.Write(signature)
	h.Sum(sum[:0])
	return sum
}

// markChanged marks a record as changed, so that the next commit invalidates its cached responses.
func (a *applier) markChanged(r ref) { a.w.changed = append(a.w.changed, r) }

func resultOf(known *Result) Result {
	if known == nil {
		return Result{}
	}
	return *known
}

// The method times returns the times against which the commands of the current entry are validated.
func (a *applier) times() checkTimes { return checkTimes{now: a.now, clock: a.batch.Time} }

// The method commit writes the applied entries to Pebble and makes them visible to reads. They are durable only after a flush.
//
// Readers cache responses. Each response is tagged with a view.ChangeStamp, which holds the version counters of the records used
// in the response. A reader that has waited for a Raft index to be applied must never mistake an outdated cached response for a
// current one. To ensure that, this method first writes the rows, then increments the counters, and then publishes the applied
// index.
func (a *applier) commit() error {
	grown := a.w.grown
	sealed := a.w.sealed
	published := a.w.published
	policies := a.w.policies

	a.tallyPassports()
	if err := a.w.commit(a.db); err != nil {
		return err
	}
	a.orgCounts.noteWrites(a.w.records)

	for _, r := range a.w.changed {
		a.versions.bump(slotOf(r))
	}

	// Bump the policy's version before the new state is visible. Otherwise a reader that has waited for this index could use a
	// response that was cached under the old policy.
	if policies {
		a.versions.bump(policySlot)
	}

	if a.w.dueChanged() {
		due, err := firstDue(a.db)
		if err != nil {
			return err
		}
		a.w.firstDue = due
	}

	a.w.reset()
	// Add the hashes before the applied index becomes visible, so that StateHashAt can find the hash for that index.
	a.Store.hashes.add(a.hashes...)
	a.hashes = a.hashes[:0]

	next := a.pending
	next.applied = a.w.applied
	next.counters = a.counters
	next.firstDue = a.w.firstDue
	a.Store.visible.Store(&next)

	// Bump the policy's version once more. A reader may have run after the first bump, but before the new state became visible.
	// Such a reader saw the old policy, but tagged its response with the new version.
	if policies {
		a.versions.bump(policySlot)
	}

	a.notifier.notify(grown, sealed, published)
	return nil
}
