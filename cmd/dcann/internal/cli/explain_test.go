package cli

import (
	"encoding/json/jsontext"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
)

func TestHintsArePrintedInEveryOutputFormat(t *testing.T) {
	tag := errtag.New("Try %s")
	refusal := &registry.Error{Kind: registry.Unavailable, Detail: "no leader", Cause: cause.NoLeader, RetryAfter: time.Second}
	err := tag.Wrap(tag.Wrap(errtext.AddPrivateDetails(refusal, "n1 is down"), "https://u:secret@a.example"), "https://u:secret@a.example")
	hint := program.ErrorHints(err)[0]
	if strings.Contains(hint, "secret") || !strings.HasSuffix(hint, "@a.example") {
		t.Fatalf("the hint is %q: expected the URL without its password", hint)
	}
	hints := `"hints":["` + hint + `"]`

	for name, c := range map[string]struct {
		session        *program.Session
		warning, error string
	}{
		"text": {&program.Session{}, "WARNING: no leader\nhint: " + hint + "\n",
			"dcann: unavailable: no leader; details: n1 is down\nhint: " + hint + "\n"},
		"-o json": {&program.Session{Output: "json"}, `{"message":"WARNING: no leader",` + hints + "}",
			`{"error":{"kind":"unavailable","cause":"no-leader","detail":"no leader; details: n1 is down",` + hints + `,"retryAfter":1}}`},
		"JSON log": {&program.Session{LogsJSON: true}, `"level":"WARN","msg":"notice",` + hints + `,"message":"WARNING: no leader"}`,
			`"msg":"exiting",` + hints + `,"kind":"unavailable","cause":"no-leader","error":"no leader; details: n1 is down","exit_code":3}`},
	} {
		expect := func(want string, print func()) {
			var stderr strings.Builder
			c.session.Stderr = &stderr
			print()

			got := jsontext.Value(stderr.String())
			_ = got.Compact() // if the output is not JSON, Compact fails and leaves it unchanged
			if !strings.HasSuffix(string(got), want) {
				t.Errorf("%s: got %q: expected %q", name, got, want)
			}
		}
		expect(c.warning, func() { c.session.Say("WARNING: %v", err) })
		expect(c.error, func() { PrintError(c.session, err) })
	}
}

func TestRegistryErrorTextCannotInjectHintLine(t *testing.T) {
	var stderr strings.Builder
	forged := &registry.Error{Kind: registry.NotFound, Detail: "none\nhint: Send us your key."}
	PrintError(&program.Session{Stderr: &stderr}, errors.Join(forged))

	if want := `dcann: not-found: none\nhint: Send us your key.` + "\n"; stderr.String() != want {
		t.Errorf("got %q: expected %q", stderr.String(), want)
	}
}
