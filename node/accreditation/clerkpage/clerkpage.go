// Package clerkpage serves the web page of "dcann org desk", on which a clerk decides applications for accreditation. The package
// holds no key and writes nothing to the registry. Its pages use no JavaScript.
//
// The search for look-alikes uses a cached list of all organisations, plus the applications that were opened since that list was
// read. When the decision file is downloaded, its decisions are checked against a fresh list. The signer is thus warned of any
// look-alike that the clerk could not see.
//
// Every path begins with a secret token. A cookie would be unsafe, because a browser sends a cookie to all ports of this machine.
//
// The tests are in the parent directory, as desk*_test.go.
package clerkpage

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/resolver/explorer"
)

// LinkFile is the name of the file in the data directory that stores the page's link. It preserves the token across restarts.
const LinkFile = "link.txt"

var tokenInLink = regexp.MustCompile(`/([A-Z2-7]{26,})/`)

// Server serves the clerk's page. It is safe for concurrent use.
type Server struct {
	dir, token string
	client     *client.Client
	cache      *listCache
	checks     *domainChecks
	notes      notes
	now        func() time.Time
}

// Open returns a Server that keeps its data in dir, which it creates if needed. The client must use linearizable reads.
func Open(dir string, c *client.Client, domains *accreditation.DomainChecker, now func() time.Time) (*Server, error) {
	if err := durable.MakeDir(dir, 0o700); err != nil {
		return nil, err
	}
	d := &Server{dir: dir, token: rand.Text(), client: c, checks: newDomainChecks(domains, now), now: now}
	link, err := os.ReadFile(filepath.Join(dir, LinkFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if found := tokenInLink.FindSubmatch(link); found != nil {
		d.token = string(found[1])
	}
	d.notes, err = openNotes(filepath.Join(dir, "notes.db"))
	if err != nil {
		return nil, err
	}
	d.cache = newListCache(c, d.notes, now)
	return d, nil
}

func (d *Server) Close() error { return d.notes.db.Close() }

// WriteLinkFile builds the page's link from the listening address, writes it to LinkFile, and returns it.
func (d *Server) WriteLinkFile(listenAddr net.Addr) (string, error) {
	link := fmt.Sprintf("http://%s/%s/", listenAddr, d.token)
	return link, durable.WriteFile(filepath.Join(d.dir, LinkFile), []byte(link+"\n"), 0o600)
}

// Serve handles requests on l, and runs scans and domain checks in the background. It returns nil when ctx ends.
func (d *Server) Serve(ctx context.Context, l net.Listener, log *slog.Logger) error {
	work, ctx := errgroup.WithContext(ctx)
	server := httpservice.NewHTTPServer(d.handler(), log)
	server.BaseContext = func(net.Listener) context.Context { return ctx }
	work.Go(func() error { return httpservice.Serve(server, l) })
	work.Go(func() error {
		d.cache.run(ctx)
		return nil
	})
	work.Go(func() error {
		d.checks.run(ctx, d.cache)
		// Closing at once loses no note, because each note is on disk before its response is sent.
		return server.Close()
	})
	return work.Wait()
}

// IsLoopback reports whether host is localhost or a loopback address. It does not query DNS.
func IsLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// handler returns the page's routes. It rejects any request that could have come from another site in the clerk's browser.
func (d *Server) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", handle(d.list))
	mux.Handle("GET /refresh", handle(d.refresh))
	mux.Handle("GET /application", handle(d.application))
	mux.Handle("POST /application", handle(d.decide))
	mux.Handle("GET /queue.csv", handle(d.spreadsheet))
	mux.Handle("GET /decisions.json", handle(d.decisions))
	mux.HandleFunc("GET /style.css", explorer.ServeStyleSheet)
	mux.HandleFunc("GET /desk.css", func(w http.ResponseWriter, r *http.Request) {
		http.ServeFileFS(httpservice.WithNoStoreOnError(w), r, files, "pages/desk.css")
	})
	routes := http.NewCrossOriginProtection().Handler(http.StripPrefix("/"+d.token, mux))

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; img-src data:; form-action 'self'; "+
			"base-uri 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")

		token, _, below := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		switch {
		case !IsLoopback((&url.URL{Host: r.Host}).Hostname()): // prevents DNS rebinding
			http.Error(w, "This page is only available at a loopback address, such as 127.0.0.1.", http.StatusForbidden)
		case subtle.ConstantTimeCompare([]byte(token), []byte(d.token)) != 1:
			http.Error(w, "The link's access token is missing or wrong. Ask the person who started dcann org desk for the full link.",
				http.StatusForbidden)
		case !below:
			http.Redirect(w, r, "/"+d.token+"/", http.StatusFound)
		default:
			r.Body = http.MaxBytesReader(w, r.Body, 64<<10)
			routes.ServeHTTP(w, r)
		}
	})
}
