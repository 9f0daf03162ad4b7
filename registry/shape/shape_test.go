package shape_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
)

// shapeVectors is the format of testdata/vectors.json. The JavaScript client and ajv run the same vectors, and package grant runs
// the cases for grant.Permission.
type shapeVectors struct {
	Records []struct {
		Shape, Month, Reason string
		Record               json.RawMessage
	}
	Files []struct {
		About, Shape, Month, Text string
		Records, Bad              int
	}
	Permission grant.Permission
	Names      []struct {
		Name  string
		Shown bool
		Parts shape.Name
	}
}

func readShapeVectors(t testing.TB) (v shapeVectors) {
	text, err := os.ReadFile("testdata/vectors.json")
	if err := errors.Join(err, json.Unmarshal(text, &v)); err != nil || len(v.Records) == 0 {
		t.Fatal("no vectors:", err)
	}
	return v
}

// countLines reads NDJSON records of the named shape. It returns the number of valid lines, and the invalid ones.
func countLines(name, month string, r io.Reader) (records int, bad []shape.Line, _ error) {
	s, _ := shape.Find(name)
	for line, err := range s.Lines(r, month) {
		switch {
		case err != nil:
			return records, bad, err
		case line.Bad != nil:
			bad = append(bad, line)
		default:
			records++
		}
	}
	return records, bad, nil
}

// A shape is the schema of one kind of record, such as a purchase. The cases are in testdata/vectors.json.
func TestSampleRecordsAreValidatedAgainstTheirShapes(t *testing.T) {
	v := readShapeVectors(t)

	// Each single record yields either its month or the reason why it is invalid.
	for _, r := range v.Records {
		s, _ := shape.Find(r.Shape)
		month, err := s.Month(r.Record)
		if month != r.Month || (err == nil) != (r.Reason == "") || err != nil && err.Error() != r.Reason {
			t.Errorf("%s: got %q, %v, want %q, %q", r.Record, month, err, r.Month, r.Reason)
		}
	}

	// A file has the listed numbers of valid and invalid lines.
	for _, f := range v.Files {
		if records, bad, err := countLines(f.Shape, f.Month, strings.NewReader(f.Text)); records != f.Records || len(bad) != f.Bad {
			t.Errorf("%s: got %d records, bad lines %v, %v, want %d records and %d bad lines",
				f.About, records, bad, err, f.Records, f.Bad)
		}
	}

	// Each file name parses into the expected parts, and is shown or hidden by v.Permission as expected.
	for _, n := range v.Names {
		parts, ok := shape.ParseName(n.Name)
		if parts != n.Parts || ok && parts.String() != n.Name || v.Permission.Shows(n.Name) != n.Shown {
			t.Errorf("%q: got parts %#v and shown %t, want %#v and %t", n.Name, parts, v.Permission.Shows(n.Name), n.Parts, n.Shown)
		}
	}
}

// Each shape has a known data class and a valid example. Its first member is "id", and docs/apps/records.md lists the others.
func TestEachShapeIsValidAndDocumented(t *testing.T) {
	manual, err := os.ReadFile("../../docs/apps/records.md")
	if err != nil {
		t.Fatal(err)
	}

	for _, s := range shape.All() {
		switch _, known := dpv.PersonalData(s.Class); {
		case !known:
			t.Errorf("shape %s: the class %s is not in the vocabulary", s.Name, s.Class)
		case s.Check(s.Example()) != nil:
			t.Errorf("shape %s: Check(Example()) = %v, want nil", s.Name, s.Check(s.Example()))
		case s.Members()[0].Name != "id":
			t.Errorf("shape %s: Members()[0].Name = %v, want id", s.Name, s.Members()[0].Name)
		}

		_, row, _ := strings.Cut(string(manual), "\n| `"+s.Name+"` |")
		row, _, _ = strings.Cut(row, "\n")
		for _, m := range s.Members()[1:] {
			name := m.Name[strings.Index(m.Name, ".")+1:] // drop the "parent." prefix of a nested member
			if !strings.Contains(row, "`"+name+"`") {
				t.Errorf("the manual's row of %s lacks %s", s.Name, m.Name)
			}
		}
	}

	if (shape.Shape{Name: "later"}).Check([]byte("{}")) == nil {
		t.Error("Check of an unknown shape = nil, want an error")
	}
}

// Lines reports an overlong or undecodable line and continues, but stops at a read error.
func TestLinesContinuesAfterBadLineButStopsAtReadError(t *testing.T) {
	// The function padded returns a valid record of n bytes, followed by a line ending.
	padded := func(n int) string {
		const begin = `{"id":"a","endTime":"2026-03-14","name":"x","pad":"`
		return begin + strings.Repeat("p", n-len(begin)-2) + "\"}\r\n"
	}

	// Lines 1 and 5 are valid: the byte order mark does not count towards the limit. Lines 2 and 3 are too long, and 4 is
	// Latin-1.
	text := "\ufeff" + padded(shape.MaxLine) + padded(shape.MaxLine+1) + padded(3<<20) + "{\"name\":\"\xe9\"}\n" + padded(99)
	records, bad, err := countLines("viewing", "", strings.NewReader(text))
	if records != 2 || len(bad) != 3 || err != nil {
		t.Fatalf("got %d records, bad lines %v, %v, want 2 records and 3 bad lines", records, bad, err)
	}

	for i, want := range []string{"longer than", "longer than", "not UTF-8"} {
		if bad[i].Number != i+2 || !strings.Contains(bad[i].Bad.Error(), want) {
			t.Errorf("line %d: got %v, want %q", bad[i].Number, bad[i].Bad, want)
		}
	}

	// A line that is cut off by a read error is not reported as a bad line.
	cut := io.MultiReader(strings.NewReader(padded(99)+`{"id"`), iotest.ErrReader(io.ErrUnexpectedEOF))
	if records, bad, err := countLines("viewing", "", cut); records != 1 || bad != nil || err != io.ErrUnexpectedEOF {
		t.Errorf("failing reader: got %d records, bad lines %v, %v, want 1 record, no bad line and ErrUnexpectedEOF",
			records, bad, err)
	}
}

// FuzzLines checks that Lines and Check agree on whether each record is valid.
func FuzzLines(f *testing.F) {
	for _, file := range readShapeVectors(f).Files {
		f.Add([]byte(file.Text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		for _, s := range shape.All() {
			for line, err := range s.Lines(bytes.NewReader(text), "") {
				if err != nil || (line.Bad == nil) != (s.Check(line.Record) == nil) {
					t.Fatalf("%s, line %d: Lines reports %v (read error %v), but Check reports %v",
						s.Name, line.Number, line.Bad, err, s.Check(line.Record))
				}
			}
		}
	})
}
