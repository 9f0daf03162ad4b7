package verifycmd

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/wire"
)

func TestEventsCannotControlTheTerminal(t *testing.T) {
	const evil = "x\x1b]0;evil\x07\u009b2J\u202e\r\nforged: line"
	var out bytes.Buffer
	s := &cli.Session{Stdout: &out, Output: "text", Now: time.Now}
	if err := event(s, wire.Event{Type: evil}); err != nil || strings.ContainsAny(strings.TrimSuffix(out.String(), "\n"), "\x1b\n") {
		t.Errorf("watch: %v, %q", err, out.String())
	}
}
