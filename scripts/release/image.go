package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

const (
	imageUser = 65532
	imageData = "/var/lib/dcann"
)

// baseFiles returns the image's files other than dcann itself: a user, its directories, and root certificates.
func baseFiles() []file {
	roots := []byte("# Mozilla's root certificates (MPL-2.0), from golang.org/x/crypto/x509roots.\n")
	for root := range bundle.Roots() {
		if root.Constraint == nil { // a PEM bundle cannot express that a CA is only partly trusted
			roots = append(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}

	return []file{
		text("etc/passwd", fmt.Appendf(nil, "root:x:0:0::/:/sbin/nologin\ndcann:x:%d:%[1]d::%s:/sbin/nologin\n", imageUser, imageData)),
		text("etc/group", fmt.Appendf(nil, "root:x:0:\ndcann:x:%d:\n", imageUser)),
		text("etc/ssl/certs/ca-certificates.crt", roots),
		{path: "etc/dcann/", mode: 0o755},
		{path: "tmp/", mode: 0o1777},
		{path: imageData[1:] + "/", mode: 0o700, owner: imageUser},
	}
}

// withDirectories inserts an entry for each directory before the files that it contains.
func withDirectories(files []file) (all []file) {
	var add func(f file)
	add = func(f file) {
		dir := path.Dir(path.Clean(f.path)) + "/"
		if dir != "./" && !slices.ContainsFunc(all, func(f file) bool { return f.path == dir }) {
			add(file{path: dir, mode: 0o755})
		}
		all = append(all, f)
	}
	for _, f := range files {
		add(f)
	}
	return all
}

func (r *release) image(t target, own []file) (v1.Image, error) {
	created := v1.Time{Time: r.time}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.ConfigFile(image, &v1.ConfigFile{
		OS: t.os, Architecture: t.arch, Created: created, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			Entrypoint: []string{"/usr/bin/dcann"}, User: fmt.Sprintf("%d:%[1]d", imageUser), WorkingDir: imageData,
			Env: []string{"PATH=/usr/bin", "HOME=" + imageData},
			Labels: map[string]string{
				"org.opencontainers.image.title": "dcann", "org.opencontainers.image.description": summary,
				"org.opencontainers.image.source": homepage, "org.opencontainers.image.licenses": licence,
				"org.opencontainers.image.version": r.version, "org.opencontainers.image.revision": r.commit,
				"org.opencontainers.image.created": r.time.Format(time.RFC3339),
			},
		},
	})
	if err != nil {
		return nil, err
	}

	for _, files := range [][]file{baseFiles(), below("usr/", own)} {
		archive, err := r.tar(withDirectories(files))
		if err != nil {
			return nil, err
		}
		archive = compress(archive, gzip.DefaultCompression)

		layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive)), nil },
			tarball.WithMediaType(types.OCILayer))
		if err != nil {
			return nil, err
		}
		if image, err = mutate.Append(image, mutate.Addendum{Layer: layer, History: v1.History{Created: created}}); err != nil {
			return nil, err
		}
	}
	return image, nil
}

// writeImage writes the image as a tar of an OCI layout. It includes manifest.json, which older versions of Docker need.
func (r *release) writeImage(t target, own []file) error {
	image, err := r.image(t, own)
	if err != nil {
		return err
	}

	dir, err := os.MkdirTemp(r.work, "image")
	if err != nil {
		return err
	}
	index, err := layout.Write(dir, empty.Index)
	if err != nil {
		return err
	}

	name := "dcann:" + r.version
	if err := index.AppendImage(image, layout.WithPlatform(v1.Platform{OS: t.os, Architecture: t.arch}), layout.WithAnnotations(
		map[string]string{"org.opencontainers.image.ref.name": r.version, "io.containerd.image.name": "docker.io/library/" + name})); err != nil {
		return err
	}

	forDocker, err := dockerManifest(image, name)
	if err != nil {
		return err
	}
	files := []file{text("manifest.json", forDocker)}
	if err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(os.DirFS(dir), name)
		files = append(files, text(name, content))
		return err
	}); err != nil {
		return err
	}

	archive, err := r.tar(withDirectories(files))
	if err != nil {
		return err
	}
	return r.write(r.name(t)+".oci.tar", archive)
}

func dockerManifest(image v1.Image, name string) ([]byte, error) {
	m, err := image.Manifest()
	if err != nil {
		return nil, err
	}
	d := tarball.Descriptor{Config: "blobs/sha256/" + m.Config.Digest.Hex, RepoTags: []string{name}}
	for _, layer := range m.Layers {
		d.Layers = append(d.Layers, "blobs/sha256/"+layer.Digest.Hex)
	}
	return json.Marshal(tarball.Manifest{d})
}
