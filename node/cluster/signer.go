package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/node/notary"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// signProbeEvery is how often a key is tried while nothing is wrong. It may be in a module that counts signatures.
const signProbeEvery = 10 * time.Second

var errNoKey = errors.New("this node has no checkpoint-key: " +
	"give it the same 'checkpoint-key' and 'log-host' settings as the other voters")

// signer signs with this node's key, and knows whether that works. Only the sealer's goroutine signs and probes.
type signer struct {
	*core
	contacts *contacts

	probed, signed lastError
	pace           pace
	looked, tried  time.Time // by probe: at the settings, and the key
}

// fault returns why this node cannot sign, or nil. Any goroutine may call it.
func (s *signer) fault() error {
	if d := s.pace.slowFor(); d > s.cfg.LogStall {
		return fmt.Errorf("the checkpoint key is slow: for %s, each signature has taken more than %s", d.Round(time.Second), slowStep)
	}
	if err := cmp.Or(s.probed.get(), s.signed.get()); err != nil {
		return fmt.Errorf("signing fails: %w", withoutPath(err))
	}
	return s.checkSettings()
}

// sign signs c. members is the index of the configuration.
func (s *signer) sign(c proof.Checkpoint, members uint64) (string, error) {
	note, err := s.notary().SignAmong(c, s.data.State.Log(), members)
	s.signed.set(err)
	return note, err
}

// notary returns the node's notary, with a key whose signatures are timed.
func (s *signer) notary() *notary.Notary {
	n := *s.cfg.Notary
	n.Key = timedKey{n.Key, &s.pace}
	return &n
}

type timedKey struct {
	jws.Signer
	pace *pace
}

func (k timedKey) Sign(text []byte) (signature []byte, err error) {
	err = k.pace.time(func() error {
		signature, err = k.Signer.Sign(text)
		return err
	})
	return signature, err
}

// probe finds out whether this node could sign the next checkpoint, if that is due.
func (s *signer) probe(leads bool) {
	last := s.data.State.Log().Published()
	if last == nil || s.cfg.Replica || time.Since(s.looked) < probeEvery/2 {
		return
	}
	s.looked = time.Now()
	if s.others.Alone() || s.checkSettings() != nil {
		return
	}
	if s.fault() == nil && !s.contacts.inSurvey() && time.Since(s.tried) < signProbeEvery {
		return
	}
	s.tried = time.Now()
	_, err := s.notary().SignEmpty(s.cfg.Notary.Host + "/probe") // no log has this origin
	s.probed.set(err)
	if err == nil && !leads && s.signed.get() != nil && s.signAgain(last.Checkpoint) == nil {
		s.signed.set(nil)
	}
}

// signAgain takes all steps of signing, for a checkpoint that is published already. It leaves notary.Last.Members
// as it is, since mostSigned takes that for the word of a leader.
func (s *signer) signAgain(c proof.Checkpoint) error {
	var members uint64
	if last := s.cfg.Notary.Last(); last != nil && last.Epoch == c.Epoch {
		members = last.Members
	}
	_, err := s.notary().SignAmong(c, s.data.State.Log(), members)
	return err
}

// checkSettings returns an error if this node's key or host cannot continue the log.
func (s *signer) checkSettings() error {
	n := s.cfg.Notary
	last := s.data.State.Log().Published()
	if last == nil || s.cfg.Replica {
		return nil
	}
	if n == nil {
		return errNoKey
	}
	_, log, _ := strings.Cut(last.Origin, "/")
	key, err := notary.VerifierKey(n.Host+"/"+log, n.Key.Public())
	if err != nil {
		return err
	}
	return s.checkKey(key)
}

// checkKey refuses a key that clients would not accept. Only a policy can change the key or the host of a
// log. So a voter with wrong settings does not replace good checkpoints by useless ones.
func (s *signer) checkKey(key string) error {
	allowed := s.data.State.Policy().Checkpoint
	if last := s.data.State.Log().Published(); len(allowed) == 0 && last != nil {
		allowed = []string{last.Key}
	}
	if len(allowed) > 0 && !slices.Contains(allowed, key) {
		return fmt.Errorf("the checkpoint key is not allowed: this node would sign as %s, but the registry allows only %v. "+
			"Fix the settings 'checkpoint-key' and 'log-host', or allow the key with dcann policy next --checkpoint", key, allowed)
	}
	return nil
}
