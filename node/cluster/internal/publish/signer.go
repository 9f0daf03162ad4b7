package publish

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// keyProbeInterval is how often a healthy key is probed. It is long because a hardware security module may meter or bill
// signatures.
const keyProbeInterval = 10 * time.Second

var errNoKey = errors.New("this node has no checkpoint-key: " +
	"give it the same 'checkpoint-key' and 'log-host' settings as the other voters")

// Signer signs checkpoints with this node's key. LogSigner holds the key, and records on disk what it signed last.
//
// Signer is also the health check for signing. Followers probe their key with test signatures, so that a node which cannot sign
// is not made leader.
//
// Only the Sealer's goroutine signs and probes. Fault and IsSlow are safe for concurrent use.
type Signer struct {
	LogSigner    *logsigner.Signer // nil if this node has no checkpoint key
	Replica      bool
	StallTimeout time.Duration // signing has a fault if it is slow for this long
	State        *state.Store

	// EndedTimeline is the number of the timeline that was ended by a restore or a recovery, or 0. The state holds the old
	// timeline's log until a leader begins the next timeline.
	EndedTimeline uint64

	// RecentlyPolled reports whether the leader is looking for a successor, and so needs a fresh probe result.
	RecentlyPolled func() bool

	probeErr lifecycle.LastError // result of the last probe
	signErr  lifecycle.LastError // result of the last real signature
	latency  health.SlowStreakTracker

	settingsCheckedAt time.Time
	keyProbedAt       time.Time
}

// Fault returns why this node cannot sign, or nil.
func (s *Signer) Fault() error {
	if slowFor := s.latency.SlowStreakDuration(); slowFor > s.StallTimeout {
		return fmt.Errorf("the checkpoint key is slow: for %s, each signature has taken more than %s",
			slowFor.Round(time.Second), health.SlowOperationThreshold)
	}
	if err := cmp.Or(s.probeErr.Get(), s.signErr.Get()); err != nil {
		return fmt.Errorf("signing fails: %w", health.StripErrorPath(err))
	}
	return s.checkSettings()
}

// IsSlow reports whether signing is currently slow, even if that is not a fault yet.
func (s *Signer) IsSlow() bool { return s.latency.SlowStreakDuration() > 0 }

// sign returns a checkpoint's signed note. configIndex is the index of the current Raft configuration. LogSigner records that
// index with the signature.
func (s *Signer) sign(checkpoint proof.Checkpoint, configIndex uint64) (string, error) {
	note, err := s.timedLogSigner().SignAndRecordConfigIndex(checkpoint, s.State.Log(), configIndex)
	s.signErr.Set(err)
	return note, err
}

// timedLogSigner returns a copy of the log signer whose signatures are measured in s.latency.
func (s *Signer) timedLogSigner() *logsigner.Signer {
	timed := *s.LogSigner
	timed.Key = timedSigner{Signer: s.LogSigner.Key, latency: &s.latency}
	return &timed
}

type timedSigner struct {
	jws.Signer
	latency *health.SlowStreakTracker
}

func (k timedSigner) Sign(message []byte) (signature []byte, err error) {
	err = k.latency.TimeOperation(func() error {
		signature, err = k.Signer.Sign(message)
		return err
	})
	return signature, err
}

// The method probe makes a test signature, if one is due, and stores the result for Fault.
func (s *Signer) probe(isLeader bool) {
	published := s.State.Log().CurrentPublication()
	if published == nil || s.Replica || time.Since(s.settingsCheckedAt) < health.ProbeInterval/2 {
		return
	}
	s.settingsCheckedAt = time.Now()
	if s.checkSettings() != nil {
		return
	}

	// Probe without waiting for keyProbeInterval in two cases. During a fault, frequent probes show sooner that the fault is
	// over. After a poll by the leader, this node may be picked as the successor.
	urgent := s.Fault() != nil || s.RecentlyPolled()
	if !urgent && time.Since(s.keyProbedAt) < keyProbeInterval {
		return
	}
	s.keyProbedAt = time.Now()
	_, err := s.timedLogSigner().SignEmptyCheckpoint(s.LogSigner.Host + "/probe") // no real log has this origin
	s.probeErr.Set(err)

	// Only a successful real signature clears signErr, and normally only a leader signs. A former leader would therefore keep its
	// last error forever. To clear the error, the former leader signs the published checkpoint again.
	if err == nil && !isLeader && s.signErr.Get() != nil {
		if err := s.signAgain(published.Checkpoint); err == nil {
			s.signErr.Set(nil)
		}
	}
}

// signAgain repeats all steps of signing for a checkpoint that is already published.
//
// This node does not lead, so signAgain passes LogSigner the configuration index of the previous signature. With the current
// index, a later leader would wrongly conclude that some leader has signed under the current configuration (largestsigned.go).
func (s *Signer) signAgain(checkpoint proof.Checkpoint) error {
	var configIndex uint64
	if last := s.LogSigner.LastSignedCheckpoint(); last != nil && last.TimelineNumber == checkpoint.Epoch {
		configIndex = last.ConfigIndex
	}
	_, err := s.timedLogSigner().SignAndRecordConfigIndex(checkpoint, s.State.Log(), configIndex)
	return err
}

// checkSettings returns an error if this node's key or host name would be rejected for the next checkpoint of the published log.
func (s *Signer) checkSettings() error {
	published := s.State.Log().CurrentPublication()
	if published == nil || s.Replica {
		return nil
	}
	if s.LogSigner == nil {
		return errNoKey
	}
	if published.Epoch == s.EndedTimeline { // an ended log is never signed again, so it needs no key in the policy
		return nil
	}

	_, logName, _ := strings.Cut(published.Origin, "/")
	key, err := proof.VerifierKey(s.LogSigner.Host+"/"+logName, s.LogSigner.Key.Public())
	if err != nil {
		return err
	}
	return s.checkKey(key)
}

// checkFirstKey returns an error if the log has no checkpoint yet, and the policy does not allow this node's key.
//
// The Fault method does not report this error. After a restore, all voters have the error until the policy changes, so
// transferring leadership would not help.
func (s *Signer) checkFirstKey() error {
	log := s.State.Log()
	if s.LogSigner == nil || s.Replica || log.CurrentPublication() != nil {
		return nil
	}
	first, due := log.UnpublishedCheckpoint(s.LogSigner.Host)
	if !due {
		return nil
	}

	key, err := proof.VerifierKey(first.Origin, s.LogSigner.Key.Public())
	if err != nil {
		return err
	}
	return s.checkKey(key)
}

// checkKey rejects a key that clients would not accept, so that a misconfigured voter does not replace good checkpoints with
// useless ones. The registry's policy lists the allowed keys. If it lists none, only the log's current key is allowed.
func (s *Signer) checkKey(key string) error {
	allowed := s.State.Policy().Checkpoint
	if published := s.State.Log().CurrentPublication(); len(allowed) == 0 && published != nil {
		allowed = []string{published.Key}
	}

	if len(allowed) == 0 || slices.Contains(allowed, key) {
		return nil
	}

	advice := "Fix the settings 'checkpoint-key' and 'log-host', or allow the key with dcann policy next --checkpoint"
	forSameLog := func(other string) bool { return timelineOf(other) == timelineOf(key) }
	if !slices.ContainsFunc(allowed, forSameLog) {
		advice = "The policy's keys are for the log before a restore or a recovery: allow this key with dcann policy next --checkpoint. " +
			"In a federation, submit that policy once the root zone lists the key"
	}
	return publicError(fmt.Sprintf("the checkpoint key is not allowed: this node would sign as %s, but the registry allows only %v. %s",
		key, allowed, advice))
}

// timelineOf returns the timeline number in a verifier key's origin. The key has the form ORIGIN+HASH+KEY.
func timelineOf(key string) uint64 {
	origin, _, _ := strings.Cut(key, "+")
	_, timeline := proof.SplitOrigin(origin)
	return timeline
}
