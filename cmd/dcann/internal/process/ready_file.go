package process

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/wire"
)

// Unannounce removes the ready file, because the server does not answer yet or any more.
func Unannounce(path string) error {
	if path == "" {
		return nil
	}
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// unannounced returns the path at which the ready file is written, before it is renamed.
func unannounced(path string) string {
	return filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".new")
}

// TryAnnounce checks that the ready file can be written. It runs before the server is opened.
func TryAnnounce(path string) error {
	if path == "" {
		return nil
	}
	if err := os.WriteFile(unannounced(path), nil, 0o644); err != nil {
		return err
	}
	return os.Remove(unannounced(path))
}

// Announce writes the ready file, completely or not at all, so that a waiting program never reads a part of
// it.
func Announce(ready any, path string) error {
	if path == "" {
		return nil
	}
	text, err := wire.Encode(ready)
	if err != nil {
		return err
	}
	return durable.WriteVia(unannounced(path), path, bytes.NewReader(append(text, '\n')), 0o644) // other users may wait for it
}
