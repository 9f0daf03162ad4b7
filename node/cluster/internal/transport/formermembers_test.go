package transport

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/startup"
)

// Node n1 was recovered at log position 7 without its former member n2. When n2 contacts n1 again, n1 logs one split-brain
// warning. The warning asks the operator to choose which side to wipe, because the node cannot decide that.
func TestFormerMemberWarningIsLoggedOnce(t *testing.T) {
	t.Parallel()
	var messages []string
	former := &FormerMemberFilter{
		Name:     "n1",
		Recovery: &startup.RecoveryRecord{Position: 7},
		Event:    func(_ event.Kind, what string, _ ...any) { messages = append(messages, what) },
	}

	former.warnOnce("n2")
	former.warnOnce("n2")
	if len(messages) != 1 {
		t.Fatalf("logged %q, want one line", messages)
	}

	for _, part := range []string{
		"n1",
		"n2",
		"back up both sides",
		"--until-now --after 7 against each side",
		"Keep the recovered side, unless it has no writes of its own and its new log never reached clients",
		"key recoveries first",
		"empty them (dcann cluster reset --config FILE), start them, and join them",
	} {
		if !strings.Contains(messages[0], part) {
			t.Errorf("got %q, want it to say %q", messages[0], part)
		}
	}
}
