package proof

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// bundlesDir holds the test cases as files, for other implementations. The README beside it explains them.
const bundlesDir = "../testdata/bundles"

// bundleCase is the format of a file in bundlesDir.
type bundleCase struct {
	About    string           `json:"about"`
	Error    registry.Kind    `json:"error"`
	Step     int              `json:"step"`
	Says     string           `json:"says"`
	Trust    string           `json:"trust"`
	Admitted []jws.Multikey   `json:"admitted"`
	ID       registry.ID      `json:"id"`
	Time     registry.Millis  `json:"time"`
	Earlier  jsontext.Value   `json:"earlier"`
	Pages    []jsontext.Value `json:"pages"`
	Bundle   jsontext.Value   `json:"bundle"`
}

// caseText returns a test case's file content, with one JSON member per line. For a valid case, c.step is 0.
func caseText(t *testing.T, about string, c forgery) []byte {
	q := newVerifyArgs(t)
	c.tamper(q)

	text := fmt.Appendf(nil, "{\"about\":%q,\n", about)
	add := func(name string, value any) {
		encoded, err := json.Marshal(value)
		check(t, err)
		text = fmt.Appendf(text, " %q:%s,\n", name, encoded)
	}

	if c.step > 0 {
		add("error", registry.Unverifiable)
		add("step", c.step)
		add("says", c.wantText)
	}
	add("trust", q.trust)
	if q.admitted != nil {
		add("admitted", q.admitted)
	}
	add("time", registry.MillisOf(q.now))
	if q.b.Record != nil {
		add("id", cmp.Or(q.id, q.b.Record.ID))
	}
	if q.earlier != nil {
		add("earlier", q.earlier)
	}
	if q.pages != nil {
		add("pages", q.pages)
	}
	return fmt.Appendf(text, " \"bundle\":%s}\n", cmp.Or(q.text, string(q.b.JSON())))
}

// loadCase parses a test vector using only its text, as another implementation would. It returns a function that verifies the
// vector's bundle.
func loadCase(t *testing.T, text []byte) (verify func() error) {
	t.Helper()
	var c bundleCase
	check(t, json.Unmarshal(text, &c, json.RejectUnknownMembers(true)))
	file := trustOf(t, c.Trust)
	trust := file
	if c.Admitted != nil {
		trust = file.InZone(&Zone{Accreditation: c.Admitted, Ever: file.everOf})
	}

	var known Known
	if c.Earlier != nil {
		earlier, err := ParseBundle(c.Earlier)
		check(t, err)
		proved, err := Verify(earlier, trust, nil, earlier.Seal.Time.Time())
		check(t, err)
		known = proved.Subject
	}

	return func() error {
		b, err := c.parse()
		if err != nil {
			return err
		}
		if _, err := Verify(b, trust, known, c.Time.Time()); err != nil {
			return err
		}
		if c.ID != "" && b.Record.ID != c.ID { // Verify leaves the check of the identifier to its caller
			return wrong("the bundle is not about the requested identifier")
		}
		return nil
	}
}

func (c bundleCase) parse() (*Bundle, error) {
	if c.Pages == nil {
		return ParseBundle(c.Bundle)
	}
	return ParsePages(append(slices.Concat(c.Pages...), c.Bundle...))
}

// expectFile checks that the named file in bundlesDir contains want. With -update, it writes the file first.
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

func caseFile(prefix, about string) string {
	return prefix + strings.NewReplacer(" ", "_", "'", "", ",", "").Replace(about) + ".json"
}

func TestVerifyRefusesForgedBundles(t *testing.T) {
	t.Parallel()
	for _, group := range forgeries {
		for about, c := range group {
			t.Run(about, func(t *testing.T) {
				t.Parallel()
				text := caseText(t, about, c)
				verify := loadCase(t, text)
				wantUnverifiable(t, verify(), c.wantText)
				if len(text) < MaxBundle { // the oversized bundle is not saved as a file
					expectFile(t, caseFile("invalid_", about), text)
				}
			})
		}
	}
}

func TestVerifyAcceptsValidBundles(t *testing.T) {
	t.Parallel()
	for about, prepare := range validCases {
		t.Run(about, func(t *testing.T) {
			t.Parallel()
			text := caseText(t, about, forgery{tamper: prepare})
			verify := loadCase(t, text)
			check(t, verify())
			expectFile(t, caseFile("valid_", about), text)
		})
	}
}

func TestNoBundleVectorFileIsOrphaned(t *testing.T) {
	t.Parallel()
	made := map[string]bool{}
	for about := range validCases {
		made[caseFile("valid_", about)] = true
	}
	for _, group := range forgeries {
		for about := range group {
			made[caseFile("invalid_", about)] = true
		}
	}

	stored, err := os.ReadDir(bundlesDir)
	check(t, err)
	for _, file := range stored {
		if !made[file.Name()] {
			t.Errorf("no case makes %s: delete it", file.Name())
		}
	}
}

func TestEachDocumentedCheckHasForgedExample(t *testing.T) {
	t.Parallel()
	format, err := os.ReadFile("../FORMAT.md")
	check(t, err)
	_, section, _ := strings.Cut(string(format), "\n## What a reader checks")
	section, _, _ = strings.Cut(section, "\n## ")

	var specified, violated []int
	for _, match := range regexp.MustCompile(`(?m)^(\d+)\. `).FindAllStringSubmatch(section, -1) {
		step, err := strconv.Atoi(match[1])
		check(t, err)
		specified = append(specified, step)
	}
	for _, group := range forgeries {
		for _, c := range group {
			violated = append(violated, c.step)
		}
	}

	slices.Sort(violated)
	violated = slices.Compact(violated)
	if !slices.Equal(specified, violated) {
		t.Errorf("FORMAT.md has the steps %v, and the forgeries violate %v", specified, violated)
	}
}
