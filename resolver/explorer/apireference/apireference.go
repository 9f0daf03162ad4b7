// Package apireference serves the browsable reference of the HTTP API: Swagger UI, showing the server's own openapi.yaml. All
// files are embedded, and all links are relative, so the page works offline and under a proxy's path prefix.
//
// The directory swagger-ui holds Swagger UI's version number and licence notices, which its Go module lacks. Releases include
// them.
//
// Never mount the page on a wallet's origin. Any script there could use the holder's keys.
package apireference

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	swagger "github.com/swaggest/swgui/v5/static"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/resolver/explorer"
)

// URLPrefix is the URL path of the API reference.
const URLPrefix = "/docs/"

// ServerKind is the kind of server whose operations the page shows.
type ServerKind string

const (
	Node     ServerKind = "node"
	Resolver ServerKind = "resolver"
)

// policy is the Content-Security-Policy. It allows no inline script, and no request to another origin.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src data: blob:; connect-src 'self'; " +
	"form-action 'none'; base-uri 'none'; frame-ancestors 'none'"

const (
	typeHTML   = "text/html; charset=utf-8"
	typeScript = "text/javascript; charset=utf-8"
	typeStyle  = "text/css; charset=utf-8"
)

//go:embed page
var page embed.FS

// file is a response body, which is loaded when it is first requested.
type file struct {
	mediaType string
	load      func() (content, error)
}

type content struct {
	plain, gzipped []byte // gzipped is nil for small files
	digest         [sha256.Size]byte
}

// Mount adds the page and its files to a server's routes.
func Mount(r explorer.Router, server ServerKind) {
	files := map[string]file{
		"":                     {typeHTML, ownFile("index.html", server)},
		"start.js":             {typeScript, ownFile("start.js", server)},
		"style.css":            {typeStyle, ownFile("style.css", server)},
		"swagger-ui-bundle.js": {typeScript, swaggerFile("swagger-ui-bundle.js.gz")},
		"swagger-ui.css":       {typeStyle, swaggerFile("swagger-ui.css.gz")},
	}
	for name, f := range files {
		r.Handle(URLPrefix+name, f.serve)
	}

	r.Handle(strings.TrimSuffix(URLPrefix, "/"), func(w http.ResponseWriter, _ *http.Request) error {
		w.Header().Set("Location", strings.TrimPrefix(URLPrefix, "/"))
		w.WriteHeader(http.StatusFound)
		return nil
	})
}

// ownFile returns a loader for a file in the embedded directory "page". The loader replaces {{server}} with the kind of server.
func ownFile(name string, server ServerKind) func() (content, error) {
	return sync.OnceValues(func() (content, error) {
		text, err := page.ReadFile("page/" + name)
		if err != nil {
			return content{}, err
		}

		text = bytes.ReplaceAll(text, []byte("{{server}}"), []byte(server))
		return content{plain: text, digest: sha256.Sum256(text)}, nil
	})
}

// swaggerFile returns a loader for one of Swagger UI's compressed files.
func swaggerFile(name string) func() (content, error) {
	return sync.OnceValues(func() (content, error) {
		gzipped, err := swagger.FS.ReadFile(name)
		if err != nil {
			return content{}, err
		}

		reader, err := gzip.NewReader(bytes.NewReader(gzipped))
		if err != nil {
			return content{}, err
		}
		plain, err := io.ReadAll(reader)
		if err != nil {
			return content{}, err
		}
		return content{plain: plain, gzipped: gzipped, digest: sha256.Sum256(plain)}, nil
	})
}

func (f file) serve(w http.ResponseWriter, r *http.Request) error {
	c, err := f.load()
	if err != nil {
		return err
	}

	h := w.Header()
	h.Set("Content-Type", f.mediaType)
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Robots-Tag", "noindex")
	h.Set("Cache-Control", "public, no-cache") // revalidate, so that files from different releases are never mixed
	h.Set("Vary", "Accept-Encoding")

	body := c.plain
	etag := fmt.Sprintf("%x", c.digest[:16])
	if c.gzipped != nil && httpservice.AcceptsGzip(r) {
		body = c.gzipped
		etag += "-gzip"
		h.Set("Content-Encoding", "gzip")
	}

	h.Set("Etag", strconv.Quote(etag))
	http.ServeContent(httpservice.WithNoStoreOnError(w), r, "", time.Time{}, bytes.NewReader(body))
	return nil
}
