package transport

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/node/begin"
)

// The operator is told once that there are two sides. The message does not say which one to wipe, because the
// node cannot know that.
func TestWhoWasRecoveredDoesNotJudge(t *testing.T) {
	t.Parallel()
	var said []string
	w := &FormerMembers{
		Name:     "n1",
		Recovery: &begin.RecoveryRecord{Position: 7},
		OnChange: func(what string) { said = append(said, what) },
	}
	w.warnOnce("n2")
	w.warnOnce("n2")
	if len(said) != 1 {
		t.Fatalf("said %q: expected one line", said)
	}
	for _, part := range []string{"n1", "n2", "one must go", "--until-now --after 7 lists", "if both have", "empty their data directories, start them, and join them"} {
		if !strings.Contains(said[0], part) {
			t.Errorf("%q: expected it to say %q", said[0], part)
		}
	}
}
