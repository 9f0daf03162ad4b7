//go:build e2e

package recipes

import (
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// language holds the commands that exercise one company library, in a project where it is installed.
type language struct{ name, shop, daily, changes, sandboxTest, download, read, status string }

var languages = []language{
	{
		name:        "JavaScript",
		shop:        "node shop.mjs",
		daily:       `node "$project/daily.mjs"`,
		changes:     `node "$project/changes.mjs"`,
		sandboxTest: "node --test sandbox_test.mjs",
		download:    "node download.mjs",
		read:        "node read.mjs",
		status:      "node status.mjs",
	},
	{
		name:        "Python",
		shop:        "venv/bin/python shop.py",
		daily:       `"$project/venv/bin/python" "$project/daily.py"`,
		changes:     `"$project/venv/bin/python" "$project/changes.py"`,
		sandboxTest: "venv/bin/python -m unittest sandbox_test",
		download:    "venv/bin/python download.py",
		read:        "venv/bin/python read.py",
		status:      "venv/bin/python status.py",
	},
}

// These entries run the Node.js library under the HTTP mocking tools that a company's tests may use.
var intercepted = []language{
	{name: "msw", download: "node --import ./with-msw.mjs download.mjs", read: "node --import ./with-msw.mjs read.mjs"},
	{name: "nock", download: "node --import ./with-nock.mjs download.mjs", read: "node --import ./with-nock.mjs read.mjs"},
	{name: "nock14", download: "node --import ./with-nock14.mjs download.mjs", read: "node --import ./with-nock14.mjs read.mjs"},
}

// installWheel builds our Python wheel, and installs it in a virtual environment that also sees Debian's Python packages.
func (s *fixture) installWheel(t *testing.T) {
	t.Helper()
	proc.Output(t, exec.Command(build(t, "scripts/release/wheel"), s.libraries, "v1.2.4-0.20270102030405-abcdef012345", s.dir))
	s.shell(t, `/usr/bin/python3 -m venv --without-pip --system-site-packages venv
		venv/bin/python -m pip install --no-index ./dcann-*.whl
		test -e venv/lib/python*/site-packages/dcann/py.typed`)
}

// testLibraries registers a company as the manual does. For each language, it then tests the example shop, and runs that
// language's sandbox test. The languages run in sequence, because they share the company's domain.
func (s *fixture) testLibraries(t *testing.T) {
	s.installWheel(t)
	company := s.shell(t, "{\n"+firstBlock(t, companyPage, "## Register\n")+`} >&2; echo "$COMPANY"`)

	for _, l := range languages {
		t.Run(l.name, func(t *testing.T) {
			s.testShop(t, l, company)
			s.shell(t, l.sandboxTest)
		})
	}
}

// The method download runs testdata/download.* on a grant with one file, and returns the program's peak memory in MiB.
func (s *fixture) download(t *testing.T, l language, h *holder, meanwhile, wantFile string) int {
	t.Helper()
	printed := s.shell(t, `DCANN_WALLET=$1 `+l.download+` "$2" "$3"`, h.wallet, h.grant.Text(), meanwhile)
	rest, ok := strings.CutPrefix(printed, wantFile+"\nrevoked\n")
	kibibytes, err := strconv.Atoi(rest)
	if !ok || err != nil {
		t.Fatalf("%s printed %q, want %q, revoked, and a number", l.download, printed, wantFile)
	}
	return kibibytes >> 10
}

func TestLibrariesCanStreamFiles(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newFixture(t)
	s.installWheel(t)

	t.Run("over TLS", s.testLibraryTLS)

	t.Run("under msw and nock", s.testInterception)

	t.Run("with a wrong clock", func(t *testing.T) {
		h := s.newHolder(t)
		s.shell(t, `printf hello | dcann --wallet "$1" vault put purchases/a.txt -`, h.wallet)
		for _, l := range languages {
			for shift, want := range map[string]string{"-600": "hello", "80000": "hello", "90000": "unauthorised"} {
				if got := s.shell(t, `CLOCK_SHIFT=$1 `+l.read+` "$2"`, shift, h.grant.Text()); got != want {
					t.Errorf("%s, with a clock that is %s s ahead: got %q, want %q", l.name, shift, got, want)
				}
			}
		}
	})

	t.Run("across a vault move", func(t *testing.T) {
		const name = "a b/50%20 é#?.txt"
		for _, l := range languages {
			h := s.newHolder(t)
			s.shell(t, `printf hello | dcann --wallet "$1" vault put "purchases/$2" -`, h.wallet, name)
			s.download(t, l, h, `dcann strand move purchases --to "$vault2" --yes`, name+" 5")
		}
	})

	t.Run("in little memory", func(t *testing.T) {
		h := s.newHolder(t)
		s.shell(t, `truncate -s 1G large; dcann --wallet "$1" vault put purchases large`, h.wallet)
		for _, l := range languages {
			h.approve(t)
			peak := s.download(t, l, h, "true", "large 1073741824")
			t.Logf("%s read 1 GiB in %d MiB of memory", l.name, peak)
			if peak >= 256 { // even a bare http.get needs 160 MiB, because Node.js frees buffers late
				t.Error("want less than 256 MiB")
			}
		}
	})
}

// testInterception tests the Node.js library under each HTTP mocking tool. It downloads a file that is large enough to need
// backpressure, and reruns the library's connection tests.
func (s *fixture) testInterception(t *testing.T) {
	h := s.newHolder(t)
	s.shell(t, `truncate -s 20M medium; dcann --wallet "$1" vault put purchases medium`, h.wallet)

	for _, l := range intercepted {
		h.approve(t)
		s.download(t, l, h, "true", "medium 20971520")

		tool := filepath.Join(s.dir, "with-"+l.name+".mjs")
		tests := map[string]string{"company-connections.mjs": "address", "company-proxy.mjs": "proxy"}
		// Version 14 of nock keeps the handle of the first connection attempt, so a request fails if it needs a second address.
		if l.name == "nock14" {
			tests["company-connections.mjs"] = "slow address"
		}
		for file, names := range tests {
			cmd := exec.Command("node", "--import", tool, "--test-reporter=tap", "--test-name-pattern="+names, file)
			cmd.Dir = "registry/client/js/test"
			if printed := proc.Output(t, cmd); strings.Contains(printed, "# pass 0\n") {
				t.Errorf("under %s, no test of %s has run:\n%s", l.name, file, printed)
			}
		}
	}
}

func TestPythonLibraryPassesItsUnitTests(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("/usr/bin/python3", "-B", "-m", "unittest")
	cmd.Dir = "registry/client/python"
	proc.Output(t, cmd)
}
