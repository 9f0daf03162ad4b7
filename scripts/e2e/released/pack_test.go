//go:build e2e

package released_test

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/klauspost/compress/zstd"

	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// siteDirPlaceholder replaces the site's directory in the JSON and YAML files of a sample. No other file may contain that path.
const siteDirPlaceholder = "/SITE"

// The method pack kills the site's servers, and writes an archive with the site's notes followed by its files.
func (s *site) pack(file string) {
	for name := range s.Running {
		s.notes.Texts["start "+name] = s.StopServer(name, syscall.SIGKILL)
	}
	maps.Copy(s.notes.Texts, s.Registries)
	s.notes.Addresses = s.Addresses

	var packed bytes.Buffer
	z, err := zstd.NewWriter(&packed, zstd.WithEncoderLevel(zstd.SpeedBetterCompression))
	s.Must(err)
	w := tar.NewWriter(z)

	add := func(name string, content []byte) {
		if ext := filepath.Ext(name); ext == ".json" || ext == ".yaml" {
			content = bytes.ReplaceAll(content, []byte(s.Dir), []byte(siteDirPlaceholder))
		} else if bytes.Contains(content, []byte(s.Dir)) {
			s.T.Errorf("%s has the path of the site, which no later site has", name)
		}
		s.Must(w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}))
		_, err := w.Write(content)
		s.Must(err)
	}

	text, err := json.Marshal(s.notes)
	s.Must(err)
	add("notes.json", text)
	s.Must(fs.WalkDir(os.DirFS(s.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
		s.Must(err)
		if entry.IsDir() {
			return w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o700})
		}
		if entry.Type() != fs.ModeSocket {
			content, err := os.ReadFile(s.Path(name))
			s.Must(err)
			add(name, content)
		}
		return nil
	}))

	s.Must(w.Close())
	s.Must(z.Close())
	if !s.T.Failed() {
		s.Must(os.MkdirAll(filepath.Dir(file), 0o755))
		s.Must(os.WriteFile(file, packed.Bytes(), 0o644))
	}
}

// unpack extracts an archive into the site. It replaces the sample's addresses with free ones, in the config files and in
// notes.Texts.
func (s *site) unpack(file string) {
	packed, err := os.ReadFile(file)
	if err != nil {
		s.T.Fatalf(`%v: see scripts/release/README.md`, err)
	}

	z, err := zstd.NewReader(bytes.NewReader(packed), zstd.WithDecoderConcurrency(1))
	s.Must(err)
	defer z.Close()
	var moved *strings.Replacer // set from notes.json, which is the first entry
	for r := tar.NewReader(z); ; {
		header, err := r.Next()
		if err == io.EOF {
			return
		}

		s.Must(err)
		content := make([]byte, header.Size)
		_, err = io.ReadFull(r, content)
		s.Must(err)
		name := header.Name
		ext := filepath.Ext(header.Name)
		if ext == ".json" || ext == ".yaml" {
			content = bytes.ReplaceAll(content, []byte(siteDirPlaceholder), []byte(s.Dir))
		}

		switch {
		case header.Typeflag == tar.TypeDir:
			s.Must(os.MkdirAll(s.Path(name), 0o700))
		case name == "notes.json":
			s.Must(json.Unmarshal(content, &s.notes))
			moved = s.moveAddresses()
		case ext == ".yaml" || filepath.Base(name) == "trust.txt":
			s.Must(os.WriteFile(s.Path(name), []byte(moved.Replace(string(content))), 0o600))
		default: // a Raft log is mostly zeros, so leave out trailing zeros and restore the size with Truncate
			s.Must(os.WriteFile(s.Path(name), bytes.TrimRight(content, "\x00"), 0o600))
			s.Must(os.Truncate(s.Path(name), int64(len(content))))
		}
	}
}

// moveAddresses picks a free address for each address in the notes, updates notes.Texts, and returns the replacer.
func (s *site) moveAddresses() *strings.Replacer {
	var pairs []string
	for _, was := range s.notes.Addresses {
		if strings.HasPrefix(was, "127.0.0.1:") {
			is := s.FreeAddressOn("127.0.0.1")
			pairs = append(pairs, was, is, sitetest.ReplaceIPWithLocalhost(was), sitetest.ReplaceIPWithLocalhost(is))
		} else {
			pairs = append(pairs, was, s.FreeAddress())
		}
	}

	moved := strings.NewReplacer(pairs...)
	for name, text := range s.notes.Texts {
		s.notes.Texts[name] = moved.Replace(text)
	}
	return moved
}
