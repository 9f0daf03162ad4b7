package clitest

import (
	"regexp"
	"testing"
)

// A leak describes a running system with one stolen secret, and how its owner recovers.
type leak struct {
	useOld  func() error // uses the stolen secret, or something signed with it
	remedy  func()       // replaces the secret as the manual describes
	refusal string       // a regular expression that matches the error from useOld after the remedy
	useNew  func() error // uses the replacement secret
}

func (l leak) check(t *testing.T) {
	if err := l.useOld(); err != nil {
		t.Fatalf("before the remedy, the secret is refused already: %v", err)
	}

	l.remedy()
	if err := l.useOld(); err == nil || !regexp.MustCompile(l.refusal).MatchString(err.Error()) {
		t.Errorf("after the remedy, the old secret gives %v: expected the refusal %q", err, l.refusal)
	}
	if err := l.useNew(); err != nil {
		t.Errorf("after the remedy, the new secret is refused: %v", err)
	}
}
