package clitest

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// expectFolder makes the holder redeem an invitation code. It then checks that the strand points to the given folder, by reading
// old.txt, whose content is the folder's name.
func expectFolder(holder *person, code, strand, folder string) {
	holder.t.Helper()
	if shown := holder.mustRun("vault", "join", code); !strings.Contains(shown, " "+strand+"/old.txt") {
		holder.t.Errorf("dcann vault join shows\n%s\nexpected %s/old.txt", shown, strand)
	}
	holder.expectStdout(folder, "vault", "get", strand+"/old.txt")
}

func TestGateCanInviteFiveHundredAccounts(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := goLive(t)
		listAccounts(p.person, p.storage, 500)
		p.expectExit(program.ExitOK, "invited: 500; invited before: 0; refused: 0", p.words(inviteAccounts)...)
		first := textOf(p.file("codes.csv"))
		if mode := rogue.Must(os.Stat(p.file("codes.csv"))).Mode(); mode != 0o600 {
			t.Errorf("the codes have the mode %v: expected 0600", mode)
		}

		listAccounts(p.person, p.storage, 501)
		p.expectExit(program.ExitOK, "invited: 1; invited before: 500; refused: 0", p.words(inviteAccounts)...)
		codes := readCodes(t, p.file("codes.csv"), ',')
		if !strings.HasPrefix(textOf(p.file("codes.csv")), first) || len(codes) != 501 {
			t.Fatalf("after a rerun there are %d codes: expected the first 500 unchanged, and one more", len(codes))
		}

		anna, bob := p.newHolder(), p.newHolder()
		anna.expectExit(program.ExitUsage, "dcann vault join", "vault", "add", "files", "--class", "Health", "--provider", p.id,
			"--invitation", codes["0"])
		anna.expectExit(program.ExitUsage, "incomplete", "vault", "join", codes["0"][:60])
		expectFolder(anna, codes["0"], "files", "accounts/0")
		expectFolder(anna, " “"+strings.ToUpper(codes["0"])+"”. ", "files", "accounts/0")
		expectFolder(anna, codes["499"], "files-2", "accounts/499")
		if err := bob.tryLine("vault join %s", codes["0"]); !strings.Contains(fmt.Sprint(err), "used or expired") {
			t.Errorf("a second passport gets %v: expected a refusal", err)
		}
		expectFolder(bob, codes["500"], "files", "accounts/500")

		single := p.runLine("gate invite --config ./vault/gate.yaml --class Health --strand health --folder %s",
			p.storage.addFolder("bob@example.org"))
		expectFolder(bob, single, "health", "bob@example.org")

		log := p.gate.CapturedOutput()
		if strings.Contains(log, codes["0"][:26]) || strings.Contains(log, "accounts/") || strings.Contains(log, "bob@") {
			t.Errorf("the gate's log has a code or a folder:\n%s", log)
		}
	})
}

func TestInviteReportsEachBadRow(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := goLive(t)
		for _, folder := range []string{"a/1", "a/2", "a/3", "a/4", "b/1", "c/1/x"} {
			p.storage.addFolder(folder)
		}
		p.writeFile("accounts.csv", "\ufeffAccount;Note;Folder;Strand;Quota\r\n"+
			"=1+1;@SUM(A1);a/1;;5GiB\r\n"+
			"Jürgen;\"two\r\nlines\";a/2;;\r\n"+
			"Jürgen;;b/1;photos;\r\n"+
			"parent;;c/1;;\r\n"+
			"nested;;c/1/x;;\r\n"+
			";;a/3;;\r\n"+
			"quota;;a/3;;much\r\n"+
			"mistyped;;a/9;;\r\n"+
			"empty;;;;\r\n"+
			"shifted;x;y;a/3;;1GiB\r\n"+
			"twice;;a/5;;\r\ntwice;;a/5;;\r\n"+
			"J\xfcrgen;;a/3;;\r\n"+
			"last;;a/4;;\r\n")

		code, _, stderr := p.run(t.Context(), p.words(inviteAccounts)...)
		const want = `(?s)line 6: .*overlaps.*line 7: .*overlaps.*line 8: .*empty.*line 9: quota.*line 10: .*no folder a/9` +
			`.*line 11: .*line 12: .*more cells.*lines 13 to 14: .*repeats.*line 15: .*UTF-8.*invited: 3; invited before: 0; refused: 9`
		if code != program.ExitUsage || !regexp.MustCompile(want).MatchString(stderr) {
			t.Errorf("exit code %d, %s: expected %d and %s", code, stderr, program.ExitUsage, want)
		}

		if saved := textOf(p.file("codes.csv")); !strings.Contains(saved, "\n'=1+1;'@SUM(A1);a/1;") {
			t.Errorf("a spreadsheet would run a formula in\n%s", saved)
		}
		juergen := p.newHolder()
		both := readCodes(t, p.file("codes.csv"), ';')["Jürgen"]
		expectFolder(juergen, both, "files", "a/2")
		expectFolder(juergen, both, "photos", "b/1")

		for list, message := range map[string]string{
			"name,folder\nanna,a/3\n":           `--column "account": there is no such column`,
			"account,directory\nanna,a/3\n":     `no column is named "folder"`,
			"account,folder,Folder\nanna,a,b\n": "several columns",
			"account,folder\n":                  "a row for each account",
			"account,folder\nanna,a/3\n":        "name another file",
		} {
			p.writeFile("accounts.csv", list)
			p.expectExit(program.ExitUsage, message, p.words(inviteAccounts)...)
		}
	})
}

func TestInviteRejectsAccountsWithOverlappingFolders(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := goLive(t)
		p.storage.addFolder("a/1")
		p.storage.addFolder("a/1/x")
		p.storage.addFolder("a/10")

		const header, anna, neighbour = "account;note;folder;quota\n", "anna;;a/1;\n", "neighbour;;a/10;\n"
		for _, other := range []string{
			"bob;;a/1;\n", "bob;;/a/1/;\n", "bob;;a/1/x;\n", "bob;;a/1/missing;\n", "bob;;a\\1;\n", "bob;;a/1;much\n", ";;a/1;\n",
			"J\xfcrgen;;a/1;\n", "bob;Meier; Sons;a/1;\n", "bob;a/1\n", "bob;;b;much\nbob;;a/1;\n",
		} {
			// In the second list, 300 filler rows put the two accounts in different batches.
			for _, rows := range []string{other + anna, anna + strings.Repeat(";no account;;\n", 300) + other} {
				p.writeFile("accounts.csv", header+rows+neighbour)
				p.expectExit(program.ExitUsage, `the folder "a/1" repeats or overlaps`, p.words(inviteAccounts)...)
				if codes := readCodes(t, p.file("codes.csv"), ';'); len(codes) != 1 || codes["neighbour"] == "" {
					t.Fatalf("with the row %q, the codes are %v: expected only the neighbour's", other, codes)
				}
			}
		}

		p.writeFile("accounts.csv", header+anna+neighbour)
		p.expectExit(program.ExitOK, "the new codes are the last 1 rows", p.words(inviteAccounts)...)
		p.writeFile("accounts.csv", header+anna+"bob;;a/1;\n")
		p.expectExit(program.ExitUsage, "refused: 2", p.words(inviteAccounts)...)
		expectFolder(p.newHolder(), readCodes(t, p.file("codes.csv"), ';')["anna"], "files", "a/1")
	})
}

func TestInviteOutputPreservesEncodingOfInputCSV(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := goLive(t)
		p.writeFile("accounts.csv", "account;name;folder\r\n1;S\xf6hne;"+p.storage.addFolder("a/1")+"\r\n")
		p.runLine(inviteAccounts)
		saved := textOf(p.file("codes.csv"))
		if !strings.HasPrefix(saved, "account;") || !strings.Contains(saved, "\n1;S\xf6hne;a/1;") {
			t.Errorf("the output is %q: expected the list's bytes, and no byte order mark", saved)
		}

		p.writeFile("accounts.csv", "account;name;folder\r\n1;Söhne;a/1\r\n")
		p.expectExit(program.ExitUsage, "this encoding", p.words(inviteAccounts)...)
	})
}

func TestGateCreatedByInitCanBeRestoredOnNewMachine(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := goLive(t)
		listAccounts(p.person, p.storage, 2)
		p.runLine(inviteAccounts)
		p.runLine("gate backup --config ./vault/gate.yaml --to ./saved.backup")
		anna := p.newHolder()
		expectFolder(anna, readCodes(t, p.file("codes.csv"), ',')["0"], "files", "accounts/0")
		customers := p.runLine("gate customer list --config ./vault/gate.yaml -o csv")
		passport := regexp.MustCompile(`did:dcann:\w+:\w+`).FindString(customers)

		p.gate.SignalAndWait(os.Interrupt)
		if err := errors.Join(os.RemoveAll(p.file("vault/data")), os.RemoveAll(p.file("vault/journal"))); err != nil {
			t.Fatal(err)
		}

		const restore, ended = "gate restore --config ./vault/gate.yaml ./saved.backup", "ends all open invitations"
		if plan := p.runLine(restore + " --plan"); !strings.Contains(plan, ended) {
			t.Errorf("the plan is\n%s\nexpected %q", plan, ended)
		}
		code, _, stderr := p.run(t.Context(), p.words(restore)...)
		if code != program.ExitOK || !strings.Contains(stderr, ended) || !strings.Contains(stderr, "mkdir") {
			t.Errorf("the restore exits with %d: %s\nexpected %q and mkdir", code, stderr, ended)
		}

		serve := p.words("gate --config ./vault/gate.yaml --min-free 1MiB")
		p.expectExit(program.ExitUsage, "Mount its disk", serve...)
		if err := os.Mkdir(p.file("vault/journal"), 0o700); err != nil {
			t.Fatal(err)
		}
		p.gate = startCommand(t, nil, serve...)
		testkit.Eventually(t, "the gate serves", func() bool {
			return p.tryLine("gate promote --config ./vault/gate.yaml --yes") == nil
		})

		// The redeemed invitation was recorded in the journal, which is now lost. The provider must therefore add the folder
		// again, so that "gate customer erase" can find the folder.
		erase := p.words("gate customer erase --config ./vault/gate.yaml --yes %s", passport)
		p.expectExit(program.ExitOK, `repeat "dcann gate place add"`, erase...)
		p.runLine("gate place add --config ./vault/gate.yaml %s files accounts/0", passport)
		p.expectExit(program.ExitOK, "erased", erase...)
		if _, err := os.Stat(p.storage.root + "/accounts/0/old.txt"); err == nil {
			t.Error("the erased customer's file is left")
		}
	})
}

// The test makes "gate invite" fail instead of killing it. A failed run does no cleanup, so both leave the same files.
func TestInviteResumesAfterInterruption(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := goLive(t)

		// This proxy drops either the request, or the response after the gate has committed.
		var loses atomic.Value
		backend := forwardTo("unix", p.file("vault/data/admin.sock"))
		proxy := unstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if loses.Load() == "response" && r.URL.Path == admin.PathInviteList {
				backend.ServeHTTP(httptest.NewRecorder(), r)
			}
			panic(http.ErrAbortHandler)
		}))
		proxy.Listener.Close()
		proxy.Listener = rogue.Must(httpservice.Listen(new(net.ListenConfig), t.Context(), "unix", p.file("proxy")))
		proxy.Start()
		defer proxy.Close()

		codes := map[string]string{}
		for i, moment := range []string{"request", "response", "half of the write", "the whole write"} {
			listAccounts(p.person, p.storage, 2*i+2)
			loses.Store("response")
			if moment == "request" {
				loses.Store(moment)
			}
			if err := p.tryLine(inviteAccounts + " --admin unix:./proxy"); !strings.Contains(fmt.Sprint(err), "No code is lost") {
				t.Fatalf("without the %s, the error is %v", moment, err)
			}
			pending := textOf(p.file("codes.csv.pending"))
			p.runLine(inviteAccounts)

			whole := textOf(p.file("codes.csv"))
			if strings.Contains(moment, "write") {
				p.writeFile("codes.csv.pending", pending)
				if moment == "half of the write" {
					p.writeFile("codes.csv", whole[:len(whole)-60])
				}
				p.runLine(inviteAccounts)
			}

			before := codes
			codes = readCodes(t, p.file("codes.csv"), ',')
			kept := maps.Clone(codes)
			maps.Copy(kept, before)
			if len(codes) != 2*i+2 || !maps.Equal(kept, codes) || textOf(p.file("codes.csv")) != whole {
				t.Fatalf("after the interruption at %s, the file is\n%s", moment, textOf(p.file("codes.csv")))
			}
			expectFolder(p.newHolder(), codes[fmt.Sprint(2*i+1)], "files", fmt.Sprint("accounts/", 2*i+1))
		}

		if _, err := os.Stat(p.file("codes.csv.pending")); err == nil {
			t.Error("the secrets of the last batch are left behind")
		}
	})
}

func TestGateReloadsItsSigningKey(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := goLive(t)
		p.runLine("key new --out ./next.pem")
		p.runLine("org update --key ./vault/rotation.pem --sign-key ./next.pem %s", p.id)
		p.writeFile("vault/sign.pem", "half a file")
		anna := p.newHolder()
		addPublic := "vault add %s --class Interest --visibility public --yes --provider " + p.id
		anna.runLine(addPublic+" --invitation %s", "before", p.runLine("gate invite --config ./vault/gate.yaml"))

		p.writeFile("vault/sign.pem", textOf(p.file("next.pem")))
		testkit.Eventually(t, "the gate has the new key", func() bool { return strings.Contains(p.gate.CapturedOutput(), "signing key changed") })
		p.runLine("org update --key ./vault/rotation.pem --replace ./next.pem %s", p.id)
		anna.runLine(addPublic, "after") // would fail if the gate signed with the retired key
	})
}

// This test runs the example commands that "dcann help providers" prints. It uses a real country code, because some rules for
// journals and backups do not apply in a test country.
func TestProviderHelpExamplesWorkInProduction(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newRealCountry(t)
		files := newStorage(t)
		listAccounts(c.person, files, 3)

		page := strings.NewReplacer("\\\n", "", "Vault One", "Vault", `"`, "",
			"https://storage.example/", files.url+" --http "+freeAddress(t),
			" vault/", " ./vault/", "--dir ", "--dir ./", "--to ", "--to ./", "--out ", "--out ./", " accounts.csv ", " ./accounts.csv ",
			" trust.txt", " ./trust.txt").Replace(helpOf(t, "help", "providers"))

		var printed string
		var gate backgroundCommand
		for _, match := range regexp.MustCompile(`(?m)^  dcann (.*)$`).FindAllStringSubmatch(page, -1) {
			line, output, redirected := strings.Cut(match[1], " > ./")
			if server, background := strings.CutSuffix(line, " &"); background {
				gate = startCommand(t, nil, c.words("%s", server)...)
				id := regexp.MustCompile(`did:\S+`).FindString(printed)
				c.runLine("org status --yes --accreditation-key ./accreditation.pem --status active %s", id)
				testkit.Eventually(t, "the gate is accredited", func() bool { return strings.Contains(gate.CapturedOutput(), "standing=active") })
				continue
			}

			stdout := c.runLine("%s", line)
			printed += stdout + "\n"
			if redirected {
				c.writeFile(output, stdout+"\n")
			}
		}

		if !regexp.MustCompile(`(?s)provider did:dcann:fr:\S+ is pending.* is active`).MatchString(printed) {
			t.Errorf("the commands print\n%s\nexpected the provider's status before and after its accreditation", printed)
		}
		if codes := readCodes(t, c.file("invitations.csv"), ','); len(codes) != 3 {
			t.Errorf("there are %d codes: expected 3", len(codes))
		}
		c.runLine("backup show --identity ./vault/backup-key.txt ./vault.backup")
	})
}

func TestGateInitRejectsInvalidFlags(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newRealCountry(t)
		const gateInit = "gate init --dir ./vault --trust ./trust.txt --name Vault "
		for flags, message := range map[string]string{
			"":                    "give --name and --url",
			"--url vault.example": "expected a URL",
			"--url https://vault.example --upstream storage":             "--upstream",
			"--url https://vault.example --upstream-auth-file ./missing": "needs --upstream",
			"--url https://vault.example --tls-cert ./missing":           "together",
			"--url https://vault.example --http 7430":                    "host:port",
		} {
			c.expectExit(program.ExitUsage, message, c.words(gateInit+"%s", flags)...)
			if _, err := os.Stat(c.file("vault")); err == nil {
				t.Fatalf("dcann gate init %s has written files", flags)
			}
		}

		// Imitate an interrupted run, which has written every file except the settings.
		first := c.runLine(gateInit + "--url https://vault.example")
		c.runLine("config check ./vault/gate.yaml")
		settings := textOf(c.file("vault/gate.yaml"))
		c.check(os.Remove(c.file("vault/gate.yaml")))
		c.expectStdout(first, c.words(gateInit+"--url https://vault.example")...)
		c.expectExit(program.ExitOK, "was not changed", c.words(gateInit+"--url https://other.example")...)
		if now := textOf(c.file("vault/gate.yaml")); now != settings {
			t.Errorf("the settings were\n%s\nand are\n%s", settings, now)
		}
	})
}
