// Package logsigner signs the checkpoints of a registry's transparency log. A checkpoint is the log's origin (its name), size and
// root hash. Two signed checkpoints that contradict each other are permanent proof of a fork. To prevent that, a Signer records
// each checkpoint in a guard file before it signs, and signs only checkpoints that extend the recorded one.
//
// Two other safeguards apply before the guard file. Only entries that Raft has committed reach the log, and the leader compares
// its root hash with a majority of the nodes (node/cluster).
//
// If a node's whole disk is rolled back, the guard file is rolled back with it. A new leader therefore first asks the witnesses
// what they have seen. Witnesses are independent servers, which the leader also asks to cosign each checkpoint. [WitnessClient]
// sends these requests, and [ObjectionStore] stores the witnesses' reports of a conflicting log.
package logsigner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Signer signs checkpoints for one node. Only one goroutine at a time may call SignCheckpoint or SignAndRecordConfigIndex.
type Signer struct {
	Host string     // the operator's part of the origin: see CheckOriginHost
	Key  jws.Signer // an Ed25519 key, either read from a file or kept in a hardware module
	// GuardPath is the path of the guard file, which records the last signed checkpoint. The file's directory must exist.
	GuardPath string
}

// StoredLog is the node's stored copy of the transparency log.
type StoredLog interface {
	// CheckRoot returns nil if the log had this root at the given size, and proof.ErrOtherRoot if it had a different root. After
	// any other error, the root is unknown.
	CheckRoot(size int64, root merkle.Hash) error
	// ProveConsistency returns the consistency proof from the log at the given size to the checkpoint c.
	ProveConsistency(size int64, c proof.Checkpoint) ([]merkle.Hash, error)
}

var hostPattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$`)

// CheckOriginHost returns an error of kind Invalid if host is not valid as the host part of a log's origin.
func CheckOriginHost(host string) error {
	if !hostPattern.MatchString(host) {
		return registry.Errorf(registry.Invalid,
			"log-host %.80q: expected the operator's host name in lower case, such as registry.example", host)
	}
	return nil
}

// SignCheckpoint returns the origin, size and root of c as a signed note. Each restore from a backup begins a new log, which has
// a higher timeline number. SignCheckpoint refuses c if
//
//   - the given log does not contain c;
//   - c has a lower timeline number than the last signed checkpoint;
//   - c is in the same timeline as the last signed checkpoint, but does not extend it.
func (s *Signer) SignCheckpoint(c proof.Checkpoint, log StoredLog) (string, error) {
	return s.SignAndRecordConfigIndex(c, log, 0)
}

// SignAndRecordConfigIndex is like SignCheckpoint, and also records raftConfigIndex in the guard file, for LastSignedCheckpoint.
// raftConfigIndex is the Raft index of the cluster's current configuration, or 0 if that index is unknown.
func (s *Signer) SignAndRecordConfigIndex(c proof.Checkpoint, log StoredLog, raftConfigIndex uint64) (string, error) {
	signer, err := s.signer(c.Origin)
	if err != nil {
		return "", err
	}

	if err := log.CheckRoot(c.Size, c.Root); err != nil {
		return "", err
	}
	err = s.checkGuard(c, log)
	if errors.As(err, new(newerGuard)) {
		return "", err
	}
	if err != nil {
		return "", s.guardError(err)
	}

	guard := fmt.Appendf(nil, guardFormat, c.Epoch, c.Size, c.Root)
	if raftConfigIndex > 0 {
		guard = fmt.Appendf(guard, membersFormat, guardVersion, raftConfigIndex)
	}
	if err := vfsutil.ReplaceFile(s.GuardPath, guard, 0o600); err != nil {
		return "", fmt.Errorf("cannot record the checkpoint before signing: %w", err)
	}

	signed, err := note.Sign(&note.Note{Text: c.Text()}, signer)
	return string(signed), err
}

// guardError adds advice for the operator to an error from checkGuard.
func (s *Signer) guardError(err error) error {
	err = fmt.Errorf("the checkpoint was not signed, "+
		"because the check against this node's record of earlier signatures, %s, failed: %w", s.GuardPath, err)
	if cause.IsLocalOSError(err) {
		return fmt.Errorf("%w. The node tries again by itself", err)
	}
	return fmt.Errorf("%w. Empty this node with dcann cluster reset, so that it copies the state from the others. "+
		"If it is the only node, recover with dcann backup and dcann restore, which begin a new log", err)
}

// SignEmptyCheckpoint returns the checkpoint of size 0 as a signed note. Every log extends that checkpoint, so it can never be
// evidence of a fork.
func (s *Signer) SignEmptyCheckpoint(origin string) (string, error) {
	signer, err := s.signer(origin)
	if err != nil {
		return "", err
	}
	empty := proof.Checkpoint{Origin: origin, Root: merkle.Log{}.Root()}
	signed, err := note.Sign(&note.Note{Text: empty.Text()}, signer)
	return string(signed), err
}

// LastSignedCheckpointSize returns the size of the last checkpoint that this node has signed in the given timeline, or 0.
func (s *Signer) LastSignedCheckpointSize(timelineNumber uint64) int64 {
	if last := s.LastSignedCheckpoint(); last != nil && last.TimelineNumber == timelineNumber {
		return last.Size
	}
	return 0
}

// SignedCheckpointInfo describes the last checkpoint that a node has signed. It is zero if there is none.
type SignedCheckpointInfo struct {
	TimelineNumber uint64 `cbor:"1,keyasint"`
	Size           int64  `cbor:"2,keyasint"`
	ConfigIndex    uint64 `cbor:"3,keyasint"` // index of the Raft configuration at signing; 0 if unknown
}

// LastSignedCheckpoint returns the last checkpoint that this node has signed, and may be called from any goroutine. If the guard
// file cannot be read, LastSignedCheckpoint returns nil. The next attempt to sign reports the error.
func (s *Signer) LastSignedCheckpoint() *SignedCheckpointInfo {
	c, configIndex, err := s.readGuard()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return &SignedCheckpointInfo{c.Epoch, c.Size, configIndex}
}

func (s *Signer) signer(origin string) (note.Signer, error) {
	key, err := proof.VerifierKey(origin, s.Key.Public())
	if err != nil {
		return nil, err
	}
	verifier, err := note.NewVerifier(key)
	return noteSigner{verifier, s.Key}, err
}

// noteSigner implements note.Signer. The verifier supplies the key's name and hash.
type noteSigner struct {
	note.Verifier
	jws.Signer
}

// The lines of the guard file.
const (
	guardFormat   = "epoch %d size %d root %s\n"
	membersFormat = "version %d members %d\n" // an optional second line
	guardVersion  = 1                         // the format version in the second line
)

// newerGuard is the error for a guard file that a newer release wrote. Such a file is not corrupt.
type newerGuard struct{ error }

// readGuard parses the guard file. configIndex is 0 if the second line is missing.
func (s *Signer) readGuard() (last proof.Checkpoint, configIndex uint64, err error) {
	text, err := os.ReadFile(s.GuardPath)
	var root string
	if err == nil {
		_, err = fmt.Sscanf(string(text), guardFormat, &last.Epoch, &last.Size, &root)
	}
	if err == nil {
		last.Root, err = tlog.ParseHash(root)
	}

	_, second, _ := strings.Cut(string(text), "\n")
	var version int
	_, _ = fmt.Sscanf(second, membersFormat, &version, &configIndex) // version and configIndex stay 0 if the line is missing
	if err := formatversion.Check(s.GuardPath, version, guardVersion); err != nil {
		return last, 0, newerGuard{err}
	}
	return last, configIndex, err
}

// checkGuard returns an error if signing c could contradict the checkpoint in the guard file.
func (s *Signer) checkGuard(c proof.Checkpoint, log StoredLog) error {
	last, _, err := s.readGuard()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("the file cannot be read: %w", err)
	case c.Epoch > last.Epoch:
		return nil
	case c.Epoch < last.Epoch:
		return fmt.Errorf("this node has already signed a checkpoint for a newer log, of timeline %d", last.Epoch)
	case c.Size < last.Size:
		return fmt.Errorf("this node has signed a checkpoint of %d entries, and the log is shorter now", last.Size)
	}

	err = log.CheckRoot(last.Size, last.Root)
	if errors.Is(err, proof.ErrOtherRoot) {
		return fmt.Errorf("the log's entries differ from those that this node signed earlier: %w", err)
	}
	if err != nil {
		return fmt.Errorf("the log cannot be read: %w", err)
	}
	return nil
}
