package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/registry"
)

// This file is what a starting server learns from the names of its backups.

// startupWait is how long a server waits for that list, if it can start without it.
const startupWait = 5 * time.Second

// listAtStartup lists the files that begin with prefix, but not those that were deleted from a bucket.
func listAtStartup(ctx context.Context, env Env, location, prefix string) ([]File, error) {
	ctx, cancel := context.WithTimeout(ctx, startupWait)
	defer cancel()
	from, err := openStore(env, location, 0)
	if err != nil {
		return nil, err
	}
	defer from.close()
	return from.list(ctx, prefix, "")
}

// HasBackupWithData reports whether the destination has a backup of this organisation's server with customers. It returns false
// if the destination cannot be listed.
func HasBackupWithData(ctx context.Context, env Env, location, series string) bool {
	files, _ := listAtStartup(ctx, env, location, series+"-")
	return slices.ContainsFunc(parseBackups(files), func(b Backup) bool { return b.Condition != Empty })
}

// LastIndexes returns the last Raft index of each of a timeline's files, by the name of the node that has made it.
func LastIndexes(ctx context.Context, env Env, location, timeline string) (map[string][]uint64, error) {
	files, err := listAtStartup(ctx, env, location, "")
	byNode := map[string][]uint64{}
	add := func(series, ofTimeline string, index uint64) {
		if ofTimeline == timeline {
			node := strings.TrimPrefix(series, ownerOf(series)+"-")
			byNode[node] = append(byNode[node], index)
		}
	}

	for _, b := range parseBackups(files) {
		add(b.Series, b.Timeline, b.Index)
	}
	for _, f := range parseChanges(files) {
		add(f.Series, f.Timeline, f.Last)
	}
	return byNode, err
}

// StartingJournal is the journal of a gate that is starting.
type StartingJournal struct {
	File     io.ReaderAt
	Origin   JournalOrigin
	Accepted time.Time // the provider has accepted the loss of the pieces up to this time
	Lacked   string    // what LaterPiece returned at an earlier start
}

// LaterPiece returns the name of a piece with entries that a gate's journal lacks, or "". It ignores other timelines, and the
// pieces that are dated in the future. j.Lacked counts even if location is empty, cannot be listed, or has lost that piece.
func LaterPiece(ctx context.Context, env Env, location string, j StartingJournal) (name string, err error) {
	var files []File
	if location != "" {
		files, err = listAtStartup(ctx, env, location, "changes-journal-"+j.Origin.Journal+"-")
	}
	pieces := filterPieces(parsePieces(append(files, File{Name: j.Lacked})), func(p piece) bool {
		return p.JournalOrigin == j.Origin && p.time.After(j.Accepted) && !lastbackup.InFuture(p.time, env.Now())
	})

	slices.Reverse(pieces)
	for _, p := range slices.CompactFunc(pieces, func(a, b piece) bool { return a.end == b.end }) {
		if !p.end.isIn(j.File) {
			return p.Name, nil
		}
	}
	return "", err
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
