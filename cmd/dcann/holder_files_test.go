package main

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/vault"
)

func TestMoveRefusesToLoseUnlistedFiles(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		p, _ := m.alice(first)
		first.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if !strings.HasSuffix(r.URL.Path, "/") {
				pass.ServeHTTP(w, r)
				return
			}
			rewriting(r.URL.Path[1:], func(list string) string { return strings.Replace(list, "{", `{"omitted":2,`, 1) })(w, r, pass)
		})
		second.disturb(silentAt(http.MethodPut, vault.PathPlaces)) // the refusal comes before the new place
		p.fails(cli.ExitRefused, "cannot list 2 of the files", "strand", "move", "purchases", "--to", second.id, "--yes")
		p.shows("First Vault", "vault", "ls")
		p.prints("shoes", "vault", "get", "purchases/2026.json")
	})
}

func TestStalledTransferTimesOut(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v, next := m.vault("Vault"), m.vault("Next Vault")
		p, _ := m.alice(v)
		v.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if !strings.HasSuffix(r.URL.Path, "/2026.json") {
				pass.ServeHTTP(w, r)
				return
			}
			_, _ = io.Copy(io.Discard, r.Body)
			if r.Method == http.MethodGet {
				w.Header().Set(vault.HeaderGate, "1")
				_, _ = w.Write([]byte("sho"))
				w.(http.Flusher).Flush()
			}
			<-r.Context().Done()
		})
		for _, args := range [][]string{
			{"vault", "get", "purchases/2026.json", "--out", p.file("out")},
			{"vault", "put", "purchases/2026.json", p.file("upload")},
			{"strand", "move", "purchases", "--to", next.id, "--yes"},
		} {
			p.fails(cli.ExitUnavailable, "no data was transferred for 3s", append(args, "--timeout", "3s", "--retry", "1m")...)
		}
		if _, err := os.Stat(p.file("out")); err == nil {
			t.Error("a part of the file was written")
		}
	})
}

func TestVaultAtPrivateAddressNeedsAllowPrivate(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		p := newPerson(t, m.address)
		v := m.vaultAt("Her Vault", "https://127.0.0.1:%d/", func(h http.Handler) *httptest.Server {
			s := newTLSServer(h)
			m.check(os.WriteFile(p.file("ca"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}), 0o600))
			return s
		})
		p.must("wallet", "init")
		add := []string{"vault", "add", "purchases", "--class", purchases, "--provider", v.id, "--ca", p.file("ca")}
		v.disturb(func(http.ResponseWriter, *http.Request, http.Handler) {
			t.Error("the vault was reached without the flag")
		})
		p.fails(cli.ExitUnavailable, "127.0.0.1", add...)
		v.disturb(nil)
		p.must(append(add, "--allow-private")...)
	})
}
