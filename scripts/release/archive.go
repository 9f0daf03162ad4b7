package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
)

// compress returns the content in gzip format, without a file name or timestamp in the header.
func compress(content []byte, level int) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, level) // the level is one of gzip's constants
	_, _ = w.Write(content)                // writing to a buffer cannot fail
	_ = w.Close()
	return b.Bytes()
}

// The function "below" returns a copy of the files, with dir prepended to each path.
func below(dir string, files []file) (moved []file) {
	for _, f := range files {
		f.path = dir + f.path
		moved = append(moved, f)
	}
	return moved
}

func (r *release) tar(files []file) ([]byte, error) {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range files {
		h := &tar.Header{Name: f.path, Size: int64(len(f.content)), Mode: f.mode, Uid: f.owner, Gid: f.owner, ModTime: r.time}
		if err := w.WriteHeader(h); err != nil {
			return nil, fmt.Errorf("%s: %w", f.path, err)
		}
		if _, err := w.Write(f.content); err != nil {
			return nil, fmt.Errorf("%s: %w", f.path, err)
		}
	}
	err := w.Close()
	return b.Bytes(), err
}

// writeTar writes an archive to be unpacked in /usr/local. It has no directory entries, so unpacking does not change the owners
// and modes of existing directories.
func (r *release) writeTar(t target, files []file) error {
	archive, err := r.tar(below(r.name(t)+"/", files))
	if err != nil {
		return err
	}
	return r.write(r.name(t)+".tar.gz", compress(archive, gzip.DefaultCompression))
}

// writeZip writes the Windows archive: dcann.exe and the documentation.
func (r *release) writeZip(t target, files []file) error {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, f := range files {
		name, isDocument := strings.CutPrefix(f.path, docDir)
		if f.path == "bin/dcann" {
			name = "dcann.exe"
		} else if !isDocument {
			continue
		}

		entry, err := w.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: r.time})
		if err != nil {
			return err
		}
		if _, err := entry.Write(f.content); err != nil {
			return err
		}
	}

	if err := w.Close(); err != nil {
		return err
	}
	return r.write(r.name(t)+".zip", b.Bytes())
}
