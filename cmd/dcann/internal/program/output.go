package program

import (
	"bufio"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry/wire"
)

// Say writes a message to stderr: a line of text or, with -o json, {"message":"…"}. With LogsJSON, it is a line of the log that
// has this member. Say is safe for concurrent use.
func (s *Session) Say(format string, args ...any) {
	s.saying.Lock()
	defer s.saying.Unlock()

	text := outbound.Redact(fmt.Sprintf(format, errtag.HintArgs(args)...))
	switch {
	case s.LogsJSON && strings.Contains(text, "WARNING: "):
		s.JSONLog().Warn("notice", "message", text)
	case s.LogsJSON:
		s.JSONLog().Info("notice", "message", text)
	case s.Output == "json":
		_ = WriteJSON(s.Stderr, map[string]string{"message": text})
	default:
		_ = PrintLine(s.Stderr, "%s", text)
	}
}

// JSONLog returns a logger for messages in a session with LogsJSON. As in text, log-level does not hide them.
func (s *Session) JSONLog() *slog.Logger { return slog.New(slog.NewJSONHandler(s.Stderr, nil)) }

// Did reports what a command has done: with -o json it writes v to stdout, otherwise a line of text to
// stderr.
func (s *Session) Did(v any, format string, args ...any) error {
	if s.Output == "json" {
		return WriteJSON(s.Stdout, v)
	}
	s.Say(format, args...)
	return nil
}

// Show writes a result to stdout: v as JSON with -o json, otherwise the output of text.
func (s *Session) Show(v any, text func(w io.Writer)) error {
	if s.Output == "json" {
		return WriteJSON(s.Stdout, v)
	}
	out := bufio.NewWriter(s.Stdout)
	text(out)
	return out.Flush() // returns the first write error of text, too
}

// ShowName is Show for a result whose text is one identifier, hash or key. Scripts read it alone on its line. At a
// terminal, label says what it is.
func (s *Session) ShowName(v any, label, name string) error {
	if s.Output != "json" && isTerminal(s.Stdout) && isTerminal(s.Stderr) {
		fmt.Fprintf(s.Stderr, "%s: ", label)
	}
	if err := s.Show(v, func(w io.Writer) { _ = PrintLine(w, "%s", name) }); err != nil {
		return fmt.Errorf("cannot print the %s %s: %w", label, name, err)
	}
	return nil
}

// About returns what a change is about: an identifier, if the event tells it, or else a hash.
func About(e wire.Event) string {
	switch {
	case e.ID != "":
		return string(e.ID)
	case e.Zone.Root.Version > 0:
		return fmt.Sprintf("root %d, targets %d", e.Zone.Root.Version, e.Zone.Targets.Version)
	case e.Root != "":
		return "root " + e.Root
	case e.Op != "":
		return string(e.Op) // the name of a policy
	}
	return "subject " + e.Subject.String()
}

// WriteJSON writes v as indented JSON. Bytes that are not UTF-8, as in file names, become U+FFFD.
func WriteJSON(w io.Writer, v any) error { return writeJSON(w, v, jsontext.WithIndent("  ")) }

// WriteJSONLine is WriteJSON on one line. It keeps the space after each colon, for scripts that search for "name": "value".
func WriteJSONLine(w io.Writer, v any) error { return writeJSON(w, v, jsontext.SpaceAfterColon(true)) }

func writeJSON(w io.Writer, v any, layout jsontext.Options) error {
	b, err := json.Marshal(v, json.Deterministic(true), layout, jsontext.AllowInvalidUTF8(true))
	if err != nil {
		return err
	}
	_, err = w.Write(append(b, '\n'))
	return err
}
