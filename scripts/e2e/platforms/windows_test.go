//go:build e2e && linux

package platforms

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestWindowsClientWorksUnderWine runs a holder's and a company's commands with dcann.exe under Wine. The servers run on Linux.
func TestWindowsClientWorksUnderWine(t *testing.T) {
	program := crossCompile(t, "dcann.exe", "GOOS=windows")
	linux := newTerminal(t, t.TempDir(), proc.DcannBinaryPath(t))
	linux.startDemo()

	windows := *linux
	windows.program = []string{wine, program}
	windows.env = slices.Concat(linux.env, startWine(t))

	windows.expect(2, "demo", "WSL")
	windows.vars["me"] = windows.run("wallet init --sheet sheet.txt")
	windows.run("vault add purchases --class PurchasesAndSpendingHabit --provider $vault")

	storeWithWildcard(&windows)
	downloadEqualNames(&windows)
	downloadInvalidNames(&windows)
	grantAndRevoke(&windows)
	copyWallet(&windows)

	linux.run("bench fill -n 60 --accept 60 --ids ids.txt --accreditation-key $operator")
	ids := strings.Fields(linux.read("ids.txt"))
	linux.run("prove " + ids[len(ids)-1])
	resolveListsAtOnce(&windows, ids)
}

func storeWithWildcard(term *terminal) {
	term.write("scans/march.pdf", "March\r\n")
	term.write("scans/APRIL.PDF", "April")
	term.expect(0, `vault put purchases/scans/ scans\*.pdf`, "scans/march.pdf", "scans/APRIL.PDF")
	term.expect(2, "vault put purchases/scans/ *.doc", "*.doc")

	term.write("back/march.pdf", "an older version")
	term.expect(1, "vault get purchases/scans/ --out back", "wrote 1 file", "add --replace")
	term.expect(0, "vault get purchases/scans/ --out back --replace", "wrote 1 file; 1 unchanged")
	if got := term.read("back/march.pdf"); got != "March\r\n" {
		term.t.Errorf("march.pdf came back as %q", got)
	}
}

// The function upload puts files into a directory of the vault. Each file contains its own name.
func upload(term *terminal, folder string, names ...string) {
	for _, name := range names {
		term.write("upload", name)
		term.run("vault put purchases/" + folder + "/" + name + " upload")
	}
}

func downloadEqualNames(term *terminal) {
	upload(term, "equal", "bill", "BILL", "bill.")
	for range 2 { // the second run finds the file that the first one wrote
		term.expect(1, "vault get purchases/equal/ --out equal", "collides", "2 files are left out")
	}

	files, err := os.ReadDir(filepath.Join(term.dir, "equal"))
	if len(files) != 1 {
		term.t.Fatalf("got the files %v (%v), want one", files, err)
	}
	written := files[0].Name()
	other := map[string]string{"bill": "BILL", "BILL": "bill"}[written]
	term.expect(1, "vault get purchases/equal/"+other+" --out equal", "collides")
	if got := term.read("equal/" + written); got != written {
		term.t.Errorf("%s has the content of %s", written, got)
	}
}

func downloadInvalidNames(term *terminal) {
	upload(term, "odd", "10:30", "why?", "NUL", "fine")
	term.expect(1, "vault get purchases/odd/ --out odd", "10:30 is left out", "why? is left out", "NUL is left out", "wrote 1 file")
	term.expect(1, "vault get purchases/odd/10:30 --out odd", "cannot write 10:30")
}

func grantAndRevoke(term *terminal) {
	const asShop = " --wallet shop --key $shop_key"
	term.vars["link"] = term.run("request --purpose ServicePersonalisation --class PurchasesAndSpendingHabit --life P90D " +
		"--redirect-uri $site/back $shop" + asShop)
	term.vars["answer"] = term.run("grant approve --yes $link")
	term.write("her.grant", term.run("fetch grant $link $answer"+asShop)+"\r\n")
	term.expect(0, "fetch get her.grant scans/march.pdf"+asShop, "March")

	term.expect(0, "receipts", "Corner Shop")
	term.run("grant revoke $shop")
	term.expect(1, "fetch get her.grant scans/march.pdf"+asShop, "revoked")
}

func copyWallet(term *terminal) {
	term.run("vault export copy.zip")
	term.write("passphrase.txt", "seven words that only she can guess\r\n")
	term.run("wallet export --passphrase-file passphrase.txt wallet.age")

	term.write("second/desktop.ini", "")
	term.run("--wallet second wallet import --passphrase-file passphrase.txt wallet.age")
	term.write("second/grants/._grant.json", "\x00\x05\x16\x07")
	term.run("--wallet second grant list")

	term.run("--wallet third wallet recover --undo none --yes sheet.txt")
	term.expect(0, "--wallet third vault get purchases/scans/march.pdf", "March")
}

// resolveListsAtOnce runs several "dcann resolve" commands that share one cache. Some commands then read the cache's files while
// other commands replace those files.
func resolveListsAtOnce(term *terminal, ids []string) {
	for round := range 4 {
		running := map[string]*proc.Process{}
		for i := range 3 {
			out := fmt.Sprintf("resolved-%d-%d.csv", round, i)
			running[out] = proc.Start(term.t, term.command(fmt.Sprintf("--wallet cache-%d resolve ids.txt --out %s", round, out)))
		}

		for out, command := range running {
			if command.WaitForExitCode() != 0 {
				term.t.Fatal(command.Describe())
			}
			rows := term.read(out)
			for _, id := range ids {
				if !strings.Contains(rows, id) {
					term.t.Errorf("%s lacks %s", out, id)
				}
			}
		}
	}
}

// TestWindowsCheckoutIsUnaffectedByAutoCRLF checks that a checkout is identical with and without core.autocrlf, which Git for
// Windows enables by default.
func TestWindowsCheckoutIsUnaffectedByAutoCRLF(t *testing.T) {
	dir := t.TempDir()
	for _, setting := range []string{"true", "false"} {
		e2e.Run(t, "", nil, "git", "-c", "core.autocrlf="+setting, "checkout-index", "--all", "--prefix", dir+"/"+setting+"/")
	}
	e2e.Run(t, dir, nil, "diff", "--recursive", "--brief", "true", "false")
}
