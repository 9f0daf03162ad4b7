package clitest

import (
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// withoutDigest removes the digest header, as in a gate's response for a file that is stored at an upstream.
func withoutDigest(h http.Header) { h.Del(vault.HeaderDigest) }

// withWeakETag makes a response look like one from a compressing proxy.
func withWeakETag(h http.Header) {
	h.Set("Etag", "W/"+h.Get("Etag"))
	h.Del("Content-Length")
}

// A download that breaks off must continue where it stopped, if the wallet can tell that the file is unchanged.
func TestInterruptedDownloadIsResumed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		next := d.addVault("Next Vault")
		p, _ := d.addHolder(v)
		scan := randomText(1, 100_000)
		p.upload("purchases/scan", scan)

		get := []string{"vault", "get", "purchases/scan", "--replace", "--out", p.file("out")}
		expectDownload := func(line interceptor) {
			t.Helper()
			v.intercept(line)
			p.writeFile("out", "old")
			p.mustRun(get...)
			if got := textOf(p.file("out")); got != scan {
				t.Errorf("the download (%d bytes) differs from the upload (%d bytes)", len(got), len(scan))
			}
		}

		// Without a digest, a download can resume only if the file was last modified more than a second ago.
		upstream := &flakyDownload{cutAfter: 30_000, edit: withoutDigest}
		v.intercept(upstream.serve)
		// The file is too new to resume: if it were rewritten within the same second, its ETag might not change.
		p.expectExit(program.ExitUnavailable, "cut off", get...)
		time.Sleep(2 * time.Second)
		expectDownload(upstream.serve)
		expectDownload((&flakyDownload{cutAfter: 30_000, edit: withWeakETag}).serve)

		// 100,000 bytes in parts of 30,000 take four requests.
		line := &flakyDownload{cutAfter: 30_000}
		expectDownload(line.serve)
		if n := line.requests.Load(); n != 4 {
			t.Errorf("the download took %d requests: expected 4", n)
		}

		// The vault is down for ten seconds.
		back := time.Now().Add(10 * time.Second)
		expectDownload((&flakyDownload{cutAfter: 30_000, onResume: func(*http.Request) {
			if time.Now().Before(back) {
				panic(http.ErrAbortHandler)
			}
		}}).serve)

		// The connection breaks in the middle of the response header.
		var headerCut atomic.Bool
		expectDownload(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if strings.HasSuffix(r.URL.Path, "/scan") && !headerCut.Swap(true) {
				conn, _, _ := http.NewResponseController(w).Hijack()
				_, _ = conn.Write([]byte("HTTP/1.1 200 OK\r\nContent-Le"))
				conn.Close()
				return
			}
			backend.ServeHTTP(w, r)
		})

		// The server ignores Range, so the download makes no progress.
		v.intercept((&flakyDownload{cutAfter: 30_000, onResume: func(r *http.Request) { r.Header.Del("Range") }}).serve)
		p.expectExit(program.ExitUnavailable, "cut off", get...)

		// Exports and moves resume too.
		v.intercept(line.serve)
		p.mustRun("vault", "export", p.file("copy.zip"))
		if !zipHas(p.file("copy.zip"), scan) {
			t.Error("the copy lacks the file")
		}

		p.mustRun("strand", "move", "purchases", "--to", next.id, "--yes")

		// The file now comes from the new vault, so the old one may be down.
		expectDownload(badGateway)
	})
}

// If a file changes between two parts of a download, the command must fail and leave the output file as it was.
func TestResumedDownloadNeverMixesVersions(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		laptop := p.secondDevice(d)
		first := randomText(1, 50_000)
		replace := []string{"vault", "put", "purchases/scan", p.writeFile("second", randomText(2, len(first)))}

		firstDigest := ""
		hidesChange := func(h http.Header) {
			if firstDigest == "" {
				firstDigest = h.Get(vault.HeaderDigest)
			}
			h.Set(vault.HeaderDigest, firstDigest)
		}

		for _, tt := range []struct {
			change         []string
			edit           func(http.Header)
			ignoresIfRange bool
			code           int
			message        string
		}{
			// The file is replaced: at a plain gate, behind a compressing proxy, and at a server that ignores If-Range.
			{change: replace, ignoresIfRange: false, code: program.ExitUnavailable, message: "during the download"},
			{change: replace, edit: withWeakETag, ignoresIfRange: false, code: program.ExitUnavailable, message: "during the download"},
			{change: replace, edit: withoutDigest, ignoresIfRange: true, code: program.ExitUnavailable, message: "during the download"},
			// The file is deleted.
			{
				change:         []string{"vault", "rm", "purchases/scan"},
				ignoresIfRange: false,
				code:           program.ExitUnavailable,
				message:        "during the download",
			},
			// The server sends the old digest with the new content, so only verifying the whole download can detect the change.
			{change: replace, edit: hidesChange, ignoresIfRange: true, code: program.ExitRefused, message: "does not match the digest"},
		} {
			p.upload("purchases/scan", first)
			time.Sleep(2 * time.Second)
			v.intercept((&flakyDownload{cutAfter: 30_000, edit: tt.edit, onResume: func(r *http.Request) {
				laptop.expectExit(program.ExitOK, "", tt.change...)
				if tt.ignoresIfRange {
					r.Header.Del("If-Range")
				}
			}}).serve)

			out := p.writeFile("out", "old")
			p.expectExit(tt.code, tt.message, "vault", "get", "purchases/scan", "--replace", "--out", out)
			if got := textOf(out); got != "old" {
				t.Errorf("%s during the download: the output file has %.20q: expected it to be unchanged", tt.change[:2], got)
			}
		}
	})
}

// A local file that changes during its upload must not replace the stored version. The folder's other files must still be
// uploaded.
func TestUploadReportsChangedOrUnreadableSource(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		d.check(os.Mkdir(p.file("docs"), 0o700))
		p.upload("purchases/docs/scan", "earlier")

		const size = 1<<20 + 1 // large enough that the client waits for 100 Continue
		written := time.Unix(1e9, 0)
		for name, change := range map[string]struct {
			size     int
			modified time.Time
		}{
			"grows":            {size + 5, written},
			"shrinks":          {5, written},
			"is rewritten":     {size, written.Add(time.Hour)},
			"keeps its stamps": {size, written},
		} {
			p.writeFile("docs/other", name)
			path := p.writeFile("docs/scan", strings.Repeat("a", size))
			d.check(os.Chtimes(path, written, written))

			var once sync.Once
			v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
				if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/scan") {
					once.Do(func() {
						p.writeFile("docs/scan", strings.Repeat("b", change.size))
						d.check(os.Chtimes(path, change.modified, change.modified))
					})
				}
				backend.ServeHTTP(w, r)
			})

			p.expectExit(program.ExitRefused, path+" changed on this machine", "vault", "put", "purchases", p.file("docs"))
			p.expectStdout(name, "vault", "get", "purchases/docs/other")
			p.expectStdout("earlier", "vault", "get", "purchases/docs/scan")
		}

		// The stored version must also survive if standard input fails midway.
		var output strings.Builder
		args := []string{"vault", "put", "purchases/docs/scan", "-", "--wallet", p.file("wallet")}
		code := run(t.Context(), args, iotest.TimeoutReader(strings.NewReader("half")), &output, &output, nil)
		if code != program.ExitUsage || !strings.Contains(output.String(), "cannot be read on this machine") {
			t.Errorf("unreadable stdin: exit code %d, %s: expected a usage error that names this machine", code, &output)
		}
		p.expectStdout("earlier", "vault", "get", "purchases/docs/scan")
	})
}
