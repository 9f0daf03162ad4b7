package watch

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/resolver/watch/recorddiff"
)

// This file chooses where dcann watch keeps the last answers. Without --state, they are in watch/ in the wallet directory:
//
//	HASH.db          a list in files, named after their paths; from earlier releases, also a list without a name
//	unnamed/HASH.db  a list without a name, such as a pipe, named after its identifiers
//	shared-HASH.db   the newest answers of those lists: see recorddiff.Shared

// State says where the last answers are kept.
type State struct {
	File   string // if it is empty, the other fields choose one
	Wallet string // the wallet directory, or ""

	Args  []string // the identifiers and lists, as the user has named them
	Lists []string // those of Args that are lists

	Unverified bool   // the answers are those of Registry, without proofs
	Registry   string // its URL
}

// keepUnnamed is how long the file of one version of a list outlasts its last use. It covers a monthly job.
const keepUnnamed = 35 * 24 * time.Hour

// openStore opens State.File, or its default.
func (w *Watch) openStore(state State) (err error) {
	path := state.File
	if path == "" && state.Wallet == "" {
		return errors.New("there is no wallet directory in which to save the last lookup results")
	}
	if path == "" {
		path, w.shared = w.defaultState(state)
	}

	if !exists(path) && exists(string(w.shared)) {
		w.env.Say("this list has changed or is new, so it goes on from the last answers of earlier lists. " +
			"If several jobs watch lists without a file name, give each its own --state")
	} else if !exists(path) && w.shared != "" {
		w.env.Say("no earlier answers of this list were found, so this run starts afresh")
	}
	if w.store, err = recorddiff.Open(path); err != nil {
		return err
	}
	w.env.Say("watching %s; the last answers are in %s", text.Counted(len(w.list.rows), "identifier", "identifiers"), path)

	if w.shared != "" {
		now := w.env.Now()
		_ = os.Chtimes(path, now, now) // a run without changes writes nothing
		removeUnused(filepath.Join(state.Wallet, "watch", "unnamed"), now.Add(-keepUnnamed))
	}
	return nil
}

// defaultState returns the files for a list without --state.
func (w *Watch) defaultState(state State) (own string, shared recorddiff.Shared) {
	dir := filepath.Join(state.Wallet, "watch")
	hash := sha256.New()
	fmt.Fprintln(hash, state.Unverified)
	if files := lastingFiles(state.Args); files != nil {
		fmt.Fprintf(hash, "%q", files)
		return filepath.Join(dir, fmt.Sprintf("%.8x.db", hash.Sum(nil))), ""
	}

	for _, r := range w.list.rows {
		fmt.Fprintln(hash, r.ID)
	}
	name := fmt.Sprintf("%.8x.db", hash.Sum(nil))
	own = filepath.Join(dir, name)
	if !exists(own) {
		own = filepath.Join(dir, "unnamed", name)
	}
	return own, recorddiff.Shared(filepath.Join(dir, sharedName(state)))
}

// sharedName is made of what stays the same when a job's identifiers change. So a look at one typed identifier does not take
// a change away from the nightly pipe.
func sharedName(state State) string {
	hash := sha256.New()
	if state.Unverified { // a node and a resolver give different facts
		fmt.Fprintln(hash, "unverified", state.Registry)
	}
	for _, list := range state.Lists {
		fmt.Fprintf(hash, "%q", lastingFiles([]string{list}))
	}
	return fmt.Sprintf("shared-%.8x.db", hash.Sum(nil))
}

// removeUnused deletes the state files in dir that were last used before a time. The shared file has their identifiers too.
// What cannot be deleted is left to the next run.
func removeUnused(dir string, before time.Time) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || info.ModTime().After(before) {
			continue
		}

		path := filepath.Join(dir, entry.Name())
		if store, err := recorddiff.Open(path); err == nil { // otherwise a running command has it, or it is not ours
			_ = store.Close()
			_ = os.Remove(path)
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// lastingFiles returns the absolute paths of args, if all are plain files.
func lastingFiles(args []string) (paths []string) {
	for _, arg := range args {
		info, unknown := os.Stat(arg)
		path, err := filepath.Abs(arg)
		if unknown != nil || err != nil || !info.Mode().IsRegular() {
			return nil
		}
		paths = append(paths, path)
	}
	return paths
}
