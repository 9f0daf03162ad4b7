package demo

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/registry"
)

func (s *faultScenes) storeIsAltered(ctx context.Context) error {
	domain := strings.TrimPrefix(s.sh.vars["site"], "http://")
	const thief = "thieves.example"
	// The forged domain has the same length as "localhost:PORT", so that the altered rows stay valid.
	forged := thief[len(thief)-len(domain):]

	n := s.servers.nodesOf(home)[2]
	s.sh.vars["node"] = n.url
	const resolve = "resolve --registry $node $shop"
	if err := n.alter(ctx, domain, forged); err != nil {
		return err
	}
	if err := s.sh.expect(ctx, patiently, resolve, forged); err != nil {
		return err
	}
	const asCompany = " --wallet $dir/company" + patiently
	if err := s.sh.expectError(ctx, asCompany, resolve+" --trust $dir/trust.txt", registry.Unverifiable); err != nil {
		return err
	}

	s.sh.print("# The operator repairs the store.")
	return n.alter(ctx, forged, domain)
}

// alter stops the node, replaces the old text with the forged text in all rows of its state, and restarts the node.
func (n *process) alter(ctx context.Context, old, forged string) error {
	n.signal(syscall.SIGTERM, patience)

	dir, err := fsm.OpenDir(vfs.Default, filepath.Join(filepath.Dir(n.config), "data"))
	if err != nil {
		return err
	}
	db, err := pebble.Open(dir.ActiveStatePath(), &pebble.Options{Logger: quietPebbleLogger{pebble.DefaultLogger}, DisableWAL: true,
		ErrorIfNotExists: true})
	if err != nil {
		return err
	}
	if err := errors.Join(replaceAll(db, []byte(old), []byte(forged)), db.Flush(), db.Close()); err != nil {
		return err
	}
	return start(ctx, n)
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

// quietPebbleLogger is a Pebble logger that drops informational messages.
type quietPebbleLogger struct{ pebble.Logger }

func (quietPebbleLogger) Infof(string, ...any) {}
