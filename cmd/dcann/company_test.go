package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// as returns a command line of the shop, with its key and its trust file.
func (m *market) as(args ...string) []string {
	trust := m.office.file("shop-trust.txt")
	if _, err := os.Stat(trust); err != nil {
		m.check(os.WriteFile(trust, []byte(m.office.must("trust")+"\n"), 0o600))
	}
	return slices.Concat([]string{"--trust", trust, "--key", m.office.file("Corner Shop sign")}, args)
}

func (m *market) asks(flags ...string) []string {
	return append([]string{"request"}, m.as(append([]string{"--purpose", "Marketing", "--class", purchases, "--life", "P90D",
		"--redirect-uri", "https://shop.example/back", string(m.shop.ID)}, flags...)...)...)
}

func (m *market) fetch(what string, args ...string) []string {
	return append([]string{"fetch", what}, m.as(args...)...)
}

func TestCompanyRequestsReadsAndFollowsMove(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		alice, _ := m.alice(first)
		alice.put("purchases/a b#c?.txt", "socks")
		shop, file, order := m.office, m.office.file("alice.grant"), m.office.file("order.json")
		m.check(os.WriteFile(order, []byte("hat"), 0o600))

		link := shop.must(m.asks("--action", "read,append", "--pay", "2.50/EUR/P30D", "--retention", "P30D", "--frequency", "9/P1D",
			"--terms", "https://shop.example/terms", "--terms-file", order, "--wallet-url", "https://wallet.example/")...)
		shop.fails(cli.ExitRefused, "access-denied", m.fetch("grant", link, alice.must("grant", "deny", link))...)
		answer := alice.must("grant", "approve", "--yes", link)
		shop.fails(cli.ExitRefused, "wrong-answer", m.fetch("grant", shop.must(m.asks()...), answer)...)
		text := shop.must(m.fetch("grant", link, answer)...)
		if g, err := grant.Parse(text); err != nil || g.Consideration.Amount != "2.50" || g.Retention != 30 ||
			g.Frequency.N != 9 || g.Terms == nil {
			t.Fatalf("%+v, %v", g, err)
		}
		m.check(os.WriteFile(file, []byte(shop.must(m.fetch("grant", "-o", "json", link, answer)...)), 0o600))
		shop.prints("shoes", m.fetch("get", file, "2026.json")...)
		utf16 := "\xff\xfe" + strings.Join(strings.Split(text+"\r\n", ""), "\x00") + "\x00" // as PowerShell saves it
		m.check(os.WriteFile(file, []byte(utf16), 0o600))

		urls := strings.Fields(shop.must(m.fetch("ls", file)...))
		if len(urls) != 2 {
			t.Fatalf("the files are %q", urls)
		}
		shop.prints("shoes", m.fetch("get", file, "2026.json")...)
		shop.prints("socks", m.fetch("get", file, "a b#c?.txt")...)
		shop.prints("socks", m.fetch("get", file, urls[1])...)
		shop.fails(cli.ExitRefused, "not-found", m.fetch("get", file, "none.json")...)
		shop.fails(cli.ExitRefused, "outside-grant", m.fetch("get", file, second.url+"s/x/2026.json")...)
		alice.prints("hat", "vault", "get", "purchases/"+shop.must(m.fetch("append", file, order)...))

		r, err := http.NewRequest(http.MethodGet, urls[0], nil)
		m.check(err)
		r.Header.Set("Authorization", "Bearer "+shop.must(append([]string{"token"}, m.as(file)...)...))
		read, err := http.DefaultClient.Do(r)
		m.check(err)
		defer read.Body.Close()
		if content, _ := io.ReadAll(read.Body); string(content) != "shoes" {
			t.Errorf("with the token: %s, %s", read.Status, content)
		}

		alice.must("strand", "move", "purchases", "--to", second.id, "--yes")
		shop.prints("shoes", m.fetch("get", file, "2026.json")...)
		first.disturb(silent) // the file has the successor now
		shop.prints("shoes", m.fetch("get", file, "2026.json")...)
		if kept, _ := os.ReadFile(file); !bytes.HasPrefix(kept, []byte(text+"\n")) {
			t.Errorf("the first grant is lost: %s", kept)
		}
		second.disturb(silent)
		shop.fails(cli.ExitUnavailable, "unreachable", m.fetch("get", file, "2026.json")...)
		second.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if !strings.HasSuffix(r.URL.Path, "2026.json") {
				pass.ServeHTTP(w, r)
				return
			}
			w.Header().Set(vault.HeaderGate, "1")
			_, _ = w.Write([]byte("sho"))
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		})
		// On a busy machine an earlier step may run out of time, with the same exit code.
		shop.fails(cli.ExitUnavailable, "", m.fetch("get", "--timeout", "1s", file, "2026.json")...)
		second.disturb(nil)

		shop.must(m.fetch("give-up", file)...)
		shop.fails(cli.ExitRefused, "revoked", m.fetch("get", file, "2026.json")...)
		var events []string
		for line := range strings.Lines(shop.must(m.fetch("receipts", "-o", "json", file)...)) {
			var r struct{ Event string }
			m.check(json.Unmarshal([]byte(line), &r))
			events = append(events, r.Event)
		}
		if !slices.Equal(events, []string{"granted", "read", "revoked"}) {
			t.Errorf("the receipts say %v", events)
		}
	})
}

func TestCompanyCommandsRejectBadInput(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		shop := m.office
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
			shop.fails(cli.ExitUsage, text, m.asks(flags...)...)
		}
		shop.fails(cli.ExitRefused, "use-not-accredited", m.asks("--class", "Health")...)
		shop.fails(cli.ExitRefused, "accredited domain", m.asks("--redirect-uri", "https://other.example/")...)
		shop.fails(cli.ExitRefused, "is not a current sign key", m.asks("--key", shop.file("Corner Shop"))...)

		link := shop.must(m.asks()...)
		shop.fails(cli.ExitUsage, "expected the whole URL", m.fetch("grant", link, "https://shop.example/back")...)
		for text, content := range map[string]string{"has no grant": "\n", "header.typ": link} {
			m.check(os.WriteFile(shop.file("grant"), []byte(content), 0o600))
			shop.fails(cli.ExitUsage, text, m.fetch("ls", shop.file("grant"))...)
		}
	})
}

func TestPrivateAddressErrorNamesAllowPrivateFlag(t *testing.T) {
	virtually(t, func(t *testing.T) {
		site := newTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the address was reached") }))
		defer site.Close()
		for command, hint := range map[string]bool{"fetch get": true, "token": true, "offer check": true, "bench members": false} {
			s := new(cli.Session)
			s.Command, _, _ = newRootCommand(s).Find(strings.Fields(command))
			transport, err := s.Network().VaultTransport(false)
			if err != nil {
				t.Fatal(err)
			}
			for _, address := range []string{site.URL, strings.Replace(site.URL, "https", "http", 1)} {
				_, err := (&http.Client{Transport: transport}).Get(address)
				if err == nil || strings.Contains(err.Error(), "--allow-private") != hint {
					t.Errorf("%s, %s: %v", command, address, err)
				}
			}
		}
	})
}
