//go:build e2e

package released_test

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/klauspost/compress/zstd"
)

// siteMark stands for the site's directory in the JSON and YAML files of a sample. No other file may name that directory.
const siteMark = "/SITE"

// pack kills the site's servers, and writes its notes and then its files to an archive.
func (s *site) pack(file string) {
	for name := range s.running {
		s.notes.Texts["start "+name] = s.stopServer(name, syscall.SIGKILL)
	}
	var packed bytes.Buffer
	z, err := zstd.NewWriter(&packed, zstd.WithEncoderLevel(zstd.SpeedBetterCompression))
	s.must(err)
	w := tar.NewWriter(z)

	add := func(name string, content []byte) {
		if ext := filepath.Ext(name); ext == ".json" || ext == ".yaml" {
			content = bytes.ReplaceAll(content, []byte(s.dir), []byte(siteMark))
		} else if bytes.Contains(content, []byte(s.dir)) {
			s.t.Errorf("%s has the path of the site, which no later site has", name)
		}
		s.must(w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}))
		_, err := w.Write(content)
		s.must(err)
	}

	text, err := json.Marshal(s.notes)
	s.must(err)
	add("notes.json", text)
	s.must(fs.WalkDir(os.DirFS(s.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		s.must(err)
		if entry.IsDir() {
			return w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o700})
		}
		if entry.Type() != fs.ModeSocket {
			content, err := os.ReadFile(s.path(name))
			s.must(err)
			add(name, content)
		}
		return nil
	}))

	s.must(w.Close())
	s.must(z.Close())
	if !s.t.Failed() {
		s.must(os.MkdirAll(filepath.Dir(file), 0o755))
		s.must(os.WriteFile(file, packed.Bytes(), 0o644))
	}
}

// unpack fills the site from an archive. In the settings and the noted texts, free addresses replace those of the sample.
func (s *site) unpack(file string) {
	packed, err := os.ReadFile(file)
	if err != nil {
		s.t.Fatalf(`%v: see scripts/release/README.md`, err)
	}

	z, err := zstd.NewReader(bytes.NewReader(packed), zstd.WithDecoderConcurrency(1))
	s.must(err)
	defer z.Close()
	var moved *strings.Replacer // set from notes.json, which is the first entry
	for r := tar.NewReader(z); ; {
		header, err := r.Next()
		if err == io.EOF {
			return
		}

		s.must(err)
		content := make([]byte, header.Size)
		_, err = io.ReadFull(r, content)
		s.must(err)
		name := header.Name
		ext := filepath.Ext(header.Name)
		if ext == ".json" || ext == ".yaml" {
			content = bytes.ReplaceAll(content, []byte(siteMark), []byte(s.dir))
		}

		switch {
		case header.Typeflag == tar.TypeDir:
			s.must(os.MkdirAll(s.path(name), 0o700))
		case name == "notes.json":
			s.must(json.Unmarshal(content, &s.notes))
			moved = s.moveAddresses()
		case ext == ".yaml" || filepath.Base(name) == "trust.txt":
			s.must(os.WriteFile(s.path(name), []byte(moved.Replace(string(content))), 0o600))
		default: // a Raft log is mostly zeros, which need not be written
			s.must(os.WriteFile(s.path(name), bytes.TrimRight(content, "\x00"), 0o600))
			s.must(os.Truncate(s.path(name), int64(len(content))))
		}
	}
}

// moveAddresses picks a free address for each one in the notes, and puts them into the noted texts.
func (s *site) moveAddresses() *strings.Replacer {
	var pairs []string
	for _, was := range s.notes.Addresses {
		if strings.HasPrefix(was, "127.0.0.1:") {
			is := s.addressOn("127.0.0.1")
			pairs = append(pairs, was, is, localhost(was), localhost(is))
		} else {
			pairs = append(pairs, was, s.address())
		}
	}

	moved := strings.NewReplacer(pairs...)
	for name, text := range s.notes.Texts {
		s.notes.Texts[name] = moved.Replace(text)
	}
	return moved
}
