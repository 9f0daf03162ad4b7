package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/registry"
)

// forgedURL is as long as newVaultURL, so that it fits into the same rows.
const forgedURL = "https://data.thief.example/"

func (s *story) alteredStoreIsCaught(ctx context.Context) error {
	n := s.killed
	config, err := s.fleet.ReadNode(n.config)
	if err != nil {
		return err
	}

	s.tell(fmt.Sprintf("An intruder on the machine of %s stops the node, writes another address for the vault\n"+
		"into its store, and starts it again. A client that does not verify is sent to the thief.", n.name))
	if err := n.alter(ctx, config.Data, newVaultURL, forgedURL); err != nil {
		return err
	}

	believed, _ := s.run(ctx, "resolve", "--retry", "1m", "--registry", n.url, string(s.provider))
	s.tell("With the trust file, the same command verifies the answer, and refuses it.")
	verified, refusal := s.run(ctx, "resolve", "--retry", "1m", "--registry", n.url, "--trust", filepath.Join(s.dir, "trust.txt"),
		string(s.provider))

	s.tell("The operator repairs the store.")
	mending, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience) // also if the story is interrupted
	defer cancel()
	if err := n.alter(mending, config.Data, forgedURL, newVaultURL); err != nil {
		return err
	}

	caught := errors.Is(refusal, registry.Unverifiable) && !strings.Contains(verified, forgedURL)
	return s.expect(strings.Contains(believed, forgedURL) && caught, "the thief's address from the node, and a refusal of its proof")
}

// alter stops the node, replaces a text in all rows of its state, and starts it again.
func (n *process) alter(ctx context.Context, data, old, forged string) error {
	n.signal(syscall.SIGTERM, patience)

	dir, err := fsm.OpenDir(vfs.Default, data)
	if err != nil {
		return err
	}
	db, err := pebble.Open(dir.Path(), &pebble.Options{Logger: silent{pebble.DefaultLogger}, DisableWAL: true,
		ErrorIfNotExists: true})
	if err != nil {
		return err
	}
	if err := errors.Join(replaceAll(db, []byte(old), []byte(forged)), db.Flush(), db.Close()); err != nil {
		return err
	}

	if err := n.start(); err != nil {
		return err
	}
	return n.wait(ctx)
}

func replaceAll(db *pebble.DB, old, forged []byte) error {
	rows, err := db.NewIter(nil)
	if err != nil {
		return err
	}
	for ok := rows.First(); ok && err == nil; ok = rows.Next() {
		if bytes.Contains(rows.Value(), old) {
			err = db.Set(rows.Key(), bytes.ReplaceAll(rows.Value(), old, forged), pebble.NoSync)
		}
	}
	return errors.Join(err, rows.Close())
}

// silent leaves out what Pebble says when all is well.
type silent struct{ pebble.Logger }

func (silent) Infof(string, ...any) {}
