package main

import (
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/vault"
)

// cutWriter passes on so many bytes of a body, and drops the rest.
type cutWriter struct {
	http.ResponseWriter
	left int               // negative after the cut
	edit func(http.Header) // may be nil
}

func (w *cutWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *cutWriter) WriteHeader(status int) {
	if w.edit != nil {
		w.edit(w.Header())
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *cutWriter) Write(p []byte) (int, error) {
	n, err := w.ResponseWriter.Write(p[:min(len(p), max(w.left, 0))])
	w.left -= len(p)
	if w.left < 0 {
		_ = http.NewResponseController(w).Flush()
		return n, os.ErrDeadlineExceeded
	}
	return n, err
}

// badLine breaks each download of the file "scan" after so many bytes.
type badLine struct {
	every    int
	edit     func(http.Header)   // of each response; may be nil
	onResume func(*http.Request) // may be nil
	requests atomic.Int32
}

func (l *badLine) serve(w http.ResponseWriter, r *http.Request, pass http.Handler) {
	if r.Method != http.MethodGet || !strings.HasSuffix(r.URL.Path, "/scan") {
		pass.ServeHTTP(w, r)
		return
	}

	l.requests.Add(1)
	if l.onResume != nil && r.Header.Get("Range") != "" {
		l.onResume(r)
	}
	cut := &cutWriter{w, l.every, l.edit}
	pass.ServeHTTP(cut, r)
	if cut.left < 0 {
		panic(http.ErrAbortHandler)
	}
}

func randomText(seed byte, size int) string {
	text := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(text) // never fails
	return string(text)
}

// The headers of a file at an upstream, and behind a proxy that compresses.
func withoutDigest(h http.Header) { h.Del(vault.HeaderDigest) }
func withWeakETag(h http.Header) {
	h.Set("Etag", "W/"+h.Get("Etag"))
	h.Del("Content-Length")
}

func TestDownloadsResume(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		next := m.vault("Next Vault")
		p, _ := m.alice(v)
		scan := randomText(1, 100_000)
		p.put("purchases/scan", scan)
		get := []string{"vault", "get", "purchases/scan", "--out", p.file("out")}
		gets := func(line disturbance) {
			t.Helper()
			v.disturb(line)
			p.saves("out", "old")
			p.must(get...)
			if textOf(p.file("out")) != scan {
				t.Error("the file has not arrived whole")
			}
		}

		upstream := &badLine{every: 30_000, edit: withoutDigest}
		v.disturb(upstream.serve)
		p.fails(cli.ExitUnavailable, "cut off", get...) // its ETag may miss a second write in the same second
		time.Sleep(2 * time.Second)
		gets(upstream.serve)
		gets((&badLine{every: 30_000, edit: withWeakETag}).serve)

		line := &badLine{every: 30_000}
		gets(line.serve)
		if n := line.requests.Load(); n != 4 {
			t.Errorf("the download took %d requests: expected 4", n)
		}

		back := time.Now().Add(10 * time.Second)
		gets((&badLine{every: 30_000, onResume: func(*http.Request) {
			if time.Now().Before(back) {
				panic(http.ErrAbortHandler)
			}
		}}).serve)

		var headerCut atomic.Bool
		gets(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if strings.HasSuffix(r.URL.Path, "/scan") && !headerCut.Swap(true) {
				conn, _, _ := http.NewResponseController(w).Hijack()
				_, _ = conn.Write([]byte("HTTP/1.1 200 OK\r\nContent-Le"))
				conn.Close()
				return
			}
			pass.ServeHTTP(w, r)
		})

		v.disturb((&badLine{every: 30_000, onResume: func(r *http.Request) { r.Header.Del("Range") }}).serve)
		p.fails(cli.ExitUnavailable, "cut off", get...)

		v.disturb(line.serve)
		p.must("vault", "export", p.file("copy.zip"))
		if !zipHas(p.file("copy.zip"), scan) {
			t.Error("the copy lacks the file")
		}
		p.must("strand", "move", "purchases", "--to", next.id, "--yes")
		gets(silent)
	})
}

func TestResumedDownloadNeverMixesVersions(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		p, _ := m.alice(v)
		laptop := p.secondDevice(m)
		first := randomText(1, 50_000)
		replace := []string{"vault", "put", "purchases/scan", p.saves("second", randomText(2, len(first)))}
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
			{replace, nil, false, cli.ExitUnavailable, "during the download"},
			{replace, withWeakETag, false, cli.ExitUnavailable, "during the download"},
			{replace, withoutDigest, true, cli.ExitUnavailable, "during the download"},
			{[]string{"vault", "rm", "purchases/scan"}, nil, false, cli.ExitUnavailable, "during the download"},
			{replace, hidesChange, true, cli.ExitRefused, "does not match the digest"},
		} {
			p.put("purchases/scan", first)
			time.Sleep(2 * time.Second)
			v.disturb((&badLine{every: 30_000, edit: tt.edit, onResume: func(r *http.Request) {
				laptop.fails(cli.ExitOK, "", tt.change...)
				if tt.ignoresIfRange {
					r.Header.Del("If-Range")
				}
			}}).serve)

			out := p.saves("out", "old")
			p.fails(tt.code, tt.message, "vault", "get", "purchases/scan", "--out", out)
			if textOf(out) != "old" {
				t.Error("her file was replaced")
			}
		}
	})
}

func TestUploadReportsChangedOrUnreadableSource(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		p, _ := m.alice(v)
		m.check(os.Mkdir(p.file("docs"), 0o700))
		p.put("purchases/docs/scan", "earlier")

		const size = 1<<20 + 1 // so that the client waits for 100 Continue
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
			p.saves("docs/other", name)
			path := p.saves("docs/scan", strings.Repeat("a", size))
			m.check(os.Chtimes(path, written, written))
			var once sync.Once
			v.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
				if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/scan") {
					once.Do(func() {
						p.saves("docs/scan", strings.Repeat("b", change.size))
						m.check(os.Chtimes(path, change.modified, change.modified))
					})
				}
				pass.ServeHTTP(w, r)
			})

			p.fails(cli.ExitRefused, path+" changed on this machine", "vault", "put", "purchases", p.file("docs"))
			p.prints(name, "vault", "get", "purchases/docs/other")
			p.prints("earlier", "vault", "get", "purchases/docs/scan")
		}

		var said strings.Builder
		args := []string{"vault", "put", "purchases/docs/scan", "-", "--wallet", p.file("wallet")}
		code := run(t.Context(), args, iotest.TimeoutReader(strings.NewReader("half")), &said, &said, nil)
		if code != cli.ExitUsage || !strings.Contains(said.String(), "cannot be read on this machine") {
			t.Errorf("exit code %d: %s", code, &said)
		}
		p.prints("earlier", "vault", "get", "purchases/docs/scan")
	})
}
