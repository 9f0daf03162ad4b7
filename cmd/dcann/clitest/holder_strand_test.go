package clitest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// TestDishonestRegistryCannotMakeProviderAcceptWrongStrand uses a dishonest registry whose responses swap the IDs of two strands.
// When a provider accepts a strand by its ID, the command must not sign an acceptance for the other strand.
func TestDishonestRegistryCannotMakeProviderAcceptWrongStrand(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		to, err := url.Parse(address)
		if err != nil {
			t.Fatal(err)
		}
		swap := strings.NewReplacer(`"id":"one"`, `"id":"two"`, `"id":"two"`, `"id":"one"`)
		liar := newServer(&httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) {
				r.SetURL(to)
				r.Out.Header.Del("Accept-Encoding")
			},
			ModifyResponse: func(res *http.Response) error {
				body, err := io.ReadAll(res.Body)
				res.Body = io.NopCloser(bytes.NewReader([]byte(swap.Replace(string(body)))))
				return err
			},
		})
		t.Cleanup(liar.Close)

		p := newPerson(t, liar.URL, "alice", "vault", "sign")
		vault := p.mustRun("org", "create", "--rotation", p.file("vault"), "--sign-key", p.file("sign"), "--name", "Vault",
			"--role", "provider", "--endpoint", "https://vault.example/")
		alice := p.mustRun("passport", "create", "--rotation", p.file("alice"))
		digests := map[string]string{}
		for _, id := range []string{"one", "two"} {
			digests[id] = p.mustRun("strand", "add", "--key", p.file("alice"), "--id", id, "--provider", vault, "--path", id,
				"--visibility", "public", "--class", "Interest", alice)
		}

		_, _, stderr := p.run(t.Context(), "strand", "accept", "--any-path", "--key", p.file("sign"), "--id", "one", alice)
		if !strings.Contains(stderr, "has accepted strand "+digests["one"]) {
			t.Errorf("%s: expected to accept %s", stderr, digests["one"])
		}
	})
}

// The holder adds a private strand, the response is lost, and the holder deletes the outbox. The registry may have the strand, so
// the wallet must have saved the strand's disclosure before sending the request.
func TestWalletSavesPrivateStrandBeforeSendingIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "alice", "bob", "vault")
		vault := p.mustRun("org", "create", "--rotation", p.file("vault"), "--name", "Vault", "--role", "provider",
			"--endpoint", "https://vault.example/")
		alice := p.mustRun("passport", "create", "--rotation", p.file("alice"))

		strand := []string{"--id", "health", "--provider", vault, "--path", "s/1"}
		for name, command := range map[string][]string{
			"strand add":      append([]string{"strand", "add", "--key", p.file("alice"), alice}, strand...),
			"passport create": append([]string{"passport", "create", "--rotation", p.file("bob")}, strand...),
		} {
			t.Log(name)
			expectNothingSent := func() {
				t.Helper()
				p.interceptPosts(func(http.ResponseWriter, *http.Request, http.Handler) { t.Error("the strand was sent") })
				// The wallet path is a regular file, so the wallet cannot save anything.
				code, _, stderr := p.run(t.Context(), append(command, "--wallet", p.file("vault"))...)
				if code != program.ExitUsage || !strings.Contains(stderr, "nothing is sent") {
					t.Errorf("%s: exit code %d, %s: expected to be told that nothing is sent", name, code, stderr)
				}
			}
			expectNothingSent()

			// The registry accepts the operation, but the response is lost.
			p.interceptPosts(dropResponse)
			_, _, stderr := p.run(t.Context(), command...)
			expectNothingSent()
			p.interceptPosts(nil)

			l, outbox := p.readOutbox()
			if err := os.Remove(outbox); err != nil {
				t.Fatal(err)
			}
			advice := "dcann passport history " + string(l.ID) + " shows " + string(l.Op)
			if !strings.Contains(stderr, advice) {
				t.Errorf("%s: expected %q", stderr, advice)
			}
			if history := p.mustRun("passport", "history", string(l.ID)); !strings.Contains(history, string(l.Op)) {
				t.Errorf("the registry has not taken %s: %s", l.Op, history)
			}

			// Although the outbox is gone, the wallet has the disclosure that was sent.
			op, err := registry.ParseOperation([]byte(l.Object))
			if err != nil {
				t.Fatal(err)
			}
			kept, err := wallet.Dir(p.file("wallet")).Strands(l.ID)
			if err != nil || len(kept) != 1 || kept[0].Text != op.Disclosures[0].Text {
				t.Errorf("the wallet keeps %v, %v: expected %v", kept, err, op.Disclosures)
			}
		}
	})
}
