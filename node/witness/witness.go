// Package witness cosigns that logs only grow (DESIGN 11, C2SP tlog-witness). It works for any log with C2SP
// checkpoints, and sees nothing of what is in it. An auditor is a witness with [Config.Approve].
//
// Each log has a directory, named by the SHA-256 of its origin:
//
//	checkpoint      the last one that was cosigned, with the signatures of log and witness
//	fork.evidence   two checkpoints that contradict each other, for package audit
//	unproved        the last checkpoint that came with a wrong proof, and the cosigned one of that time
//
// A witness that loses these files cosigns the next log that it is shown. So never put back an older copy:
// begin again with a new key. Start reading at Witness.Add; http.go has the statuses.
package witness

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"sync"
	"sync/atomic"
	"time"

	tlog "github.com/transparency-dev/formats/log"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Config says what a Witness works with. All fields but Untrusted and Approve are required.
type Config struct {
	Data     string       // directory; only one Witness at a time may use it
	Trust    *proof.Trust // lists the logs to cosign; SetTrust replaces it
	Cosigner *Cosigner
	Now      func() time.Time
	Log      *slog.Logger

	// Untrusted is called when a checkpoint has an unknown origin or key. It must not block.
	Untrusted func()

	// Approve is asked before a signed checkpoint is cosigned, and can refuse it. An error of kind
	// Unverifiable blames the log. With kind Unavailable, the log may ask again.
	Approve func(ctx context.Context, signed string) error
}

// Witness is a running witness. It is safe for concurrent use.
type Witness struct {
	config Config
	duty   atomic.Pointer[duty]
}

// duty says which logs are cosigned.
type duty struct {
	trust *proof.Trust
	logs  map[string]*witnessed // by wire.OriginHash; a log stays when it is no longer trusted
}

// witnessed is one log.
type witnessed struct {
	dir Dir

	// mu is held from the comparison with last until the next checkpoint is on disk. Otherwise two branches
	// could both be found to extend last.
	mu   sync.Mutex
	last atomic.Pointer[proof.Checkpoint] // has no Note before the first cosignature

	unproved time.Time // when the file "unproved" was last written; guarded by mu
}

const checkpointFile = "checkpoint"

// Open reads what was cosigned before. The error's kind is Invalid if the trust file has the key under
// another name, or if a stored checkpoint is damaged.
func Open(c Config) (*Witness, error) {
	w := &Witness{config: c}
	w.duty.Store(&duty{logs: map[string]*witnessed{}})
	if err := w.SetTrust(c.Trust); err != nil {
		return nil, err
	}
	return w, nil
}

// SetTrust says which logs are cosigned from now on. Only one goroutine at a time may call it. After an
// error, which is one of Open, nothing has changed.
func (w *Witness) SetTrust(trust *proof.Trust) error {
	if err := w.config.Cosigner.checkOnlyName(trust); err != nil {
		return err
	}
	logs := maps.Clone(w.duty.Load().logs)
	for _, log := range trust.Logs() {
		if logs[wire.OriginHash(log.Origin)] != nil {
			continue
		}
		dir, err := MakeDir(w.config.Data, log.Origin)
		if err != nil {
			return err
		}
		last, err := w.read(dir.File(checkpointFile), log.Origin)
		if err != nil {
			return err
		}
		l := &witnessed{dir: dir}
		l.last.Store(last)
		logs[wire.OriginHash(log.Origin)] = l
	}
	w.duty.Store(&duty{trust, logs})
	return nil
}

// Key returns the public key as trust files write it.
func (w *Witness) Key() string { return w.config.Cosigner.Key() }

// log returns a log that is or was trusted.
func (w *Witness) log(origin string) *witnessed { return w.duty.Load().logs[wire.OriginHash(origin)] }

// read returns a stored checkpoint. The witness's own signature shows that it is whole, even if the log has
// another key by now.
func (w *Witness) read(path, origin string) (*proof.Checkpoint, error) {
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
		return nil, registry.Errorf(registry.Invalid, "the file %s is not a checkpoint of %s cosigned with this witness's key "+
			"and name: if you changed either, use the previous key and name; if the file is damaged, "+
			"begin again with a new key and an empty directory", path, origin)
	}
	return &proof.Checkpoint{Origin: origin, Size: int64(c.Size), Root: merkle.Hash(c.Hash), Note: string(text)}, nil
}

// Add cosigns a checkpoint that extends the last one of its log, and returns the line of the cosignature. The
// checkpoint is on disk before that.
//
// The error is a wire.WitnessSize, one of proof.Trust.Open or of Config.Approve, of kind Invalid for an old
// size above the new one, or of kind Unverifiable if growth is not proved.
func (w *Witness) Add(ctx context.Context, a wire.AddCheckpoint) (string, error) {
	c, err := w.duty.Load().trust.Open(a.Checkpoint)
	if err != nil {
		if w.config.Untrusted != nil && !errors.Is(err, registry.Invalid) {
			w.config.Untrusted()
		}
		return "", err
	}
	l := w.log(c.Origin)
	last := l.last.Load()
	if err := checkGrowth(*last, c, a); err != nil {
		w.suspect(l, *last, c, a, err)
		return "", err
	}
	if w.config.Approve != nil {
		if err := w.config.Approve(ctx, c.Note); err != nil {
			return "", err
		}
	}
	line, err := w.config.Cosigner.Cosign(c.Note, w.config.Now())
	if err != nil {
		return "", err
	}
	c.Note += line
	if err := l.replace(last, &c); err != nil {
		return "", err
	}
	return line, nil
}

// checkGrowth makes the checks of C2SP tlog-witness, in its order.
func checkGrowth(last, c proof.Checkpoint, a wire.AddCheckpoint) error {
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
	case a.Old == 0 && len(a.Growth) == 0, c.BeginsWith(proof.Prefix{Size: a.Old, Root: last.Root, Growth: a.Growth}):
		return nil
	}
	return registry.Errorf(registry.Unverifiable, "the proof does not show that the log grew from size %d to %d", a.Old, c.Size)
}

// replace stores next, unless another checkpoint has taken the place of last meanwhile.
func (l *witnessed) replace(last, next *proof.Checkpoint) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch now := l.last.Load(); {
	case now.Size != last.Size:
		return wire.WitnessSize(now.Size)
	case now.Size == next.Size && now.Note != "": // anybody can replay a checkpoint, so that must not cause a write
		return nil
	}
	if err := files.Replace(l.dir.File(checkpointFile), []byte(next.Note), 0o600); err != nil {
		return err
	}
	l.last.Store(next)
	return nil
}

// suspect keeps what a refused request shows against its log. Anybody can send an old checkpoint or a wrong
// proof, so most refusals show nothing.
func (w *Witness) suspect(l *witnessed, last, c proof.Checkpoint, a wire.AddCheckpoint, refusal error) {
	if _, kept := l.dir.Evidence(audit.Fork); kept || last.Size == 0 {
		return
	}
	claimed := proof.Prefix{Size: last.Size, Root: merkle.GrownFrom(a.Growth, c.Size, last.Size), Growth: a.Growth}
	if lie, ok := errors.AsType[*audit.Lie](audit.ComparePrefix(last, c, claimed)); ok {
		path, err := l.dir.Keep(lie.Evidence)
		w.config.Log.Error("a log has signed conflicting checkpoints", "lie", lie, "evidence", path, "error", err)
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

	path := l.dir.File("unproved")
	evidence := audit.Evidence{Claim: audit.Fork, Checkpoints: []string{last.Note, c.Note}}
	err := files.Replace(path, evidence.Line(), 0o600)
	w.config.Log.Warn("a checkpoint came with an invalid proof", "origin", c.Origin, "size", c.Size, "kept", path, "error", err)
}
