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

// This file chooses where "dcann watch" stores the last results. Without --state, they are under watch/ in the wallet directory:
//
//	HASH.db          for a list in regular files; HASH covers their paths. Earlier releases also put unnamed lists here
//	unnamed/HASH.db  for an unnamed list, such as a pipe; HASH covers its identifiers
//	shared-HASH.db   each identifier's newest result, shared by all versions of an unnamed list: see recorddiff.SharedResultsFile

// StateFileConfig determines the state file, in which a Watch stores the last results.
type StateFileConfig struct {
	File   string // if empty, a default path is derived from the other fields
	Wallet string // the wallet directory, or ""

	Args  []string // the identifiers and lists, as given on the command line
	Lists []string // the elements of Args that are lists

	Unverified bool   // the results come straight from Registry, without proofs
	Registry   string // the registry's URL
}

// keepUnnamed is how long the state file of an unnamed list is kept after its last use. It is long enough for a monthly job.
const keepUnnamed = 35 * 24 * time.Hour

// openStore opens state.File, or the default state file.
func (w *Watch) openStore(state StateFileConfig) (err error) {
	path := state.File
	if path == "" && state.Wallet == "" {
		return errors.New("there is no wallet directory in which to save the last lookup results")
	}
	if path == "" {
		path, w.shared = w.defaultState(state)
	}

	if !exists(path) && exists(string(w.shared)) {
		w.env.Logf("this list has changed or is new, so it goes on from the last answers of earlier lists. " +
			"If several jobs watch lists without a file name, give each its own --state")
	} else if !exists(path) && w.shared != "" {
		w.env.Logf("no earlier answers of this list were found, so this run starts afresh")
	}
	if w.store, err = recorddiff.Open(path); err != nil {
		return err
	}
	w.env.Logf("watching %s; the last answers are in %s", text.CountWithNoun(len(w.list.rows), "identifier", "identifiers"), path)

	if w.shared != "" {
		now := w.env.Now()
		_ = os.Chtimes(path, now, now) // mark the file as used, because a run without changes does not write to it
		removeUnused(filepath.Join(state.Wallet, "watch", "unnamed"), now.Add(-keepUnnamed))
	}
	return nil
}

// defaultState returns the paths of the state files to use without --state. The shared file's path is empty unless the list is
// unnamed.
func (w *Watch) defaultState(state StateFileConfig) (own string, shared recorddiff.SharedResultsFile) {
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
	return own, recorddiff.SharedResultsFile(filepath.Join(dir, sharedName(state)))
}

// sharedName returns the name of the shared state file. The name must survive a change to a list's identifiers, so it hashes the
// list arguments instead of their content. A manual check of one identifier has no list argument, so it uses a different file
// from a nightly job that reads a pipe. The manual check therefore cannot hide a change from that job.
func sharedName(state StateFileConfig) string {
	hash := sha256.New()
	if state.Unverified { // a node's and a resolver's results differ, so keep them apart
		fmt.Fprintln(hash, "unverified", state.Registry)
	}
	for _, list := range state.Lists {
		fmt.Fprintf(hash, "%q", lastingFiles([]string{list}))
	}
	return fmt.Sprintf("shared-%.8x.db", hash.Sum(nil))
}

// removeUnused deletes the state files in dir that were last used before the given time. Their results are not lost, because the
// shared file has them too. A file that cannot be deleted is left for the next run.
func removeUnused(dir string, before time.Time) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || info.ModTime().After(before) {
			continue
		}

		path := filepath.Join(dir, entry.Name())
		if store, err := recorddiff.Open(path); err == nil { // skip files that are in use, or are not state files
			_ = store.Close()
			_ = os.Remove(path)
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// lastingFiles returns the absolute paths of args if all are regular files, and nil otherwise.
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
