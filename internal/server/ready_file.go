package server

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Addresses is the content of a server's ready file.
type Addresses struct {
	HTTP    string           `json:"http"`             // URL of the listener; empty without one
	Issuer  string           `json:"issuer,omitzero"`  // for a gate, the URL in the provider's record; for a connector, its "url" setting
	Wallet  string           `json:"wallet,omitzero"`  // wallet host only: the URL for browsers
	Key     string           `json:"key,omitzero"`     // witness or auditor only: its key for trust files
	Zone    string           `json:"zone,omitzero"`    // keeper only: the URL of the root zone
	API     string           `json:"api,omitzero"`     // connector only: the URL for applications
	Admin   string           `json:"admin,omitzero"`   // admin socket, as unix:PATH; a node may have host:port or "off" instead
	Monitor string           `json:"monitor,omitzero"` // URL of the monitoring listener
	Country registry.Country `json:"country,omitzero"` // node only
}

// Write writes the ready file atomically, so that a waiting program never reads a partial file. It does nothing if path is empty.
func (a Addresses) Write(path string) error {
	text, err := wire.Encode(a)
	if path == "" || err != nil {
		return err
	}

	// The file is world-readable, because other users may poll it.
	err = durable.WriteViaTempFile(unfinished(path), path, bytes.NewReader(append(text, '\n')), 0o644)
	if err != nil {
		return fmt.Errorf("--ready-file: %w", err)
	}
	return nil
}

// unfinished returns the temporary path at which the ready file is written before it is renamed.
func unfinished(path string) string {
	return filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".new")
}

// ClearReadyFile removes the ready file of an earlier run, and checks that a new one can be written. The error is a usage
// error, unless the disk is full.
func (p *Process) ClearReadyFile() error {
	if p.ReadyFile == "" {
		return nil
	}

	probe := unfinished(p.ReadyFile)
	_ = os.Remove(probe) // Create would fail on a leftover file or symlink
	err := errors.Join(removeReadyFile(p.ReadyFile), durable.Create(probe, nil, 0o644))
	if err == nil {
		return os.Remove(probe)
	}

	err = fmt.Errorf("--ready-file: %w", err)
	if errors.Is(err, syscall.ENOSPC) {
		return err
	}
	return errtag.UsageError{Err: err}
}

func removeReadyFile(path string) error {
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) { // an empty path also yields ErrNotExist
		return err
	}
	return nil
}
