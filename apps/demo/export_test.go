//go:build e2e

package demo

import (
	"bytes"
	"encoding/json/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/shop"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/shape"
)

// The demo imports its sample orders with the JavaScript importer. Without Node.js, the demo must write the same purchases, and
// must not print the importer's command. The test hides Node.js by setting PATH to an empty directory.
func TestSampleOrdersAreImportedWithOrWithoutNodeJS(t *testing.T) {
	testkit.ToolPath(t, "node")
	for name, path := range map[string]string{"importer": os.Getenv("PATH"), "without Node.js": t.TempDir()} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("PATH", path)
			var out strings.Builder
			s := &orders{sh: &shell{out: &out, vars: map[string]string{"dir": t.TempDir()}}}

			if err := s.writeExport(); err != nil {
				t.Fatal(err)
			}
			if err := s.importExport(t.Context()); err != nil {
				t.Fatal(err)
			}

			if imported := strings.Contains(out.String(), "$ node "); imported != (name == "importer") {
				t.Fatalf("the demo says %q: expected the importer's command only if Node.js is there", &out)
			}

			got := purchasesIn(t, s.sh.path("records", shop.Shape))
			for _, want := range s.purchases {
				want.ID = ""
				if len(got) != len(s.purchases) || !slices.Contains(got, want) {
					t.Fatalf("expected %d purchases, with %v: got %v", len(s.purchases), want, got)
				}
			}
		})
	}
}

// purchasesIn returns the records in a folder, without their ids.
func purchasesIn(t *testing.T, dir string) (all []shop.Purchase) {
	purchase, _ := shape.Find(shop.Shape)
	files, _ := filepath.Glob(filepath.Join(dir, "*.amazon.ndjson"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		month, _, _ := strings.Cut(filepath.Base(file), ".")
		for line := range purchase.Lines(bytes.NewReader(text), month) {
			var p shop.Purchase
			if err := json.Unmarshal(line.Record, &p); err != nil {
				t.Fatalf("%s has an invalid record: %v, %v", file, line.Bad, err)
			}
			p.ID = ""
			all = append(all, p)
		}
	}
	return all
}
