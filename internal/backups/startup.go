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

// This file lists and interprets backup file names for a starting server, mainly to detect that its data was lost or rolled back.

// startupWait is how long a starting server waits for the listing of its backups, if the listing is not required for startup.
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

// HasNonEmptyBackup reports whether location has a non-empty backup in the given series. It returns false if location cannot be
// listed.
func HasNonEmptyBackup(ctx context.Context, env Env, location, seriesName string) bool {
	files, _ := listAtStartup(ctx, env, location, seriesName+"-", "")
	return slices.ContainsFunc(parseBackups(files), func(b Backup) bool { return b.Condition != Empty })
}

// ListFileNames returns the file names at location that begin with prefix. It uses a short timeout, as suits a starting server.
// If location is empty, it returns nil.
func ListFileNames(ctx context.Context, env Env, location, prefix string) (names []string, _ error) {
	if location == "" {
		return nil, nil
	}

	files, err := listAtStartup(ctx, env, location, prefix, "")
	for _, f := range files {
		names = append(names, f.Name)
	}
	return names, err
}

// ListNodeFileNames is like ListFileNames, but lists one node's backups and change files. nodeSeries is the node's series; if it
// is empty, all files are listed. Change files from before the given time may be omitted, because listing them in a bucket would
// take too long.
func ListNodeFileNames(ctx context.Context, env Env, location, nodeSeries string, since time.Time) ([]string, error) {
	if nodeSeries == "" {
		return ListFileNames(ctx, env, location, "")
	}
	names, err := ListFileNames(ctx, env, location, nodeSeries+"-")
	if err != nil {
		return names, err
	}

	prefix := series{name: nodeSeries}.changesPrefix()
	changes, err := listAtStartup(ctx, env, location, prefix, prefix+since.Add(-listMargin).UTC().Format(timeLayout))
	for _, f := range changes {
		names = append(names, f.Name)
	}
	return names, err
}

// ListLocalFileNames returns all file names at location if that is a directory, and nil if it is a bucket. It ignores errors.
func ListLocalFileNames(env Env, location string) []string {
	if s3.IsURL(location) {
		return nil
	}
	names, _ := ListFileNames(context.Background(), env, location, "")
	return names
}

// FilesFromNames returns a File for each name, with no other field set. Such files can be parsed, but not opened.
func FilesFromNames(names ...string) (files []File) {
	for _, name := range names {
		files = append(files, File{Name: name})
	}
	return files
}

// FileWithRaftIndex is a registry's backup or change file, with the node that wrote it and its last Raft index.
type FileWithRaftIndex struct {
	Name, Node string
	Last       uint64
}

// FindRollbackCandidates returns the registry files among fileNames that could indicate a rollback. Such a file belongs to the
// timeline of the server's last run, but has an unexpected date (see uptime.IsExpectedBackupTime).
func FindRollbackCandidates(fileNames []string, uptime *lastbackup.UptimeHistory) (found []FileWithRaftIndex) {
	own := uptime.LastPeriod().Timeline
	add := func(f File, series, timeline string, made time.Time, index uint64) {
		if own != "" && timeline == own && !uptime.IsExpectedBackupTime(made) {
			found = append(found, FileWithRaftIndex{f.Name, strings.TrimPrefix(series, SeriesOwner(series)+"-"), index})
		}
	}

	files := FilesFromNames(fileNames...)
	for _, b := range parseBackups(files) {
		add(b.File, b.Series, b.Timeline, b.Time, b.Index)
	}
	for _, f := range parseChanges(files) {
		add(f.File, f.Series, f.Timeline, f.Time, f.Last)
	}
	return found
}

// FindUnrecordedBackup looks for evidence that a connector's data was rolled back. A connector records the Unix time of its last
// backup in UptimePeriod.Position, so a newer backup is such evidence. The search covers fileNames and the file named by
// uptime.RollbackEvidenceFile. It skips backups that are dated in the future, or that uptime.IsExpectedBackupTime accepts.
func FindUnrecordedBackup(fileNames []string, uptime *lastbackup.UptimeHistory) (_ Backup, found bool) {
	last := uptime.LastPeriod()
	for _, b := range slices.Backward(parseBackups(append(FilesFromNames(fileNames...), File{Name: uptime.RollbackEvidenceFile()}))) {
		isLater := last.Position > 0 && b.Timeline == last.Timeline && b.Time.Unix() > int64(last.Position)
		if isLater && !uptime.IsExpectedBackupTime(b.Time) && !lastbackup.IsInFuture(b.Time, time.Now()) {
			return b, true
		}
	}
	return Backup{}, false
}

// CheckNoRegistryBackups returns nil only if location can be listed and contains no registry's files.
func CheckNoRegistryBackups(ctx context.Context, env Env, location string) error {
	in := Input{Env: env}
	defer in.Close()
	catalog, err := in.ListBackups(ctx, location)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("backup-dir is missing: create it, or mount its disk: %w", err)
	}
	if err != nil {
		return fmt.Errorf("backup-dir may have the backups of a registry: %w", err)
	}

	timelines := catalog.FilterBySeriesPrefix(RegistrySeriesName("", "")).Timelines()
	if len(timelines) == 0 {
		return nil
	}
	return registry.Errorf(registry.Conflict, "%s has the backups of a registry: timeline %s. "+
		"If all its nodes have lost their data, run dcann restore. A different registry needs a backup-dir of its own",
		catalog, timelines[len(timelines)-1])
}
