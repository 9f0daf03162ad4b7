package clitest

import (
	"regexp"
	"testing"
)

// A leak is a running system, one of whose secrets somebody has copied.
type leak struct {
	useOld  func() error // uses the copy, or something that it has signed
	remedy  func()       // as the manual says
	refusal string       // a regular expression for the error of useOld after the remedy
	useNew  func() error // shows that the owner can go on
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
