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
	Issuer  string           `json:"issuer,omitzero"`  // of a gate: the URL in the provider's record; of a connector: its url
	Wallet  string           `json:"wallet,omitzero"`  // of the wallet's host: the URL for browsers
	Key     string           `json:"key,omitzero"`     // of a witness or an auditor, for trust files
	Zone    string           `json:"zone,omitzero"`    // of the keeper: the URL of the root zone
	API     string           `json:"api,omitzero"`     // of a connector: the URL for applications
	Admin   string           `json:"admin,omitzero"`   // unix:PATH; of a node also host:port, or off
	Monitor string           `json:"monitor,omitzero"` // URL
	Country registry.Country `json:"country,omitzero"` // of a node
}

// Write writes the ready file, completely or not at all, so that a waiting program never reads a part of it. path may be empty.
func (a Addresses) Write(path string) error {
	text, err := wire.Encode(a)
	if path == "" || err != nil {
		return err
	}

	err = durable.WriteVia(unfinished(path), path, bytes.NewReader(append(text, '\n')), 0o644) // other users may wait for it
	if err != nil {
		return fmt.Errorf("--ready-file: %w", err)
	}
	return nil
}

// unfinished returns the path at which the ready file is written, before it is renamed.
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
	_ = os.Remove(probe) // it may be a link, and Create follows none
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
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) { // as for an empty path
		return err
	}
	return nil
}
