// Package witness implements a witness of transparency logs (C2SP tlog-witness). A log signs checkpoints, which state its origin
// (name), size and root hash. A witness cosigns a checkpoint only if it extends the last cosigned checkpoint. The cosignature
// attests that the log is append-only. A witness works for any log with C2SP checkpoints, and never sees the log's entries. An
// auditor is a witness that also checks the entries, in [Config.Approve].
//
// Each log has a directory, named by the SHA-256 of its origin:
//
//	checkpoint      the last cosigned checkpoint, with the signatures of log and witness
//	fork.evidence   two checkpoints that contradict each other, for package audit
//	unproved        the last checkpoint submitted with an invalid proof, and the checkpoint that it claimed to extend
//
// A witness that loses these files cosigns any history that it is shown next. Restoring an older copy of the files can also make
// it cosign a fork. Do not restore a copy, but start again with a new key. Start reading at Witness.AddCheckpoint. http.go has
// the HTTP API.
package witness

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	tlog "github.com/transparency-dev/formats/log"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Config configures a Witness. All fields except OnUntrusted and Approve are required.
type Config struct {
	Data     string       // directory; only one Witness at a time may use it
	Trust    *proof.Trust // lists the logs to cosign; SetTrust replaces it
	Cosigner *Cosigner
	Now      func() time.Time
	Log      *slog.Logger

	// OnUntrusted, if set, is called when a checkpoint has an unknown origin or key. It must not block.
	OnUntrusted func()

	// Approve is called before a checkpoint is cosigned, and can refuse it. An error of kind Unverifiable means that the
	// log is at fault. After an error of kind Unavailable, the log may retry.
	Approve func(ctx context.Context, signed string) error
}

// Witness cosigns the checkpoints of a set of trusted logs. It is safe for concurrent use.
type Witness struct {
	config  Config
	trusted atomic.Pointer[logSet]
}

// logSet is the set of logs that the witness cosigns. It is immutable; SetTrust replaces it.
type logSet struct {
	trust *proof.Trust
	logs  map[string]*logState // keyed by wire.OriginHash; includes logs that have left the trust file
}

// logState is the witness's state for one log.
type logState struct {
	dir LogDir

	// mu is held from the comparison with the last checkpoint until the next checkpoint is on disk. Without the lock, two
	// conflicting checkpoints could both be accepted as the successor.
	mu   sync.Mutex
	last atomic.Pointer[proof.Checkpoint] // its Note is empty until the first cosignature

	written  time.Time // when this process last wrote the checkpoint; guarded by mu
	unproved time.Time // when the file "unproved" was last written; guarded by mu
}

const checkpointFile = "checkpoint"

// refreshInterval is how often a checkpoint of unchanged size is stored again with a new cosignature. Without this refresh,
// monitors that read the stored checkpoint would mistake an idle log for a stale one. Storing it on every request would let
// anybody cause disk writes by replaying a request.
const refreshInterval = 10 * time.Minute

// Open loads the last cosigned checkpoint of each trusted log. The error's kind is Invalid if the trust file lists the
// witness's key under another name, or if a stored checkpoint is corrupt.
func Open(c Config) (*Witness, error) {
	w := &Witness{config: c}
	w.trusted.Store(&logSet{logs: map[string]*logState{}})
	if err := w.SetTrust(c.Trust); err != nil {
		return nil, err
	}
	return w, nil
}

// SetTrust replaces the list of logs to cosign. Only one goroutine at a time may call it. It returns the same errors as
// Open, and changes nothing after an error.
func (w *Witness) SetTrust(trust *proof.Trust) error {
	if err := w.config.Cosigner.checkKeyNotReused(trust); err != nil {
		return err
	}

	logs := maps.Clone(w.trusted.Load().logs)
	for _, log := range trust.Logs() {
		if logs[wire.OriginHash(log.Origin)] != nil {
			continue
		}
		dir, err := MakeLogDir(w.config.Data, log.Origin)
		if err != nil {
			return err
		}
		last, err := w.readCheckpoint(dir.FilePath(checkpointFile), log.Origin)
		if err != nil {
			return err
		}
		l := &logState{dir: dir}
		l.last.Store(last)
		logs[wire.OriginHash(log.Origin)] = l
	}

	w.trusted.Store(&logSet{trust, logs})
	return nil
}

// Key returns the public key in the form used in trust files.
func (w *Witness) Key() string { return w.config.Cosigner.Key() }

// The method log returns the state of a log that is trusted, or was trusted earlier.
func (w *Witness) log(origin string) *logState { return w.trusted.Load().logs[wire.OriginHash(origin)] }

// readCheckpoint reads a stored checkpoint, or returns an empty checkpoint if there is no file. It verifies the witness's own
// cosignature. It does not verify the log's signature, because the log may have rotated its key since the checkpoint was stored.
func (w *Witness) readCheckpoint(path, origin string) (*proof.Checkpoint, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return &proof.Checkpoint{Origin: origin, Root: merkle.Log{}.Root()}, nil
	}
	if err != nil {
		return nil, err
	}

	var c tlog.Checkpoint
	_, err = note.Open(text, note.VerifierList(w.config.Cosigner.verifier))
	if err == nil {
		_, err = c.Unmarshal(text)
	}
	if err != nil || c.Origin != origin {
		return nil, w.errNotCosigned(path, origin)
	}
	return &proof.Checkpoint{Origin: origin, Size: int64(c.Size), Root: merkle.Hash(c.Hash), Note: string(text)}, nil
}

// errNotCosigned returns the error for a stored checkpoint that lacks this witness's cosignature. For an auditor, the error
// advises deleting the file. That is safe, because an auditor also compares each checkpoint with its own copy of the log.
func (w *Witness) errNotCosigned(path, origin string) error {
	if w.config.Approve == nil {
		return registry.Errorf(registry.Invalid, "the file %s is not a checkpoint of %s cosigned with this witness's key "+
			"and name: if you changed either, use the previous key and name; if the file is damaged, "+
			"begin again with a new key and an empty directory", path, origin)
	}

	return registry.Errorf(registry.Invalid, "the file %s is not a checkpoint of %s cosigned with this auditor's key and name: "+
		"if you changed either by mistake, use the previous key and name. If you have replaced the key, or the file is damaged, "+
		"delete %s and keep the other files, which let the auditor detect a fork. "+
		"Only after a break-in or a rollback of the disk, begin again with a new key and an empty directory",
		path, origin, filepath.Join(w.config.Data, "*", checkpointFile))
}

// AddCheckpoint cosigns a checkpoint that extends the log's last cosigned checkpoint. It stores the checkpoint durably, and then
// returns the cosignature line.
//
// The error is a wire.WitnessSize if the request's old size differs from the last cosigned size. The error's kind is Invalid if
// the old size exceeds the new size, and Unverifiable if the consistency proof fails. Errors from proof.Trust.Open and
// Config.Approve are passed on.
func (w *Witness) AddCheckpoint(ctx context.Context, request wire.AddCheckpoint) (string, error) {
	c, err := w.trusted.Load().trust.Open(request.Checkpoint)
	if err != nil {
		if w.config.OnUntrusted != nil && !errors.Is(err, registry.Invalid) {
			w.config.OnUntrusted()
		}
		return "", err
	}

	l := w.log(c.Origin)
	last := l.last.Load()
	if err := checkConsistency(*last, c, request); err != nil {
		w.keepEvidence(l, *last, c, request, err)
		return "", err
	}
	if w.config.Approve != nil {
		if err := w.config.Approve(ctx, c.Note); err != nil {
			return "", err
		}
	}

	now := w.config.Now()
	line, err := w.config.Cosigner.Cosign(c.Note, now)
	if err != nil {
		return "", err
	}
	c.Note += line
	if err := l.replace(last, &c, now); err != nil {
		return "", err
	}
	return line, nil
}

// checkConsistency checks that c extends the last checkpoint. It runs the checks of C2SP tlog-witness, in that specification's
// order. a.Old is the size at which the log believes it was last cosigned, and a.ConsistencyProof leads from that size to c.
func checkConsistency(last, c proof.Checkpoint, a wire.AddCheckpoint) error {
	switch {
	case a.Old > c.Size:
		return registry.Errorf(registry.Invalid, "the request's old log size is %d: expected at most the checkpoint's size, %d",
			a.Old, c.Size)
	case a.Old != last.Size:
		return wire.WitnessSize(last.Size)
	case a.Old == c.Size && c.Root != last.Root:
		return registry.Errorf(registry.Unverifiable, "the checkpoint conflicts with what this witness knows of the log: "+
			"the log's root hash at size %d is %s: expected %s",
			c.Size, c.Root, last.Root)
	case a.Old == 0 && len(a.ConsistencyProof) == 0: // every checkpoint extends the empty log
		return nil
	case c.BeginsWith(proof.Prefix{Size: a.Old, Root: last.Root, ConsistencyProof: a.ConsistencyProof}):
		return nil
	}
	return registry.Errorf(registry.Unverifiable, "the proof does not show that the log grew from size %d to %d", a.Old, c.Size)
}

// The method replace stores the next checkpoint, unless a concurrent request has already replaced the last one. It stores a
// checkpoint of unchanged size only once per refreshInterval.
func (l *logState) replace(last, next *proof.Checkpoint, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch stored := l.last.Load(); {
	case stored.Size != last.Size:
		return wire.WitnessSize(stored.Size)
	case stored.Size == next.Size && now.Sub(l.written).Abs() < refreshInterval:
		return nil
	}

	if err := vfsutil.ReplaceFile(l.dir.FilePath(checkpointFile), []byte(next.Note), 0o600); err != nil {
		return err
	}
	l.last.Store(next)
	l.written = now
	return nil
}

// keepEvidence stores a refused request if it indicates misbehaviour of the log. Anybody can send an old checkpoint or an
// invalid proof, so most refusals prove nothing.
func (w *Witness) keepEvidence(l *logState, last, c proof.Checkpoint, a wire.AddCheckpoint, refusal error) {
	if _, kept := l.dir.FindEvidence(audit.Fork); kept || last.Size == 0 {
		return
	}

	// Compute the root hash at last.Size that the request's proof implies. If the proof is valid for that root, and the root
	// differs from last.Root, then the log has signed two different histories.
	claimed := proof.Prefix{
		Size: last.Size, Root: merkle.ClaimedOldRoot(a.ConsistencyProof, c.Size, last.Size), ConsistencyProof: a.ConsistencyProof,
	}
	if misbehaviour, ok := errors.AsType[*audit.MisbehaviourError](audit.ComparePrefix(last, c, claimed)); ok {
		path, err := l.dir.SaveEvidence(misbehaviour.Evidence)
		w.config.Log.Error("a log has signed conflicting checkpoints", "lie", misbehaviour, "evidence", path, "error", err)
		return
	}

	// A larger checkpoint with an invalid proof may be a fork. Keep it for the operator, at most once a minute.
	l.mu.Lock()
	defer l.mu.Unlock()
	now := w.config.Now()
	invalidProof := errors.Is(refusal, registry.Unverifiable) && c.Size > last.Size
	if !invalidProof || now.Sub(l.unproved) <= time.Minute {
		return
	}
	l.unproved = now

	path := l.dir.FilePath("unproved")
	evidence := audit.Evidence{Claim: audit.Fork, Checkpoints: []string{last.Note, c.Note}}
	err := vfsutil.ReplaceFile(path, evidence.Line(), 0o600)
	w.config.Log.Warn("a checkpoint came with an invalid proof", "origin", c.Origin, "size", c.Size, "kept", path, "error", err)
}
