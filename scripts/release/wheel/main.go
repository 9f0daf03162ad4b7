// Command wheel packs registry/client/python as a wheel (PEP 427), without Python, and prints the wheel's path. The same files
// and version always produce the same bytes.
//
//	wheel CHECKOUT VERSION DIR
package main

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	packageDir = "registry/client/python/"
	wheelInfo  = "Wheel-Version: 1.0\nGenerator: dcann\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
)

type file struct {
	path    string
	content []byte
}

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: wheel CHECKOUT VERSION DIR")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, "wheel:", err)
		os.Exit(1)
	}
}

func run(checkout, goVersion, dir string) error {
	version, err := pythonVersion(goVersion)
	if err != nil {
		return err
	}
	wheel, err := build(os.DirFS(checkout), version)
	if err != nil {
		return err
	}

	path := filepath.Join(dir, "dcann-"+version+"-py3-none-any.whl")
	fmt.Println(path)
	return os.WriteFile(path, wheel, 0o644)
}

func build(checkout fs.FS, version string) ([]byte, error) {
	files, err := sources(checkout)
	if err != nil {
		return nil, err
	}
	metadata, err := coreMetadata(checkout, version)
	if err != nil {
		return nil, err
	}
	licence, err := fs.ReadFile(checkout, "LICENSE")
	if err != nil {
		return nil, err
	}

	info := "dcann-" + version + ".dist-info/"
	files = append(files, file{info + "LICENSE", licence}, file{info + "METADATA", metadata}, file{info + "WHEEL", []byte(wheelInfo)})

	var record bytes.Buffer
	for _, f := range files {
		sum := sha256.Sum256(f.content)
		fmt.Fprintf(&record, "%s,sha256=%s,%d\n", f.path, base64.RawURLEncoding.EncodeToString(sum[:]), len(f.content))
	}
	fmt.Fprintf(&record, "%sRECORD,,\n", info)
	return pack(append(files, file{info + "RECORD", record.Bytes()}))
}

func sources(checkout fs.FS) ([]file, error) {
	paths, err := fs.Glob(checkout, packageDir+"dcann/*.py")
	if err != nil {
		return nil, err
	}

	var files []file
	for _, path := range append(paths, packageDir+"dcann/py.typed") {
		content, err := fs.ReadFile(checkout, path)
		if err != nil {
			return nil, err
		}
		files = append(files, file{strings.TrimPrefix(path, packageDir), content})
	}
	return files, nil
}

func pack(files []file) ([]byte, error) {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, f := range files {
		header := &zip.FileHeader{Name: f.path, Method: zip.Deflate, Modified: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)}
		header.SetMode(0o644)
		entry, err := w.CreateHeader(header)
		if err != nil {
			return nil, err
		}
		if _, err := entry.Write(f.content); err != nil {
			return nil, err
		}
	}

	err := w.Close()
	return b.Bytes(), err
}
