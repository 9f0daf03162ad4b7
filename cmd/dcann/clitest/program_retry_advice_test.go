package clitest

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The command to retry must be the last line of the error, with nothing after it, so that the user can copy it.
func TestMoveErrorEndsWithRetryCommand(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)

		// The passport moves to a real registry. A proxy in front of that registry reports it as federated.
		abroad, _ := devNode(t, func(c *node.Config) { c.Country = "xb" })
		target, err := url.Parse(abroad)
		if err != nil {
			t.Fatal(err)
		}
		destination := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != wire.PathRegistry {
				httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
				return
			}
			w.Header().Set("Content-Type", wire.TypeJSON)
			_, _ = w.Write([]byte(`{"country":"xb","federated":true}`))
		}))
		defer destination.Close()
		p := newPerson(t, address, "a.pem")
		id := p.mustRun("passport", "create", "--rotation", p.file("a.pem"))

		p.interceptPosts(dropRequest)
		args := []string{"passport", "move", "--yes", "--key", p.file("a.pem"), "--to", "xb", "--to-registry", destination.URL, id}
		code, _, output := p.run(t.Context(), args...)
		if code != program.ExitUnavailable || lastLine(output) != cli.FormatCommandLine(args) {
			t.Errorf("exit code %d: %s: expected %d, and the command as the last line", code, output, program.ExitUnavailable)
		}
	})
}

// Retrying cannot help if the list is an Excel workbook, so the error must not advise a retry.
func TestExcelInputErrorDoesNotSuggestRetry(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, listServer(t, foundLine))
		id := registry.NewID("xz", registry.OpIDOf([32]byte{}))

		code, _, output := p.run(t.Context(), "resolve", string(id),
			p.writeFile("book.xlsx", "PK\x03\x04\x14\x00"), "--out", p.file("out"))
		if code != program.ExitRefused || !strings.Contains(output, "out.partial") || strings.Contains(output, "type the same command again") {
			t.Errorf("exit code %d: %s: expected a refusal that names out.partial, without advice to retry", code, output)
		}
	})
}
