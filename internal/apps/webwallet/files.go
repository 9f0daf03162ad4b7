package webwallet

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client/js"
)

//go:embed page
var page embed.FS

// The page imports the client by its relative path in the repository. A browser drops the surplus "..", and so arrives
// at pathClient.
const (
	pathPage   = "/page/"
	pathClient = "/registry/client/js/"
	pathIndex  = pathPage + "index.html"
	pathMain   = pathPage + "main.js"
)

// mediaTypes has the sorts of files that are served. The system's own table differs between machines.
var mediaTypes = map[string]string{
	".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8",
	".json": "application/json", ".webmanifest": "application/manifest+json", ".svg": "image/svg+xml", ".png": "image/png",
}

// File is a file that the host serves. It is the same at every host of one release.
type File struct {
	Path   string `json:"path"`
	SHA256 string `json:"sha256"` // hexadecimal
	Size   int    `json:"size"`

	mediaType    string
	text, packed []byte
}

// Files returns all files, by path.
func Files() ([]*File, error) {
	texts := map[string][]byte{}
	if err := errors.Join(readAll(texts, page, "/"), readAll(texts, js.Modules, pathClient), addTables(texts)); err != nil {
		return nil, err
	}
	texts[pathIndex] = withPreloads(texts[pathIndex], staticImports(texts, pathMain))
	var files []*File
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		f := newFile(name, mediaTypes[path.Ext(name)], texts[name])
		if name == pathIndex {
			f.Path = "/"
		}
		files = append(files, f)
	}
	slices.SortFunc(files, func(a, b *File) int { return strings.Compare(a.Path, b.Path) })
	return files, nil
}

func newFile(name, mediaType string, text []byte) *File {
	sum := sha256.Sum256(text)
	return &File{Path: name, SHA256: hex.EncodeToString(sum[:]), Size: len(text), mediaType: mediaType,
		text: text, packed: pack(text)}
}

// readAll adds the files that browsers need to texts, with prefix before their names.
func readAll(texts map[string][]byte, from fs.FS, prefix string) error {
	return fs.WalkDir(from, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "test", entry.Name() == "bin":
			return fs.SkipDir
		case mediaTypes[path.Ext(name)] != "" && entry.Name() != "package.json":
			texts[prefix+name], err = fs.ReadFile(from, name)
		}
		return err
	})
}

// staticImport matches a declaration that imports a module or exports from one. It does not match import().
var staticImport = regexp.MustCompile(`(?m)^(?:import|export)\s(?:[\w\s{},*$]*\sfrom\s)?\s*['"]([./][^'"]+)['"]`)

// staticImports returns a module and all that it needs before it runs.
func staticImports(texts map[string][]byte, entry string) []string {
	all := []string{entry}
	for i := 0; i < len(all); i++ {
		for _, match := range staticImport.FindAllSubmatch(texts[all[i]], -1) {
			name := string(match[1])
			if !path.IsAbs(name) {
				name = path.Join(path.Dir(all[i]), name)
			}
			if !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return all
}

// withPreloads names the modules in the head of a page. Otherwise a browser needs one round trip for each level of imports.
func withPreloads(html []byte, modules []string) []byte {
	var links []byte
	for _, name := range modules {
		links = fmt.Appendf(links, "<link rel=\"modulepreload\" href=\"%s\">\n", name)
	}
	return bytes.Replace(html, []byte("</head>"), append(links, "</head>"...), 1)
}

func pack(text []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write(text) // a buffer does not fail
	_ = w.Close()
	return out.Bytes()
}

// file answers with a File. A browser asks again each time, so that it never runs modules of two releases together.
func (h *Host) file(w http.ResponseWriter, r *http.Request) error {
	f := h.files[r.URL.Path]
	if f == nil {
		return registry.Errorf(registry.NotFound, "the wallet has no such file")
	}
	f.serve(w, r)
	return nil
}

func (f *File) serve(w http.ResponseWriter, r *http.Request) {
	body, tag, header := f.text, f.SHA256, w.Header()
	if acceptsGzip(r) && len(f.packed) < len(f.text) {
		body, tag = f.packed, tag+"-gzip"
		header.Set("Content-Encoding", "gzip")
	}
	header.Set("Content-Type", f.mediaType)
	header.Set("Cache-Control", "no-cache")
	header.Set("Etag", `"`+tag+`"`)
	header.Set("Vary", "Accept-Encoding")
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
}

func acceptsGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(strings.ReplaceAll(r.Header.Get("Accept-Encoding"), " ", ""), ",") {
		if name, weight, weighted := strings.Cut(coding, ";q="); name == "gzip" {
			return !weighted || strings.Trim(weight, "0.") != ""
		}
	}
	return false
}
