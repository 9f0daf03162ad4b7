//go:build e2e

package clitest

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// These tests run in real time, because they would hang in a synctest bubble.

// A provider accepts the strands in a CSV file, and a company resolves and watches the same file.
func TestBulkCommandsAcceptTheSameCSVFile(t *testing.T) {
	t.Parallel()
	d := &deployment{t: t}
	d.address, d.accreditation = devNode(t)
	p := newPerson(t, d.address, "owner", "grant")
	d.orgAdmin = p
	vault := string(d.addOrganisation("Vault", "--role", "provider", "--endpoint", "https://a.example/").ID)
	ann := p.mustRun("passport", "create", "--rotation", p.file("owner"), "--grant-key", p.file("grant"))
	bob := p.mustRun("passport", "create", "--rotation", p.file("grant"))
	add := func(key, id string) string {
		return p.mustRun("strand", "add", "--key", p.file(key), "--id", "shop", "--provider", vault, "--path", key,
			"--visibility", "public", "--class", purchases, id)
	}

	annStrand := add("owner", ann)
	bobStrand := add("grant", bob)
	key, err := (&program.Session{}).Keyring().LoadSigner(p.file("grant"))
	d.check(err)

	// The list looks like a spreadsheet export: a title row, semicolons, Latin-1, an empty cell, and stray case and spaces.
	list := p.writeFile("customers.csv",
		fmt.Sprintf("Customers;;\r\nname;passport;strand\r\n=Zo\xeb;%s;%s\r\nNobody;;\r\n\"B;b\";%s ;shop\r\n",
			ann, annStrand, strings.ToUpper(bob)))

	accept := []string{"strand", "accept", "--any-path", "--key", p.file("Vault sign")}
	p.expectExit(program.ExitUsage, "add --provider", append(accept, list)...)
	p.expectExit(program.ExitUsage, "does not list the key",
		"strand", "accept", "--any-path", "--key", p.file("owner"), "--provider", vault, list)

	// The first write is rate-limited.
	var limited atomic.Bool
	p.interceptPosts(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if limited.Swap(true) {
			backend.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", wire.TypeProblem)
		w.WriteHeader(http.StatusTooManyRequests)
		_ = json.NewEncoder(w).Encode(wire.ProblemOf(registry.Errorf(registry.Quota, "too many requests")))
	})
	p.expectResult(program.ExitRefused,
		fmt.Sprintf("%s  accepted %s  owner\n  invalid: there is no identifier: the cell is empty (line 4)\n%s  accepted %s  grant",
			ann, annStrand, bob, bobStrand), append(accept, "--provider", vault, list)...)

	// Resolving the list appends columns to each row. In the expected output, TIME stands for any timestamp.
	p.writeFile("wallet/trust.txt", p.mustRun("trust")+"\n")
	if annStrand[0] == '-' { // CSV output escapes what looks like a formula
		annStrand = "'" + annStrand
	}
	p.expectResult(program.ExitRefused, fmt.Sprintf("name;passport;strand;"+
		"dcann_status;dcann_endpoints;dcann_withheld;dcann_grant_keys;dcann_proved_as_of;dcann_detail\n'=Zo\xeb;"+
		`%s;%s;active;shop=https://a.example/owner/;;grant-1=%s;TIME;
Nobody;;;invalid;;;;;there is no identifier: the cell is empty
"B;b";%s ;shop;active;shop=https://a.example/grant/;;;TIME;`, ann, annStrand, key.Public().Multikey(), strings.ToUpper(bob)),
		"resolve", list, "-o", "csv")

	// The first "dcann watch" prints no change. Then the provider changes its endpoint and withdraws Bob's strand. The second run
	// cannot reach the registry, and the third must still print both changes.
	watch := []string{"watch", "--until-now", list}
	p.expectResult(program.ExitOK, "", watch...)
	p.mustRun("org", "update", "--yes", "--key", p.file("Vault"), "--endpoint", "https://b.example/", vault)
	p.mustRun("strand", "withdraw", "--yes", "--key", p.file("Vault sign"), "--id", "shop", p.writeFile("closed.txt", bob))
	p.expectResult(program.ExitUnavailable, "", append(watch, "--registry", "http://127.0.0.1:1")...)
	p.expectResult(program.ExitOK, fmt.Sprintf("TIME  %s  strand shop: https://a.example/owner/ -> https://b.example/owner/\n"+
		"TIME  %s  strand shop: https://a.example/grant/ -> withheld (withdrawn)", ann, bob), watch...)

	// A running watch reports the provider's suspension.
	ctx, stop := context.WithCancel(t.Context())
	out, printed := io.Pipe()
	ended := make(chan int, 1)
	go func() {
		defer printed.Close()
		ended <- run(ctx, []string{"watch", list, "--every", "200ms", "-o", "json", "--wallet", p.file("wallet"), "--registry", d.address},
			strings.NewReader(""), printed, io.Discard, nil)
	}()

	d.setStatus(registry.ID(vault), "suspended")
	line, _ := bufio.NewReader(out).ReadString('\n')
	stop()
	_, _ = io.Copy(io.Discard, out)
	const change = `"changes":[{"what":"strand","name":"shop","was":"https://b.example/owner/","now":"withheld (provider-suspended)"}]`
	code := <-ended
	if code != program.ExitOK || !strings.Contains(line, change) || !strings.Contains(line, `"line":3,"id":"`+ann) {
		t.Errorf("exit code %d, %s: expected %s", code, line, change)
	}
}

// A provider manages a running gate with the subcommands of "dcann gate". expectGate takes the expected exit code, a part of the
// expected output, and then the arguments.
func TestProviderCanManageGateFromCommandLine(t *testing.T) {
	t.Parallel()
	f := newGateFixture(t, "")
	ctx := t.Context()
	alice := string(f.alice)
	f.expectGate(program.ExitUnavailable, "no gate answers", "invite")
	f.start("--invitations", "--max-file-bytes", "1KiB")
	f.expectGate(program.ExitUnavailable, "is in use by process")
	f.until(func() error {
		if _, err := f.client().Place(ctx, "purchases", ""); !errors.Is(err, vault.InvitationNeeded) {
			return errors.Join(errors.New("expected that an invitation is needed"), err)
		}
		return nil
	})

	// Alice joins with an invitation, and stores one file, a.txt.
	f.expectGate(program.ExitUsage, "a positive duration", "invite", "--valid", "0s")
	code, _, _ := strings.Cut(f.expectGate(program.ExitOK, "valid for one passport", "invite"), "\n")
	c := f.onboardAlice(code)
	if err := c.put("large", strings.Repeat("x", 1025)); !errors.Is(err, vault.TooLarge) {
		t.Errorf("a file above --max-file-bytes: %v: expected %v", err, vault.TooLarge)
	}

	name := c.mustDepositGrant()
	list := f.expectGate(program.ExitOK, "", "place", "list")
	if !regexp.MustCompile(alice + ` +purchases +` + f.path + ` +1 +5 bytes`).MatchString(list) {
		t.Errorf("the list is\n%s\nexpected Alice's place, with 1 file of 5 bytes", list)
	}

	// The shop cannot read while Alice is blocked. Passing "" to expectShopRead means that the read must succeed.
	f.expectGate(program.ExitOK, "blocked", "block", alice)
	f.expectGate(program.ExitOK, `"blocked": true`, "place", "list", "-o", "json")
	c.expectShopRead(name, grant.StrandGone)
	f.expectGate(program.ExitOK, "unblocked", "unblock", alice)
	c.expectShopRead(name, "")
	f.expectGate(program.ExitRefused, "never had a folder", "block", string(f.shop))

	// The provider removes the file, and then the whole folder.
	f.expectGate(program.ExitOK, "removed", "file", "remove", "--yes", f.path+"/a.txt")
	c.expectShopRead(name, vault.NotFound)
	f.expectGate(program.ExitRefused, "no such file", "file", "remove", "--yes", f.path+"/a.txt")
	f.expectGate(program.ExitOK, "removed", "place", "remove", "--yes", f.path)
	c.expectShopRead(name, grant.Revoked)

	// A folder may have the path "metrics", although a monitoring route has that name. The gate reserves "dcann/readyz", however.
	f.expectGate(program.ExitRefused, "reserves", "place", "add", alice, "old", "dcann/readyz")
	f.expectGate(program.ExitOK, "has the place", "place", "add", alice, "old", "metrics")
	f.path = "metrics"
	f.check(c.put("readyz", "mine"))
	if text, err := c.readFile(c.Session, "readyz"); text != "mine" {
		t.Errorf("metrics/readyz has %q, %v: expected mine", text, err)
	}

	// "place list --gone" lists a folder once its holder's passport is deactivated.
	f.expectGate(program.ExitOK, "[]", "place", "list", "--gone", "-o", "json")
	f.mustRun("passport", "deactivate", "--yes", "--key", f.file("alice.pem"), alice)
	f.until(func() error {
		if _, list := f.runGate("place", "list", "--gone"); !strings.Contains(list, "metrics") {
			return errors.New("the place of a deactivated passport is not listed: " + list)
		}
		return nil
	})

	if log := f.log(); strings.Contains(log, code) || strings.Contains(log, "a.txt") {
		t.Error("the log has an invitation or the name of a file")
	}

	// Poll, because the gate logs a call only after it has responded.
	f.until(func() error {
		for _, call := range []string{"invite", "block", "files/remove"} {
			if !regexp.MustCompile(`"operator's call" \S.* call="POST /v1/` + call + `" arguments=.* outcome=done`).MatchString(f.log()) {
				return errors.New("the log lacks the call " + call)
			}
		}
		return nil
	})
}
