package clitest

import (
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// In these tests, the helper addHolder creates a holder with "shoes" in purchases/2026.json.

// A move must not start if the old vault cannot list all files, because the unlisted files would be left behind.
func TestMoveFailsIfOldVaultCannotListAllFiles(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		p, _ := d.addHolder(first)

		// The old vault says that its listing omits two files.
		first.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if !strings.HasSuffix(r.URL.Path, "/") {
				backend.ServeHTTP(w, r)
				return
			}
			rewriteResponses(r.URL.Path[1:], func(list string) string {
				return strings.Replace(list, "{", `{"omitted":2,`, 1)
			})(w, r, backend)
		})
		second.intercept(badGatewayAt(http.MethodPut, vault.PathPlaces)) // the move must stop before it creates the new folder

		p.expectExit(program.ExitRefused, "cannot list all of purchases/", "strand", "move", "purchases", "--to", second.id, "--yes")
		p.expectStdoutContains("First Vault", "vault", "ls")
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}

// A download, an upload and a move must each fail once they have made no progress for --timeout, even with --retry.
func TestStalledTransferTimesOut(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		next := d.addVault("Next Vault")
		p, _ := d.addHolder(v)

		// The vault stalls in the middle of each download, and never responds to an upload.
		v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if !strings.HasSuffix(r.URL.Path, "/2026.json") {
				backend.ServeHTTP(w, r)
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
			p.expectExit(program.ExitUnavailable, "no data was transferred for 3s", append(args, "--timeout", "3s", "--retry", "1m")...)
		}

		if _, err := os.Stat(p.file("out")); err == nil {
			t.Error("the output file exists after a stalled download: expected none")
		}
	})
}

func TestPrivateVaultAddressRequiresAllowPrivateFlag(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p := newPerson(t, d.address)
		v := d.addVaultAt("Her Vault", "https://127.0.0.1:%d/", func(h http.Handler) *httptest.Server {
			s := newTLSServer(h)
			d.check(os.WriteFile(p.file("ca"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}), 0o600))
			return s
		})
		p.mustRun("wallet", "init")
		add := []string{"vault", "add", "purchases", "--class", purchases, "--provider", v.id, "--ca", p.file("ca")}

		v.intercept(func(http.ResponseWriter, *http.Request, http.Handler) {
			t.Error("the vault was reached without the flag")
		})
		p.expectExit(program.ExitUnavailable, "127.0.0.1", add...)

		v.intercept(nil) // back to normal service
		p.mustRun(append(add, "--allow-private")...)
	})
}

// The first request for each file and for the token gets a 429. The wallet must wait as long as Retry-After says.
func TestWalletHonoursRetryAfter(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)

		var refused sync.Map
		limit := func(seconds int) interceptor { // responds like a proxy, without the gate's JSON body
			return func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
				limited := strings.HasSuffix(r.URL.Path, ".txt") || strings.HasSuffix(r.URL.Path, vault.PathToken)
				at, again := refused.LoadOrStore(r.Method+r.URL.Path, time.Now())
				if limited && !again {
					w.Header().Set("Retry-After", fmt.Sprint(seconds))
					w.WriteHeader(http.StatusTooManyRequests)
					return
				}
				if limited && time.Since(at.(time.Time)) < time.Duration(seconds)*time.Second {
					t.Errorf("%s %s came again too early: expected a wait of %d s", r.Method, r.URL.Path, seconds)
				}
				backend.ServeHTTP(w, r)
			}
		}

		v.intercept(limit(2))
		p.mustRun("vault", "put", "purchases", p.writeFile("a.txt", "a"), p.writeFile("b.txt", "b"))
		p.expectStdout("b", "vault", "get", "purchases/b.txt")

		// If Retry-After is a whole day, the wallet fails instead of waiting.
		refused.Clear()
		v.intercept(limit(86400))
		p.expectExit(program.ExitUnavailable, "rate", "vault", "ls", "purchases")
	})
}
