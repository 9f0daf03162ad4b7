package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/lists"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func (p *person) saves(name, content string) (path string) {
	p.t.Helper()
	if err := os.WriteFile(p.file(name), []byte(content), 0o600); err != nil {
		p.t.Fatal(err)
	}
	return p.file(name)
}

var timeText = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)

// answers runs a command, and expects its exit code and its output, with TIME for each time.
func (p *person) answers(code int, want string, args ...string) {
	p.t.Helper()
	got, stdout, stderr := p.types(p.t.Context(), args...)
	if stdout = timeText.ReplaceAllString(stdout, "TIME"); got != code || stdout != want {
		p.t.Errorf("dcann %s: exit code %d, %s\n%s\nexpected %d, and\n%s", args, got, stderr, stdout, code, want)
	}
}

// TestListsOfAProviderAndACompany has a provider accept a spreadsheet, and a company resolve and watch it.
func TestListsOfAProviderAndACompany(t *testing.T) {
	t.Parallel()
	m := &market{t: t}
	m.address, m.accreditation = devNode(t)
	p := newPerson(t, m.address, "owner", "grant")
	m.office = p
	vault := string(m.organisation("Vault", "--role", "provider", "--endpoint", "https://a.example/").ID)
	ann := p.must("passport", "create", "--rotation", p.file("owner"), "--grant-key", p.file("grant"))
	bob := p.must("passport", "create", "--rotation", p.file("grant"))
	add := func(key, id string) string {
		return p.must("strand", "add", "--key", p.file(key), "--id", "shop", "--provider", vault, "--path", key,
			"--visibility", "public", "--class", purchases, id)
	}
	anns, bobs := add("owner", ann), add("grant", bob)
	key, err := (&cli.Session{}).Keyring().Key(p.file("grant"))
	m.check(err)
	list := p.saves("customers.csv",
		fmt.Sprintf("Customers;;\r\nname;passport;strand\r\n=Zo\xeb;%s;%s\r\nNobody;;\r\n\"B;b\";%s ;shop\r\n",
			ann, anns, strings.ToUpper(bob)))

	accept := []string{"strand", "accept", "--key", p.file("Vault sign")}
	p.fails(cli.ExitUsage, "add --provider", append(accept, list)...)
	p.fails(cli.ExitUsage, "does not list the key", "strand", "accept", "--key", p.file("owner"), "--provider", vault, list)
	var limited atomic.Bool
	p.writes(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if limited.Swap(true) {
			pass.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", wire.TypeProblem)
		w.WriteHeader(http.StatusTooManyRequests)
		_ = json.NewEncoder(w).Encode(wire.ProblemOf(registry.Errorf(registry.Quota, "too many requests")))
	})
	p.answers(cli.ExitRefused,
		fmt.Sprintf("%s  accepted %s\n  invalid: there is no identifier: the cell is empty (line 4)\n%s  accepted %s",
			ann, anns, bob, bobs), append(accept, "--provider", vault, list)...)

	p.saves("wallet/trust.txt", p.must("trust")+"\n")
	if anns[0] == '-' {
		anns = "'" + anns
	}
	p.answers(cli.ExitRefused, fmt.Sprintf("\ufeffname;passport;strand;"+
		`dcann_status;dcann_endpoints;dcann_withheld;dcann_grant_keys;dcann_proved_as_of;dcann_detail
'=Zoë;%s;%s;active;shop=https://a.example/owner/;;grant-1=%s;TIME;
Nobody;;;invalid;;;;;there is no identifier: the cell is empty
"B;b";%s ;shop;active;shop=https://a.example/grant/;;;TIME;`, ann, anns, key.Public().Multikey(), strings.ToUpper(bob)),
		"resolve", list, "-o", "csv")

	watch := []string{"watch", "--until-now", list}
	p.answers(cli.ExitOK, "", watch...)
	p.must("org", "update", "--key", p.file("Vault"), "--endpoint", "https://b.example/", vault)
	p.must("strand", "withdraw", "--key", p.file("Vault sign"), "--id", "shop", p.saves("closed.txt", bob))
	p.answers(cli.ExitUnavailable, "", append(watch, "--registry", "http://127.0.0.1:1")...)
	p.answers(cli.ExitOK, fmt.Sprintf("TIME  %s  strand shop: https://a.example/owner/ -> https://b.example/owner/\n"+
		"TIME  %s  strand shop: https://a.example/grant/ -> withheld (withdrawn)", ann, bob), watch...)

	// A watch that runs hears of a suspension.
	ctx, stop := context.WithCancel(t.Context())
	out, printed := io.Pipe()
	ended := make(chan int, 1)
	go func() {
		defer printed.Close()
		ended <- run(ctx, []string{"watch", list, "--every", "200ms", "-o", "json", "--wallet", p.file("wallet"), "--registry", m.address},
			strings.NewReader(""), printed, io.Discard, nil)
	}()
	m.setStatus(registry.ID(vault), "suspended")
	line, _ := bufio.NewReader(out).ReadString('\n')
	stop()
	_, _ = io.Copy(io.Discard, out)
	const change = `"changes":[{"what":"strand","name":"shop","was":"https://b.example/owner/","now":"withheld (provider-suspended)"}]`
	if code := <-ended; code != cli.ExitOK || !strings.Contains(line, change) || !strings.Contains(line, `"line":3,"id":"`+ann) {
		t.Errorf("exit code %d, %s: expected %s", code, line, change)
	}
}

// TestAListNamesTheStrandInForce checks that a strand which was replaced since the last seal is accepted as it is now.
func TestAListNamesTheStrandInForce(t *testing.T) {
	t.Parallel()
	m := &market{t: t}
	m.address, m.accreditation = devNode(t)
	p := newPerson(t, m.address, "owner")
	m.office = p
	vault := string(m.organisation("Vault", "--role", "provider", "--endpoint", "https://a.example/").ID)
	ann := p.must("passport", "create", "--rotation", p.file("owner"))
	add := []string{"strand", "add", "--key", p.file("owner"), "--id", "shop", "--provider", vault, "--visibility", "public",
		"--class", purchases, ann, "--path"}
	p.must(append(add, "old")...)
	old := p.must("prove", ann)
	p.must("strand", "remove", "--key", p.file("owner"), "--id", "shop", ann)
	digest := p.must(append(add, "new")...)
	behind := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, wire.SuffixBundle) {
			p.line.Config.Handler.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", wire.TypeJSON)
		_, _ = io.WriteString(w, old)
	}))
	defer behind.Close()
	p.answers(cli.ExitOK, ann+"  accepted "+digest,
		"strand", "accept", "--registry", behind.URL, "--key", p.file("Vault sign"), "--id", "shop", p.saves("list.txt", ann))
}

// TestAnInterruptedListGoesOn checks that a second run asks only for the rest, and ends with the file of one whole run.
func TestAnInterruptedListGoesOn(t *testing.T) {
	t.Parallel()
	const rows, brokenAt = lists.BatchItems + 200, lists.BatchItems + 50
	var asked atomic.Int64
	p := newPerson(t, listServer(t, func(n int, id string) wire.ResolveLine {
		if asked.Store(int64(n)); n == brokenAt {
			panic(http.ErrAbortHandler)
		}
		return found(n, id)
	}))
	list := "n,passport\n0,wrong\n"
	for n := 1; n < rows; n++ {
		list += fmt.Sprintf("%d,%s\n", n, registry.NewID("xz", registry.OpIDOf([32]byte{byte(n), byte(n >> 8)})))
	}
	args := []string{"resolve", p.saves("list.csv", list), "-o", "csv", "--out", p.file("out.csv")}
	p.fails(cli.ExitUnavailable, "type the same command again", args...)
	if _, err := os.Stat(p.file("out.csv")); err == nil {
		t.Error("the file is there before it is whole")
	}
	p.fails(cli.ExitRefused, fmt.Sprintf("1 of %d identifiers were not resolved", rows), args...)
	if again := asked.Load() - brokenAt; again > rows-lists.BatchItems {
		t.Errorf("the second run has asked for %d", again)
	}
	_, whole, _ := p.types(t.Context(), args[:4]...)
	if text, err := os.ReadFile(p.file("out.csv")); string(text) != whole+"\n" || strings.Count(whole, ",active,") != rows-1 {
		t.Errorf("the file has %d bytes, %v: expected the %d of one run", len(text), err, len(whole)+1)
	}
}

func TestListsThatAreNone(t *testing.T) {
	t.Parallel()
	p := newPerson(t, listServer(t, found))
	empty := p.saves("empty.csv", "name;passport\r\n")
	p.fails(cli.ExitOK, "standard input is empty", "resolve", "-")
	p.fails(cli.ExitOK, "empty.csv is empty", "resolve", empty)
	p.fails(cli.ExitUsage, "empty.csv is empty", "watch", empty)
	p.fails(cli.ExitUsage, "book.xlsx: it is a workbook", "resolve", p.saves("book.xlsx", "PK\x03\x04\x14\x00"))
	p.fails(cli.ExitUsage, "lost.csv: no such file", "resolve", p.file("lost.csv"))
	p.fails(cli.ExitUsage, "is the list itself", "resolve", empty, "--out", empty)
	p.fails(cli.ExitUsage, "the rows of one list", "resolve", empty, empty, "-o", "csv")
	p.fails(cli.ExitUsage, "expected text or json", "version", "-o", "csv")
}
