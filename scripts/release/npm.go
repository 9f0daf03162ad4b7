package main

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// writeNPM writes the tarballs of the JavaScript client and the importer, with the given version. It lets npm select the client's
// files, but rebuilds the archive, because npm's output depends on the umask and the Node.js version.
func (r *release) writeNPM(libraryVersion string) error {
	if _, err := exec.LookPath("npm"); err != nil {
		return fmt.Errorf("packing the JavaScript client needs Node.js and npm: %w", err)
	}

	version := strings.TrimPrefix(libraryVersion, "v")
	for _, args := range [][]string{
		{"ci", "--include=dev", "--include=optional", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund"},
		{"pkg", "set", "version=" + version},
		{"pack", "--ignore-scripts=false", "--pack-destination", r.work},
	} {
		npm := exec.Command("npm", args...)
		npm.Dir = r.source("registry", "client", "js")
		if _, err := output(npm); err != nil {
			return err
		}
	}

	name := "dcann-client-" + version + ".tgz"
	client, err := readTarball(filepath.Join(r.work, name))
	if err != nil {
		return fmt.Errorf("read the tarball that npm has packed: %w", err)
	}
	if err := r.writeTarball(name, client); err != nil {
		return err
	}

	importer, err := r.importerFiles(version, client)
	if err != nil {
		return fmt.Errorf("pack the importer: %w", err)
	}
	return r.writeTarball("dcann-importer-"+version+".tgz", importer)
}

func (r *release) writeTarball(name string, files []file) error {
	archive, err := r.tar(files)
	if err != nil {
		return err
	}
	return r.write(name, compress(archive, gzip.DefaultCompression))
}

// readTarball returns the files of an npm tarball, sorted by path and with fixed modes.
func readTarball(path string) ([]file, error) {
	packed, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer packed.Close()
	unpacked, err := gzip.NewReader(packed)
	if err != nil {
		return nil, err
	}

	var files []file
	archive := tar.NewReader(unpacked)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			return nil, err
		}
		files = append(files, text(header.Name, content))
	}

	slices.SortFunc(files, func(a, b file) int { return strings.Compare(a.path, b.path) })
	return files, nil
}
