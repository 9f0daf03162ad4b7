package coalitioncmd

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/apps/coalition"
	"github.com/dcann/dcann/registry"
)

func TestStatusSaysHowManyAndWhen(t *testing.T) {
	at := time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)
	for want, s := range map[string]coalition.Status{
		"[members not known yet]":                             {},
		"[last poll 2027-01-02T03:04:05Z] [members 0 in all]": {Polled: at},
		"[members 5 in all] [members 2 at a: ok]": {Polled: at,
			Gates: map[registry.ID]coalition.Gate{"a": {Members: 2}, "b": {Members: 3}}},
	} {
		if got := fmt.Sprint(statusRows(s)); !strings.Contains(got, want) {
			t.Errorf("got %s: expected %s", got, want)
		}
	}
	if a := (&cli.Session{Stderr: io.Discard}); !warnIfFew(a, 199) || warnIfFew(a, 200) {
		t.Error("expected a warning just below 200 members")
	}
}

func TestMistypedQuestions(t *testing.T) {
	for text, want := range map[string]string{`{"v":1,"edge":[0]}`: "did you mean edges?", `{"v":2,"edge":[0]}`: "newer"} {
		if _, err := parseQuestions([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, expected %q", text, err, want)
		}
	}
}
