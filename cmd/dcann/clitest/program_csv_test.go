package clitest

import (
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

// These test inputs contain spreadsheet formulas. formulaName has no tab or line break, because the registry forbids both in a
// name.
const (
	formulaName     = "=2+2;=2+2; @2+2;"
	formulaText     = formulaName + "\t+2+2\n-2+2"
	formulaPurchase = `{"id":"1","orderDate":"2026-03-14","seller":"Shop","name":"` + formulaName + `\t+2+2\n-2+2",` +
		`"orderQuantity":1,"price":"4.50","priceCurrency":"EUR"}`
)

// No CSV output may have a cell that a spreadsheet would run as a formula. The test feeds formulas to each command and page
// that writes CSV.
func TestCSVOutputEscapesFormulas(t *testing.T) {
	t.Parallel()
	written := make(chan csvOutputs, 3)
	t.Run("write", func(t *testing.T) {
		t.Run("market", func(t *testing.T) { inVirtualTime(t, func(t *testing.T) { written <- deploymentCSV(t) }) })
		t.Run("gate", func(t *testing.T) { inVirtualTime(t, func(t *testing.T) { written <- gateCSV(t) }) })
		t.Run("connector", func(t *testing.T) { written <- connectorCSV(t) })
	})
	close(written)

	var tried []string
	for outputs := range written {
		for writer, text := range outputs {
			requireNoFormula(t, writer, text)
			tried = append(tried, writer)
		}
	}

	// Fail if a command or page that writes CSV was not tested above.
	for _, writer := range slices.Concat(csvCommands(), csvPages(t)) {
		if !slices.Contains(tried, writer) {
			t.Errorf("%s writes CSV: add its output to this test", writer)
		}
	}
}

// csvOutputs maps a command, or a source file that serves CSV, to its CSV output.
type csvOutputs map[string]string

// requireNoFormula fails if a spreadsheet would evaluate any cell of the CSV text. It allows for each separator that a
// spreadsheet may use.
func requireNoFormula(t *testing.T, writer, text string) {
	t.Helper()
	if !strings.Contains(text, "2+2") {
		t.Errorf("%s: got %q, want the text with formulas in it", writer, text)
	}
	for _, cell := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",;\t\r\n", r) }) {
		if strings.IndexAny(strings.TrimLeft(cell, `" `), "=+-@") == 0 {
			t.Errorf("%s: %q is a formula in %q", writer, cell, text)
		}
	}
}

// csvCommands returns the commands that can print CSV.
func csvCommands() (names []string) {
	for _, c := range documentedCommands() {
		if c.Annotations[cli.CSVOutputAnnotation] != "" || strings.Contains(c.Long, " is CSV") {
			names = append(names, c.CommandPath())
		}
	}
	return names
}

// csvPages returns the source files that serve CSV. It skips a browser wallet file if the file calls csvLine, because
// apps/webwallet/test/csv.mjs already tests csvLine.
func csvPages(t *testing.T) (names []string) {
	writes := map[string]*regexp.Regexp{
		".go": regexp.MustCompile(`"text/csv;|Content-Type", "text/csv`),
		".js": regexp.MustCompile(`\.csv\b|['/]csv'`),
	}
	escapes := regexp.MustCompile(`\bcsv(Line|Of)\(`)

	source := os.DirFS("../../..")
	visit := func(name string, _ fs.DirEntry, err error) error {
		if path.Base(name) == "node_modules" { // installed by other test suites
			return fs.SkipDir
		}
		pattern := writes[path.Ext(name)]
		if err != nil || pattern == nil || strings.HasSuffix(name, "_test.go") || strings.Contains(name, "/texts/") ||
			strings.Contains(name, "/importer/") { // the importer only reads CSV
			return err
		}
		text, err := fs.ReadFile(source, name)
		if strings.Contains(string(text), "csv") && pattern.Match(text) && !escapes.Match(text) {
			names = append(names, name)
		}
		return err
	}

	for _, dir := range []string{"cmd", "federation", "apps", "internal/backups",
		"node", "resolver"} {
		if err := fs.WalkDir(source, dir, visit); err != nil {
			t.Fatal(err)
		}
	}
	return names
}

// deploymentCSV runs the CSV commands of holders, companies and operators on data that contains formulas.
func deploymentCSV(t *testing.T) csvOutputs {
	d := newDeployment(t)
	v := d.addVault("Vault")
	alice, id := d.addHolder(v)
	alice.upload("purchases/purchase/2026-03.own.ndjson", formulaPurchase)

	outputs := csvOutputs{}
	write := func(p *person, command string, args ...string) {
		_, stdout, stderr := p.run(t.Context(), slices.Concat(strings.Fields(command), args, []string{"-o", "csv"})...)
		t.Logf("dcann %s: %s", command, stderr)
		outputs["dcann "+command] = stdout
	}

	link := d.orgAdmin.mustRun(d.requestArgs("--shape", "purchase")...)
	grantText := d.orgAdmin.mustRun(d.fetchArgs("grant", link, alice.mustRun("grant", "approve", "--yes", link))...)
	write(d.orgAdmin, "fetch records", d.shopArgs(d.orgAdmin.writeFile("alice.grant", grantText), "purchase")...)

	list := d.orgAdmin.writeFile("list.csv", "passport;name\n"+id+`;"`+formulaText+",=2+2\"\n")
	write(d.orgAdmin, "resolve", list)
	strands := []string{"--key", d.orgAdmin.file("Vault sign"), "--provider", v.id, "--id", "other", list}
	write(d.orgAdmin, "strand accept", append(strands, "--any-path")...)
	write(d.orgAdmin, "strand withdraw", append(strands, "--yes")...)

	// "org recheck" queries the domain of each active organisation. Suspend the old shop, so that only the new shop's local
	// domain is queried.
	domain := localDomain(t, http.NotFound)
	company := []string{"--role", "recipient", "--domain", domain, "--use", "Marketing:" + purchases}
	d.orgAdmin.mustRun("org", "status", "--yes", "--accreditation-key", d.accreditation, "--status", "suspended", string(d.shop.ID))
	d.shop = d.addOrganisation("Shop;@2+2;", company...)
	alice.mustRun("grant", "approve", "--yes", d.requestLink(func(a *grant.Ask, _ *grant.Signer) {
		a.RedirectURI = "http://" + domain + "/"
	}))
	write(alice, "owed")
	write(d.orgAdmin, "org recheck")

	d.orgAdmin.mustRun(append([]string{"org", "create", "--rotation", d.orgAdmin.file("Vault"), "--name", "Firm;=2+2;"}, company...)...)
	write(d.orgAdmin, "org queue")
	desk, _ := startClerkPage(t, d.address, d.orgAdmin.file("desk"), freeAddress(t))
	outputs["node/accreditation/clerkpage/list.go"] = browse(t, desk+"queue.csv", nil, http.StatusOK, "")
	return outputs
}

func gateCSV(t *testing.T) csvOutputs {
	f := newGateFixture(t, "") // with the default data directory
	f.start("--invitations")
	code, _, _ := strings.Cut(f.expectGate(program.ExitOK, "", "invite", "--label", formulaName), "\n")
	f.onboardAlice(code)

	return csvOutputs{
		"dcann gate invitation list": f.expectGate(program.ExitOK, "", "invitation", "list", "-o", "csv"),
		"dcann gate customer list":   f.expectGate(program.ExitOK, "", "customer", "list", "-o", "csv"),
		"dcann gate customer show":   f.expectGate(program.ExitOK, "", "customer", "show", "-o", "csv", string(f.alice)),
	}
}

func connectorCSV(t *testing.T) csvOutputs {
	f := newExportFixture(t, formulaPurchase)
	out := filepath.Join(t.TempDir(), "all.csv")
	f.expectExport(out, program.ExitOK, "records added: 1")
	records := f.api.URL + "/v1/customers/" + string(f.alice) + "/records/purchase?format=csv"

	return csvOutputs{
		"dcann connector export":        string(rogue.Must(os.ReadFile(out))),
		"apps/connector/api/records.go": browse(t, records, nil, http.StatusOK, "", "Authorization", "Bearer "+exportSecret),
	}
}
