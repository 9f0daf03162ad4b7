package clitest

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The test follows one grant from the company's side. The company requests the grant, reads, appends, follows a move to another
// vault, and gives the grant up.
//
// The helper addHolder stores "shoes" in 2026.json. The helper fetchArgs builds the shop's command line for a subcommand of
// "dcann fetch".
func TestCompanyCanUseGrantUntilGivingItUp(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		alice, _ := d.addHolder(first)
		alice.upload("purchases/a b#c?.txt", "socks")
		shop := d.orgAdmin
		file := shop.file("alice.grant")
		order := shop.file("order.json")
		writeText(t, order, "hat")

		// "dcann fetch grant" takes a request and the wallet's response. It succeeds only if the response approves that request.
		link := shop.mustRun(d.requestArgs("--action", "read,append", "--pay", "2.50/EUR/P30D", "--retention", "P30D", "--frequency", "9/P1D",
			"--terms", "https://shop.example/terms", "--terms-file", order, "--wallet-url", "https://wallet.example/")...)
		shop.expectExit(program.ExitRefused, "access-denied", d.fetchArgs("grant", link, alice.mustRun("grant", "deny", link))...)
		answer := alice.mustRun("grant", "approve", "--yes", link)
		shop.expectExit(program.ExitRefused, "wrong-answer", d.fetchArgs("grant", shop.mustRun(d.requestArgs()...), answer)...)
		text := shop.mustRun(d.fetchArgs("grant", link, answer)...)
		if g, err := grant.Parse(text); err != nil || g.Consideration.Amount != "2.50" || g.Retention != 30 ||
			g.Frequency.N != 9 || g.Terms == nil {
			t.Fatalf("the grant is %+v, %v: expected the payment, retention, frequency and terms of the request", g, err)
		}

		// The grant file may be JSON, or UTF-16 text.
		writeText(t, file, shop.mustRun(d.fetchArgs("grant", "-o", "json", link, answer)...))
		shop.expectStdout("shoes", d.fetchArgs("get", file, "2026.json")...)
		utf16 := "\xff\xfe" + strings.Join(strings.Split(text+"\r\n", ""), "\x00") + "\x00" // as PowerShell saves it
		writeText(t, file, utf16)

		// The shop can list the files, read them by name or URL, and append one.
		urls := strings.Fields(shop.mustRun(d.fetchArgs("ls", file)...))
		if len(urls) != 2 {
			t.Fatalf("the files are %q: expected 2", urls)
		}

		shop.expectStdout("shoes", d.fetchArgs("get", file, "2026.json")...)
		shop.expectStdout("socks", d.fetchArgs("get", file, "a b#c?.txt")...)
		shop.expectStdout("socks", d.fetchArgs("get", file, urls[1])...)
		shop.expectExit(program.ExitRefused, "not-found", d.fetchArgs("get", file, "none.json")...)
		shop.expectExit(program.ExitRefused, "outside-grant", d.fetchArgs("get", file, second.url+"s/x/2026.json")...)
		alice.expectStdout("hat", "vault", "get", "purchases/"+shop.mustRun(d.fetchArgs("append", file, order)...))

		// The output of "dcann token" works with any HTTP client.
		r, err := http.NewRequest(http.MethodGet, urls[0], nil)
		d.check(err)
		r.Header.Set("Authorization", "Bearer "+shop.mustRun(append([]string{"token"}, d.shopArgs(file)...)...))
		read, err := http.DefaultClient.Do(r)
		d.check(err)
		defer read.Body.Close()
		if content, _ := io.ReadAll(read.Body); string(content) != "shoes" {
			t.Errorf("with the token: %s, %s: expected shoes", read.Status, content)
		}

		// After a move, the shop switches to the grant's successor, which is the grant that replaces it at the new vault.
		alice.mustRun("strand", "move", "purchases", "--to", second.id, "--yes")
		shop.expectStdout("shoes", d.fetchArgs("get", file, "2026.json")...)
		first.intercept(badGateway) // the old vault is not needed: the grant file now holds the successor
		shop.expectStdout("shoes", d.fetchArgs("get", file, "2026.json")...)
		if kept, _ := os.ReadFile(file); !bytes.HasPrefix(kept, []byte(text+"\n")) {
			t.Errorf("the grant file has %s: expected it to begin with the first grant", kept)
		}

		// First the vault is down, and then it stalls in the middle of a download.
		second.intercept(badGateway)
		shop.expectExit(program.ExitUnavailable, "unreachable", d.fetchArgs("get", file, "2026.json")...)
		second.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if !strings.HasSuffix(r.URL.Path, "2026.json") {
				backend.ServeHTTP(w, r)
				return
			}
			w.Header().Set(vault.HeaderGate, "1")
			_, _ = w.Write([]byte("sho"))
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		})
		// The error text is not checked: on a busy machine, an earlier step may time out, with the same exit code.
		shop.expectExit(program.ExitUnavailable, "", d.fetchArgs("get", "--timeout", "1s", file, "2026.json")...)
		second.intercept(nil) // back to normal service

		// The shop gives the grant up, and can still fetch its receipts.
		shop.mustRun(d.fetchArgs("give-up", file, "--yes")...)
		shop.expectExit(program.ExitRefused, "revoked", d.fetchArgs("get", file, "2026.json")...)
		var events []string
		for line := range strings.Lines(shop.mustRun(d.fetchArgs("receipts", "-o", "json", file)...)) {
			var r struct{ Event string }
			d.check(json.Unmarshal([]byte(line), &r))
			events = append(events, r.Event)
		}

		if !slices.Equal(events, []string{"granted", "read", "revoked"}) {
			t.Errorf("the receipts say %v: expected granted, read and revoked", events)
		}
	})
}

func TestCompanyCommandsRejectBadInput(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		shop := d.orgAdmin

		// The map key is the expected error text, and the value is the "dcann request" flags that cause the error.
		for text, flags := range map[string][]string{
			`--life "3M": expected`:              {"--life", "3M"},
			"expected P1D to P397D":              {"--life", "P398D"},
			"AMOUNT/CURRENCY/PER":                {"--pay", "2.50"},
			"not both":                           {"--pay", "1/EUR/once", "--discount", "5"},
			"--terms and --terms-file":           {"--terms", "https://shop.example/terms"},
			"expected read, append or subscribe": {"--action", "write"},
			"no such purpose":                    {"--purpose", "Fun"},
			"expected 1s to 720h":                {"--valid", "721h"},
			`--wallet-url "wallet.test"`:         {"--wallet-url", "wallet.test"},
		} {
			shop.expectExit(program.ExitUsage, text, d.requestArgs(flags...)...)
		}

		// The shop is accredited only for purchases and for shop.example. The file "Corner Shop" is its rotation key.
		shop.expectExit(program.ExitRefused, "use-not-accredited", d.requestArgs("--class", "Health")...)
		shop.expectExit(program.ExitRefused, "accredited domain", d.requestArgs("--redirect-uri", "https://other.example/")...)
		shop.expectExit(program.ExitRefused, "is not a current sign key", d.requestArgs("--key", shop.file("Corner Shop"))...)

		// The commands reject three inputs: a wallet's response URL without a query, an empty grant file, and a request in place
		// of a grant.
		link := shop.mustRun(d.requestArgs()...)
		shop.expectExit(program.ExitUsage, "expected the whole URL", d.fetchArgs("grant", link, "https://shop.example/back")...)
		for text, content := range map[string]string{"has no grant": "\n", "header.typ": link} {
			writeText(t, shop.file("grant"), content)
			shop.expectExit(program.ExitUsage, text, d.fetchArgs("ls", shop.file("grant"))...)
		}
	})
}

// Each command must refuse to connect to a vault on loopback. The map's value says whether the error must suggest
// --allow-private.
func TestPrivateAddressErrorSuggestsAllowPrivateFlag(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		site := newTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the address was reached") }))
		defer site.Close()
		for command, hint := range map[string]bool{"fetch get": true, "token": true, "offer check": true, "bench members": false} {
			s := new(program.Session)
			s.Command, _, _ = root.NewCommand(s).Find(strings.Fields(command))
			transport, err := s.Network().StrictGateTransport(false)
			if err != nil {
				t.Fatal(err)
			}
			for _, address := range []string{site.URL, strings.Replace(site.URL, "https", "http", 1)} {
				_, err := (&http.Client{Transport: transport}).Get(address)
				if err == nil || strings.Contains(err.Error(), "--allow-private") != hint {
					t.Errorf("dcann %s, %s: got %v: expected a refusal, with a hint at --allow-private: %t",
						command, address, err, hint)
				}
			}
		}
	})
}
