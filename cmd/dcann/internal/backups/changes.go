package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
)

// ChangeSource is a running node of a registry.
type ChangeSource struct {
	Series  string // as in its backups' Result
	History string // the ID of its present history
	Head    Range  // how far it is now
	Full    Source // runs beside Copy

	// Copy writes the changes that follow a range to w, and verifies them on the way. The error's kind is NotFound if the node
	// no longer has them.
	Copy func(w io.Writer, previous Range) (Range, error)
}

// SavedChanges names the files that SaveChanges has written.
type SavedChanges struct {
	File   string `json:"file,omitzero"`   // empty if nothing has changed
	Backup string `json:"backup,omitzero"` // the extra backup, if one was needed
}

// InDir reports whether the backup goes to --dir.
func (o *Output) InDir() bool { return o.dir != "" }

// SaveChanges writes the changes since the node's last file in --dir. If there is no backup that they could follow, it makes an
// extra one first. It removes no backup, and no change file.
func (o *Output) SaveChanges(ctx context.Context, s *cli.Session, from ChangeSource) (saved SavedChanges, _ error) {
	j, err := o.newJob(s, from.Full)
	if err != nil {
		return saved, err
	}
	c, err := j.readChain(ctx, from.Series, from.History)
	if err != nil {
		return saved, err
	}

	saved.File, err = j.extend(ctx, c, from)
	if !errors.Is(err, registry.NotFound) {
		return saved, err
	}

	if refusal := j.disk.do(ctx, func() error { return j.checkExtra(c) }); refusal != nil {
		return saved, fmt.Errorf("%v, and %w", err, refusal)
	}
	s.Say("%v: making a full backup", err)
	saved.Backup, err = j.restartChain(ctx, c, from)
	if err != nil {
		return saved, err
	}

	c, err = j.readChain(ctx, from.Series, from.History)
	if err != nil {
		return saved, err
	}
	saved.File, err = j.extend(ctx, c, from)
	if err != nil {
		return saved, fmt.Errorf("the backup %s is good, but the changes since then are not backed up: %w", saved.Backup, err)
	}
	return saved, nil
}

func (j job) readChain(ctx context.Context, series, history string) (chain, error) {
	var c chain
	err := j.disk.do(ctx, func() (err error) {
		c, err = readChain(j.dir, series, history)
		if err != nil {
			return cli.Usagef("--dir: %w: expected a directory that exists, and that this user can read", err)
		}
		return nil
	})
	if err != nil {
		return chain{}, err
	}
	return c, nil
}

// extend adds a file to a chain, and returns its path. The error's kind is NotFound if the node cannot continue the chain.
func (j job) extend(ctx context.Context, c chain, from ChangeSource) (_ string, err error) {
	var stored ChangeFile
	err = registry.Errorf(registry.NotFound, "%s has no backup of this node that changes can follow", j.dir)
	for _, previous := range c.starts() {
		stored, err = j.storeChanges(ctx, c, from, previous)
		if !errors.Is(err, registry.NotFound) {
			break
		}
	}
	return stored.Path, err
}

var errNothingNew = errors.New("these changes are stored already")

// storeChanges writes no file if nothing has changed since the last one. But it does write an empty file after a backup, so that
// the restore of an older backup sees the gap.
func (j job) storeChanges(ctx context.Context, c chain, from ChangeSource, previous Range) (ChangeFile, error) {
	began := j.session.Now()

	var f ChangeFile
	j.source.Copy = func(w io.Writer) (Result, error) {
		r, err := from.Copy(w, previous)
		if err == nil && r.After == r.Last && r.Last == c.end().Last {
			err = errNothingNew
		}
		f = ChangeFile{Range: r, Path: c.series.changesPath(began, from.History, r, j.encrypted())}
		return Result{}, err
	}

	_, err := j.store(ctx, j.dir, "changes", func(Result) (string, error) {
		if _, err := os.Lstat(f.Path); err == nil { // another run was faster
			return "", errNothingNew
		}
		return f.Path, nil
	})
	if errors.Is(err, errNothingNew) {
		return ChangeFile{}, nil
	}
	if err != nil {
		return ChangeFile{}, err
	}
	return f, nil
}

// expireChanges removes the change files whose backups have expired. They hold data that people have since erased.
func (j job) expireChanges(ctx context.Context, newest Result) error {
	if j.keep == 0 || newest.Point == "" {
		return nil
	}
	c, err := j.readChain(ctx, newest.Series, newest.History.ID)
	if err != nil {
		return err
	}

	paths := c.expired()
	for _, path := range paths {
		err := j.disk.do(ctx, func() error { return os.Remove(path) })
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	if len(paths) > 0 {
		j.session.Say("removed the change files from before the oldest backup: %d", len(paths))
	}
	return nil
}
