package settings

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/durable"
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

// ClearReadyFile removes the ready file of an earlier run, and checks that a new one can be written.
func ClearReadyFile(path string) error {
	if path == "" {
		return nil
	}
	if err := program.ReadyFile.Check(path); err != nil { // the root has not seen a setting from a file or a variable
		return ReadyFileError(err)
	}
	_ = os.Remove(unannounced(path)) // it may be a link, and Create follows none
	err := errors.Join(Unannounce(path), durable.Create(unannounced(path), nil, 0o644))
	if err == nil {
		err = os.Remove(unannounced(path))
	}
	return ReadyFileError(err)
}

// checkReadyFile is for dcann config check, whose user may have fewer rights than the server.
func checkReadyFile(settings *pflag.FlagSet) error {
	path, _ := settings.GetString("ready-file") // empty if there is no such setting
	if err := program.ReadyFile.Check(path); !errors.Is(err, os.ErrPermission) {
		return ReadyFileError(err)
	}
	return nil
}

// ReadyFileError returns a usage error, unless the disk is full or err is nil.
func ReadyFileError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.ENOSPC):
		return program.ConfigError(fmt.Errorf("--ready-file: %w", err))
	}
	return program.Usagef("--ready-file: %w", err)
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
