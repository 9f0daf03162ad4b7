package federation

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"

	"github.com/theupdateframework/go-tuf/v2/metadata"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
)

// This file keeps a Follower in sync with its local copy of the root zone, which is stored in Config.Dir. Several processes may
// share that directory, so every access takes a file lock and first reloads what other processes have written.
//
// The zone is the signed list of all registries, published as a repository of The Update Framework (TUF). Its "roots" are a chain
// of files that list the signing keys. The chain begins with the pinned root, which the user has supplied (Config.Root). The
// timestamp file leads, by hashes, to all the other current files.

// ErrNotStored means that a fetched zone is valid and in use, but could not be written to the directory. The directory may be
// full or read-only. A process that starts later begins with the older copy. The error's kind is Unavailable.
var ErrNotStored error = registry.Errorf(registry.Unavailable, "the fetched root zone is in use, but cannot be stored on disk")

// errConcurrentRefresh means that another refresh has changed the trusted files while this one was fetching.
var errConcurrentRefresh error = registry.Errorf(registry.Unavailable, "timed out fetching the root zone, "+
	"because concurrent refreshes kept updating the local copy")

// Load reads the zone from the local copy, if there is one. It makes no network request.
func (f *Follower) Load() error {
	return f.withLock(func(error) error { return nil }) // withLock itself does the loading
}

// CopyFails reports whether the local copy was damaged or could not be written at the last attempt.
func (f *Follower) CopyFails() bool { return f.CopyError() != nil }

// CopyError returns the error from the last attempt to load or write the local copy, or nil if the attempt succeeded.
func (f *Follower) CopyError() error {
	if err := f.copyErr.Load(); err != nil {
		return *err
	}
	return nil
}

// withLock locks the directory, reloads the zone from it, and runs the callback. If the directory cannot be locked, the zone is
// still reloaded. The callback then receives the locking error, and must not write.
func (f *Follower) withLock(do func(lockErr error) error) error {
	f.mu.Lock()
	defer f.mu.Unlock()

	unlock, lockErr := f.config.Dir.Lock(0o700)
	if lockErr == nil {
		defer unlock()
	}

	if err := f.load(); err != nil {
		f.copyErr.Store(&err)
		if errors.Is(err, errLaterSpec) || cause.IsLocalOSError(err) {
			return invalid("cannot use the copy of the root zone in %s: %v", f.config.Dir, err)
		}
		return &registry.Error{
			Kind: registry.Invalid,
			Detail: fmt.Sprintf("the copy of the zone in %s is damaged, or does not match the pinned root: %v: "+
				"move it away to begin again", f.config.Dir, err),
			Cause: cause.FileDamaged.PickMoreSpecific(cause.Of(err)),
		}
	}
	return do(lockErr)
}

// The method load reads the trusted roots and the zone from the directory (TUF 5.2). The caller holds f.mu.
func (f *Follower) load() error {
	ctx := context.Background()
	d := f.config.Dir
	if f.copyMatchesMemory() {
		return nil
	}

	roots, err := rootsUpTo(ctx, f.config.Root, d, math.MaxInt) // no limit, as the copy accumulates roots over many refreshes
	if err != nil {
		return err
	}
	// f.roots may hold newer roots that could not be written to disk. Do not replace those with a shorter list.
	if len(roots) >= len(f.roots) {
		f.roots = roots
	}

	if _, err := Read(ctx, d, roots[0].Name); errors.Is(err, fs.ErrNotExist) {
		// The directory lacks the pinned root, so any zone in it was verified against a different root. Remove the timestamp, so
		// that the directory is treated as empty and the next refresh fetches everything.
		_ = hostfs.Remove(filepath.Join(string(d), TimestampFile))
		return nil
	}
	if _, err := Read(ctx, d, TimestampFile); errors.Is(err, fs.ErrNotExist) {
		return nil // no zone is stored yet
	}

	z, err := OpenOwn(roots, d)
	if err != nil {
		return err
	}

	// If the last fetched zone could not be written, the zone in memory is newer than the copy, and must stay in use.
	u := update{start: f.config.Now(), roots: roots, current: f.Zone()}
	if u.checkRollback(z) == nil {
		f.setZone(z)
	}
	return nil
}

// copyMatchesMemory reports whether the directory has the verified files that are in use, byte for byte, and no newer root.
// Verifying them again would give the same zone, and would take most of a refresh's CPU time. The caller holds f.mu.
func (f *Follower) copyMatchesMemory() bool {
	z := f.Zone()
	if z == nil || !bytes.Equal(z.rootText, f.roots[len(f.roots)-1].Text) { // z was not verified against the newest root
		return false
	}

	ctx := context.Background()
	for _, file := range slices.Concat(f.roots, z.files) {
		if text, err := Read(ctx, f.config.Dir, file.Name); err != nil || !bytes.Equal(text, file.Text) {
			return false
		}
	}
	_, err := Read(ctx, f.config.Dir, RoleFile(metadata.ROOT, z.Version.Root.Version+1))
	return errors.Is(err, fs.ErrNotExist)
}

// setZone makes z the current zone. The caller holds f.mu.
func (f *Follower) setZone(z *Zone) {
	old := f.Zone()
	if old != nil && old.Version == z.Version {
		if bytes.Equal(old.timestampText(), z.timestampText()) {
			// Nothing has changed. Do not modify z, because it may already be in use.
			return
		}
		z.signers = old.signers // only the timestamp is new, so the cache of the countries' parsed keys stays valid
	}
	f.zone.Store(z)
}

// fingerprint returns the contents of the newest root file and of the timestamp file, which together identify all trusted files.
// The caller holds f.mu.
func (f *Follower) fingerprint() []byte {
	root := f.roots[len(f.roots)-1].Text
	if z := f.Zone(); z != nil {
		return slices.Concat(root, z.timestampText())
	}
	return root
}

// refreshOnce runs the TUF workflow against one source. It holds no lock while it fetches, so an unresponsive source
// blocks no other refresh. It returns errConcurrentRefresh if the trusted files have changed meanwhile.
func (f *Follower) refreshOnce(ctx context.Context, from Source) error {
	from, stop := withEarlyTimestamp(ctx, from)
	defer stop()

	u := update{from: from}
	var before []byte
	err := f.withLock(func(error) error {
		u.start = f.config.Now()
		u.roots = f.roots
		u.current = f.Zone()
		before = f.fingerprint()
		return nil
	})
	if err != nil {
		return err
	}

	z, updateErr := u.run(ctx)

	return f.withLock(func(lockErr error) error {
		if !bytes.Equal(before, f.fingerprint()) {
			if ctx.Err() != nil { // there is no time to retry
				return cmp.Or(updateErr, errConcurrentRefresh)
			}
			return errConcurrentRefresh
		}

		// Keep valid new roots even if the update failed: they may revoke the keys that signed the other files.
		f.roots = u.roots
		if updateErr != nil {
			if err := f.store(lockErr, u.roots); err != nil {
				f.copyErr.Store(&err)
			}
			return updateErr
		}

		err := f.store(lockErr, slices.Concat(u.roots, z.files))
		f.copyErr.Store(&err)
		f.setZone(z)
		return err
	})
}

// The method store writes files to the local copy. If lockErr is set, the directory could not be locked, and nothing is written.
// The error wraps ErrNotStored.
func (f *Follower) store(lockErr error, files []File) error {
	err := lockErr
	if err == nil {
		err = f.config.Dir.Write(files...)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotStored, err)
	}
	return nil
}
