package clitest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A strand is replaced after the registry's last published proof. "strand accept" must accept the new strand, not the old one.
func TestAcceptCommandUsesCurrentStrandDespiteStaleProof(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := &deployment{t: t}
		d.address, d.accreditation = devNode(t)
		p := newPerson(t, d.address, "owner")
		d.orgAdmin = p
		vault := string(d.addOrganisation("Vault", "--role", "provider", "--endpoint", "https://a.example/").ID)
		ann := p.mustRun("passport", "create", "--rotation", p.file("owner"))
		add := []string{"strand", "add", "--key", p.file("owner"), "--id", "shop", "--provider", vault, "--visibility", "public",
			"--class", purchases, ann, "--path"}

		p.mustRun(append(add, "old")...)
		old := p.mustRun("prove", ann)
		p.mustRun("strand", "remove", "--yes", "--key", p.file("owner"), "--id", "shop", ann)
		digest := p.mustRun(append(add, "new")...)

		// This registry still serves the old proof.
		behind := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasSuffix(r.URL.Path, wire.SuffixBundle) {
				p.registryProxy.Config.Handler.ServeHTTP(w, r)
				return
			}
			w.Header().Set("Content-Type", wire.TypeJSON)
			_, _ = io.WriteString(w, old)
		}))
		defer behind.Close()

		p.expectResult(program.ExitOK, ann+"  accepted "+digest+"  new",
			"strand", "accept", "--any-path", "--registry", behind.URL, "--key", p.file("Vault sign"), "--id", "shop", p.writeFile("list.txt", ann))
	})
}

// The second run must look up only the remaining rows, and must produce the same file as an uninterrupted run.
func TestBulkResolveResumesAfterInterruption(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		// The connection breaks in the second batch. The fake registry's lookup counter, n, keeps counting across both runs.
		const rows, brokenAt = lists.MaxBatchItems + 200, lists.MaxBatchItems + 50
		var asked atomic.Int64
		p := newPerson(t, listServer(t, func(n int, id string) wire.ResolveLine {
			asked.Store(int64(n))
			if n == brokenAt {
				panic(http.ErrAbortHandler)
			}
			return foundLine(n, id)
		}))

		// The first row has an invalid identifier, and all others have distinct valid ones.
		list := "n,passport\n0,wrong\n"
		for n := 1; n < rows; n++ {
			list += fmt.Sprintf("%d,%s\n", n, registry.NewID("xz", registry.OpIDOf([32]byte{byte(n), byte(n >> 8)})))
		}

		args := []string{"resolve", p.writeFile("list.csv", list), "-o", "csv", "--out", p.file("out.csv")}
		p.expectExit(program.ExitUnavailable, "type the same command again", args...)
		if _, err := os.Stat(p.file("out.csv")); err == nil {
			t.Error("out.csv exists after an interrupted run: expected no file yet")
		}

		// The second run must not look up the first batch again.
		p.expectExit(program.ExitRefused, fmt.Sprintf("1 of %d identifiers were not resolved", rows), args...)
		if again := asked.Load() - brokenAt; again > rows-lists.MaxBatchItems {
			t.Errorf("the second run asked for %d rows: expected at most %d", again, rows-lists.MaxBatchItems)
		}

		// The reference is an uninterrupted run without --out.
		_, whole, _ := p.run(t.Context(), args[:4]...)
		text, err := os.ReadFile(p.file("out.csv"))
		if string(text) != whole+"\n" || strings.Count(whole, ",active,") != rows-1 {
			t.Errorf("the file has %d bytes, %v: expected the %d of one run", len(text), err, len(whole)+1)
		}
	})
}

// The input file changes between two runs. The second run notices the change only after it has read some rows, and must not drop
// those rows.
func TestBulkResolveStartsOverIfInputChanged(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, listServer(t, foundLine))
		withID := strings.NewReplacer("$A", string(registry.NewID("xz", registry.OpIDOf([32]byte{})))).Replace
		args := []string{"resolve", p.file("list.csv"), "-o", "csv", "--out", p.file("out.csv")}

		for _, changed := range []string{"Anna,$A\nBob,$A\nCy,$A\n", "Ann,$A\n"} {
			p.writeFile("list.csv", withID("name,passport\nAnn,$A\nBob,$A\n\"Cy,$A\n"))
			p.expectExit(program.ExitRefused, "out.csv.partial", args...)
			p.writeFile("list.csv", withID("name,passport\n"+changed))
			p.expectExit(program.ExitOK, "starting again from the first row", args...)

			whole := p.mustRun(args[:4]...)
			if text, err := os.ReadFile(p.file("out.csv")); string(text) != whole+"\n" {
				t.Errorf("the file has %q, %v: expected %q", text, err, whole)
			}
			if left, _ := filepath.Glob(p.file("out.csv.*")); len(left) > 0 {
				t.Errorf("the run has left %v", left)
			}
		}
	})
}

func TestEmptyOrInvalidListsAreReported(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, listServer(t, foundLine))
		empty := p.writeFile("empty.csv", "name;passport\r\n")
		p.expectExit(program.ExitUsage, "standard input is empty", "resolve", "-")
		p.expectExit(program.ExitUsage, "empty.csv is empty", "resolve", empty)
		p.expectExit(program.ExitUsage, "empty.csv is empty", "watch", empty)
		p.expectExit(program.ExitUsage, "book.xlsx: it is not plain text", "resolve", p.writeFile("book.xlsx", "PK\x03\x04\x14\x00"))
		p.expectExit(program.ExitUsage, "lost.csv: no such file", "resolve", p.file("lost.csv"))
		p.expectExit(program.ExitUsage, "is also an input", "resolve", empty, "--out", empty)
		p.expectExit(program.ExitUsage, "works on a single list", "resolve", empty, empty, "-o", "csv")
		p.expectExit(program.ExitUsage, "expected text or json", "version", "-o", "csv")
	})
}

// If the input list uses a legacy code page, the output must preserve its bytes, and must not add a UTF-8 byte order mark.
func TestBulkResolvePreservesNonASCIIText(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, listServer(t, foundLine))
		list := "Straße;passport\r\nKövér;" + unregisteredID + "\u00a0\r\n"
		for name, tt := range map[string]struct {
			saved          encoding.Encoding
			header, street string
		}{
			"UTF-8":        {unicode.UTF8, "\ufeffStraße;", "\nKövér;"},
			"UTF-16":       {unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "\ufeffStraße;", "\nKövér;"},
			"Windows-1252": {charmap.Windows1252, "Stra\xdfe;", "\nK\xf6v\xe9r;"},
		} {
			saved, err := tt.saved.NewEncoder().String(list)
			if err != nil {
				t.Fatal(err)
			}
			got := p.mustRun("resolve", p.writeFile("list.csv", saved), "-o", "csv")
			if !strings.HasPrefix(got, tt.header) || !strings.Contains(got, tt.street) || !strings.Contains(got, ";active;") {
				t.Errorf("%s: got %q, want %q and %q of an active passport", name, got, tt.header, tt.street)
			}
		}
	})
}

func TestBulkResolveDetectsUTF8LateInFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, listServer(t, foundLine))
		ascii := "name,passport\n" + strings.Repeat(strings.Repeat("x", 9000)+","+unregisteredID+"\n", 30)
		for name, header := range map[string]string{"Müller": "\ufeffname,", "M\xfcller": "name,"} {
			got := p.mustRun("resolve", p.writeFile("list.csv", ascii+name+","+unregisteredID+"\n"), "-o", "csv")
			if !strings.HasPrefix(got, header) || !strings.Contains(got, "\n"+name+",") {
				t.Errorf("got %.20q, want %q, and later %q", got, header, name)
			}
		}
	})
}

func TestBulkResolveEscapesOnlyControlCharacters(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, listServer(t, foundLine))
		list := p.writeFile("list.csv", "name,passport\n\"Ann\u00a0Lee\nParis\x1b[2J\","+unregisteredID+"\n")
		if _, got, _ := p.run(t.Context(), "resolve", list, "-o", "csv"); !strings.Contains(got, "Ann\u00a0Lee\nParis\\x1b[2J") {
			t.Errorf("got %q", got)
		}
	})
}

func TestBulkResolveRetriesUnavailableRowsWhenResumed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var ids []string
		for n := range 3 {
			ids = append(ids, string(registry.NewID("xz", registry.OpIDOf([32]byte{byte(n)}))))
		}
		var recovered atomic.Bool
		p := newPerson(t, listServer(t, func(n int, id string) wire.ResolveLine {
			if id == ids[1] && !recovered.Load() {
				return refusedLine(registry.Unavailable, id)
			}
			return foundLine(n, id)
		}))
		args := []string{"resolve", p.writeFile("list.txt", strings.Join(ids, "\n")), "--retry", "2m", "-o", "csv", "--out", p.file("out.csv")}

		ctx, interrupt := context.WithCancel(t.Context())
		time.AfterFunc(15*time.Second, interrupt)
		code, stdout, stderr := p.run(ctx, args...)
		commandResult{t, code, stdout, stderr}.expect(program.ExitUnavailable, "line 2 and those after it have no answer")

		recovered.Store(true)
		p.expectExit(program.ExitOK, "resuming after the 1 answer", args...)
		if text := textOf(p.file("out.csv")); strings.Count(text, ",active,") != len(ids) {
			t.Errorf("got %s, want %d active passports", text, len(ids))
		}
	})
}
