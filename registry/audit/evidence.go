package audit

import (
	"bufio"
	"bytes"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Claim is a kind of misbehaviour. The package comment describes each.
type Claim string

// The kinds of misbehaviour that evidence can prove.
const (
	Fork    Claim = "fork"
	Shrink  Claim = "shrink"
	Restart Claim = "restart"
	Clock   Claim = "clock"
	Rule    Claim = "rule"
)

// Evidence shows that a log has violated the rules. It consists of data that the log has signed, and proves nothing until Check
// accepts it.
type Evidence struct {
	Claim       Claim          `json:"claim"`
	Checkpoints []string       `json:"checkpoints,omitempty"` // signed checkpoints, the one with the smaller size first
	Seals       []proof.Sealed `json:"seals,omitempty"`
	Prefix      proof.Prefix   `json:"prefix,omitzero"` // a prefix of the last checkpoint's log
	Policies    []proof.Entry  `json:"policies,omitempty"`
}

// MisbehaviourError reports a log's misbehaviour, with the evidence for it. Its kind is Unverifiable.
type MisbehaviourError struct {
	Origin   string
	Detail   string
	Evidence Evidence
}

func (e *MisbehaviourError) Error() string { return e.Detail }

// Unwrap returns the kind, for errors.Is.
func (e *MisbehaviourError) Unwrap() error { return registry.Unverifiable }

// MaxEvidence is the maximum size of an evidence file's JSON line, in bytes.
const MaxEvidence = 2 * proof.MaxBundle

// Line returns the first line of the evidence file, including the newline.
func (e Evidence) Line() []byte {
	text, err := json.Marshal(e)
	if err != nil {
		panic(err) // fails only on invalid UTF-8, and signed notes are valid UTF-8
	}
	return append(text, '\n')
}

// Check verifies an evidence file offline, and returns the misbehaviour that it proves. If the file proves nothing against a log
// in the trust file, the error says why; its kind is Unverifiable.
func Check(evidenceFile io.Reader, trust *proof.Trust) (*MisbehaviourError, error) {
	limited := &io.LimitedReader{R: evidenceFile, N: MaxEvidence}
	in := bufio.NewReader(limited)
	line, _ := in.ReadBytes('\n') // a truncated line fails to parse below
	limited.N = math.MaxInt64
	var e Evidence
	err := jws.DecodeJSON(bytes.TrimSpace(line), &e)
	if err != nil {
		return nil, registry.Errorf(registry.Unverifiable,
			"expected evidence from an auditor, which begins with a line of JSON; this file begins with %.40q", line)
	}

	switch checkpoints, seals := len(e.Checkpoints), len(e.Seals); {
	case e.Claim == Fork && checkpoints == 2:
		err = e.fork(trust)
	case (e.Claim == Shrink || e.Claim == Restart) && seals == 2:
		err = CompareSeals(trust, e.Seals[0], e.Seals[1])
	case e.Claim == Clock && seals == 1:
		err = CompareClocks(trust, e.Seals[0])
	case e.Claim == Rule && checkpoints == 1:
		err = e.rule(trust, in)
	default:
		err = fmt.Errorf("the evidence file cannot be checked: its claim %.40q is unknown, "+
			"or cannot be proved with %d checkpoints and %d seals",
			e.Claim, checkpoints, seals)
	}

	if misbehaviour, ok := errors.AsType[*MisbehaviourError](err); ok {
		return misbehaviour, nil
	}
	if err == nil {
		err = errors.New("everything in the evidence is consistent with a correct log")
	}
	return nil, registry.Errorf(registry.Unverifiable, "the evidence proves nothing: %v", err)
}

func (e Evidence) fork(trust *proof.Trust) error {
	small, err := trust.Open(e.Checkpoints[0])
	if err != nil {
		return err
	}
	large, err := trust.Open(e.Checkpoints[1])
	if err != nil {
		return err
	}
	return ComparePrefix(small, large, e.Prefix)
}

func (e Evidence) rule(trust *proof.Trust, leaves io.Reader) error {
	c, err := trust.Open(e.Checkpoints[0])
	if err != nil {
		return err
	}
	if !c.BeginsWith(e.Prefix) {
		return errors.New("the log prefix given in the evidence does not match the signed log")
	}
	if !slices.ContainsFunc(trust.Logs(), func(l proof.Log) bool { return l.Origin == c.Origin && l.Country != "" }) {
		return fmt.Errorf("%s is not the log of a registry", c.Origin)
	}

	var log merkle.Log
	var broken error
	r := NewReplay(c.Origin)
	r.Learn(e.Policies)
	err = ReadLeaves(leaves, e.Prefix.Size, func(run []merkle.Leaf) error {
		log, _ = log.Append(run...)
		if broken == nil {
			broken = r.Add(run...)
		}
		return nil
	})
	if broken == nil && e.Prefix.Size == c.Size {
		broken = r.End()
	}

	switch {
	case err != nil:
		return err
	case log.Root() != e.Prefix.Root:
		return errors.New("the log entries in the evidence do not match the signed log")
	case broken == nil || errors.Is(broken, ErrUnknownType):
		return broken
	}
	return &MisbehaviourError{c.Origin, broken.Error(), e}
}
