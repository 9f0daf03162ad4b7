package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/registry"
)

// This file is what a server learns from the names of its backups.

// startupWait is how long a server waits for that list, if it can start without it.
const startupWait = 5 * time.Second

// listAtStartup is store.list with a short timeout. It omits the files that were deleted from a bucket.
func listAtStartup(ctx context.Context, env Env, location, prefix, after string) ([]File, error) {
	ctx, cancel := context.WithTimeout(ctx, startupWait)
	defer cancel()
	env.listLimit = startupWait
	from, err := openStore(env, location, 0)
	if err != nil {
		return nil, err
	}
	defer from.close()
	return from.list(ctx, prefix, after)
}

// HasBackupWithData reports whether the destination has a backup of this organisation's server with customers. It returns false
// if the destination cannot be listed.
func HasBackupWithData(ctx context.Context, env Env, location, series string) bool {
	files, _ := listAtStartup(ctx, env, location, series+"-", "")
	return slices.ContainsFunc(parseBackups(files), func(b Backup) bool { return b.Condition != Empty })
}

// ListNames returns the names that begin with prefix, for a server that is starting. location may be empty.
func ListNames(ctx context.Context, env Env, location, prefix string) (names []string, _ error) {
	if location == "" {
		return nil, nil
	}

	files, err := listAtStartup(ctx, env, location, prefix, "")
	for _, f := range files {
		names = append(names, f.Name)
	}
	return names, err
}

// ListNodeNames is ListNames for one node's series, or for all files if that is empty. It may omit the series' change files from
// before since, which would take too long to list in a bucket.
func ListNodeNames(ctx context.Context, env Env, location, name string, since time.Time) ([]string, error) {
	if name == "" {
		return ListNames(ctx, env, location, "")
	}
	names, err := ListNames(ctx, env, location, name+"-")
	if err != nil {
		return names, err
	}

	prefix := series{name: name}.changesPrefix()
	changes, err := listAtStartup(ctx, env, location, prefix, prefix+since.Add(-listMargin).UTC().Format(timeLayout))
	for _, f := range changes {
		names = append(names, f.Name)
	}
	return names, err
}

// ListLocalNames is ListNames for a check that contacts no bucket, and ignores errors.
func ListLocalNames(env Env, location string) []string {
	if s3.IsURL(location) {
		return nil
	}
	names, _ := ListNames(context.Background(), env, location, "")
	return names
}

// FilesNamed returns files of which only the names are known.
func FilesNamed(names ...string) (files []File) {
	for _, name := range names {
		files = append(files, File{Name: name})
	}
	return files
}

// IndexedFile is a registry's backup or change file.
type IndexedFile struct {
	Name, Node string
	Last       uint64 // its last Raft index
}

// IndexedFiles returns a registry's files that are of the last run's timeline, and that runs does not excuse.
func IndexedFiles(names []string, runs *lastbackup.Runs) (found []IndexedFile) {
	own := runs.Last().Timeline
	add := func(f File, series, timeline string, made time.Time, index uint64) {
		if own != "" && timeline == own && !runs.Excuses(made) {
			found = append(found, IndexedFile{f.Name, strings.TrimPrefix(series, OwnerOf(series)+"-"), index})
		}
	}

	files := FilesNamed(names...)
	for _, b := range parseBackups(files) {
		add(b.File, b.Series, b.Timeline, b.Time, b.Index)
	}
	for _, f := range parseChanges(files) {
		add(f.File, f.Series, f.Timeline, f.Time, f.Last)
	}
	return found
}

// LaterBackup returns a backup that a connector's store does not know, unless runs excuses it or it is dated in the future.
// It also considers runs.Lacked. The position of the runs is the Unix time of the last backup that the store knows.
func LaterBackup(names []string, runs *lastbackup.Runs) (_ Backup, found bool) {
	last := runs.Last()
	for _, b := range slices.Backward(parseBackups(append(FilesNamed(names...), File{Name: runs.Lacked()}))) {
		isLater := last.Position > 0 && b.Timeline == last.Timeline && b.Time.Unix() > int64(last.Position)
		if isLater && !runs.Excuses(b.Time) && !lastbackup.InFuture(b.Time, time.Now()) {
			return b, true
		}
	}
	return Backup{}, false
}

// CheckNoRegistry returns nil only if the backup destination can be listed and has no registry's files.
func CheckNoRegistry(ctx context.Context, env Env, location string) error {
	in := Input{Env: env}
	defer in.Close()
	catalog, err := in.List(ctx, location)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("backup-dir is missing: create it, or mount its disk: %w", err)
	}
	if err != nil {
		return fmt.Errorf("backup-dir may have the backups of a registry: %w", err)
	}

	timelines := catalog.Of(RegistrySeries("", "")).Timelines()
	if len(timelines) == 0 {
		return nil
	}
	return registry.Errorf(registry.Conflict, "%s has the backups of a registry: timeline %s. "+
		"If all its nodes have lost their data, run dcann restore. A different registry needs a backup-dir of its own",
		catalog, timelines[len(timelines)-1])
}
