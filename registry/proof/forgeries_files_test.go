package proof

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/dcann/dcann/registry"
)

// bundlesDir has the forgeries as files, for other implementations. The README beside it explains them.
const bundlesDir = "../testdata/bundles"

// bundleCase is one file of bundlesDir.
type bundleCase struct {
	About   string          `json:"about"`
	Error   registry.Kind   `json:"error"`
	Says    string          `json:"says"`
	Trust   string          `json:"trust"`
	Time    registry.Millis `json:"time"`
	Earlier jsontext.Value  `json:"earlier"`
	Bundle  jsontext.Value  `json:"bundle"`
}

// caseText returns the file for a case, with one member on each line. says is empty for a valid bundle.
func caseText(q *verifyArgs, about, says string) []byte {
	text := fmt.Appendf(nil, "{\"about\":%q,\n", about)
	if says != "" {
		text = fmt.Appendf(text, " \"error\":%q,\n \"says\":%q,\n", registry.Unverifiable, says)
	}
	text = fmt.Appendf(text, " \"trust\":%q,\n \"time\":%d,\n", q.trust, registry.MillisOf(q.now))
	if q.earlier != nil {
		text = fmt.Appendf(text, " \"earlier\":%s,\n", bytes.TrimSpace(q.earlier.JSON()))
	}
	return fmt.Appendf(text, " \"bundle\":%s}\n", bytes.TrimSpace(q.b.JSON()))
}

// runCase plays a file as another verifier would, from nothing but its text.
func runCase(t *testing.T, text []byte) {
	t.Helper()
	var c bundleCase
	check(t, json.Unmarshal(text, &c, json.RejectUnknownMembers(true)))
	trust := trustOf(t, c.Trust)

	var known Known
	if c.Earlier != nil {
		earlier, err := ParseBundle(c.Earlier)
		check(t, err)
		proved, err := Verify(earlier, trust, nil, c.Time.Time())
		check(t, err)
		known = proved.Subject
	}

	b, err := ParseBundle(c.Bundle)
	if err == nil {
		_, err = Verify(b, trust, known, c.Time.Time())
	}
	if c.Error == "" {
		check(t, err)
		return
	}
	wantUnverifiable(t, err, c.Says)
}

// expectFile compares a file of bundlesDir with the text that the test has made.
func expectFile(t *testing.T, name string, want []byte) {
	t.Helper()
	path := filepath.Join(bundlesDir, name)
	if *update {
		check(t, os.MkdirAll(bundlesDir, 0o755))
		check(t, os.WriteFile(path, want, 0o644))
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s differs from what the test makes (%v): run with -update and look at the difference", path, err)
	}
}

func newVerifyArgs(t *testing.T) *verifyArgs {
	s := newScene(t)
	return &verifyArgs{scene: s, b: s.bundle(s.alice, 0, s.strand), trust: trustText, now: s.clock()}
}

func forgeryFile(about string) string {
	return "invalid_" + strings.NewReplacer(" ", "_", "'", "", ",", "").Replace(about) + ".json"
}

func TestVerifyRefusesForgedBundles(t *testing.T) {
	t.Parallel()
	for about, c := range forgeries {
		t.Run(about, func(t *testing.T) {
			t.Parallel()
			q := newVerifyArgs(t)
			c.tamper(q)

			text := caseText(q, about, c.wantText)
			runCase(t, text)
			if len(text) < MaxBundle { // the one that is only too long needs no file
				expectFile(t, forgeryFile(about), text)
			}
		})
	}
}

// A verifier that refuses everything must fail the files. And each file must belong to a case.
func TestBundleFilesHaveValidCasesAndNoStrays(t *testing.T) {
	t.Parallel()
	q := newVerifyArgs(t)
	files := map[string][]byte{"valid_whole_history.json": caseText(q, "the bundle from which the forgeries are made", "")}

	q.earlier = q.b
	q.mustApply("safe", q.draft(registry.Update, q.alice, passport([]string{"safe"})))
	q.publish()
	q.b = q.bundle(q.alice, 4)
	q.now = q.clock()
	files["valid_continued_history.json"] = caseText(q, "the entries after those that were proved before", "")

	for name, text := range files {
		runCase(t, text)
		expectFile(t, name, text)
	}

	for about := range forgeries {
		files[forgeryFile(about)] = nil
	}
	stored, err := os.ReadDir(bundlesDir)
	check(t, err)
	for _, file := range stored {
		if _, made := files[file.Name()]; !made {
			t.Errorf("no case makes %s: delete it", file.Name())
		}
	}
}
