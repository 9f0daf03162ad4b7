package backups

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/s3"
)

// Catalog lists the contents of one or more directories and buckets. It is built from file names alone.
type Catalog struct {
	Backups        []Backup            // the oldest first
	Changes        []ChangeFile        // a registry's change files, sorted by Raft index range
	JournalChanges []JournalChangeFile // change files of gates' revocation journals, oldest first

	files     []File // all files, including those of other servers
	locations []string
}

// IsDirOrBucket reports whether location is a directory or a bucket, as opposed to a single file.
func IsDirOrBucket(location string) bool {
	if s3.IsURL(location) {
		name := path.Base(location)
		return !strings.HasSuffix(name, ".age") && !datedName.MatchString(name) && !changesName.MatchString(name)
	}

	info, err := os.Stat(location)
	return err == nil && info.IsDir()
}

// ListBackups lists the given directories and buckets. The caller must call in.Close after reading the files.
func (in *Input) ListBackups(ctx context.Context, locations ...string) (c Catalog, err error) {
	for _, location := range slices.Compact(slices.Sorted(slices.Values(locations))) {
		from, err := openStore(in.Env, location, 0)
		if err != nil {
			return Catalog{}, err
		}
		in.stores = append(in.stores, from)
		c.locations = append(c.locations, from.path(""))

		files, err := from.listOriginals(ctx, "")
		if err != nil {
			return Catalog{}, err
		}
		c.files = append(c.files, files...)
	}

	c.Backups = parseBackups(c.files)
	c.Changes = parseChanges(c.files)
	c.JournalChanges = ParseJournalChangeFiles(c.files)
	return c, nil
}

// ListRestoreCandidates is like ListBackups, for a restore that chooses its files automatically. It omits unencrypted files in a
// bucket. No backup job writes such a file, so an attacker may have planted it.
func (in *Input) ListRestoreCandidates(ctx context.Context, locations ...string) (Catalog, error) {
	c, err := in.ListBackups(ctx, locations...)
	isPlanted := func(f File) bool { return f.IsInBucket() && !f.IsEncrypted() }

	all := slices.Concat(FilesOf(c.Backups), FilesOf(c.Changes), FilesOf(c.JournalChanges))
	if planted := slices.DeleteFunc(all, func(f File) bool { return !isPlanted(f) }); len(planted) > 0 {
		in.Say("WARNING: unencrypted files in a bucket are passed over, because no backup job writes them: %d, such as %s. "+
			"If they are yours, copy them to a directory", len(planted), planted[0].Path())
	}

	c.Backups = slices.DeleteFunc(c.Backups, func(b Backup) bool { return isPlanted(b.File) })
	c.Changes = slices.DeleteFunc(c.Changes, func(f ChangeFile) bool { return isPlanted(f.File) })
	c.JournalChanges = slices.DeleteFunc(c.JournalChanges, func(p JournalChangeFile) bool { return isPlanted(p.File) })
	return c, err
}

// String returns the listed directories and buckets, for messages.
func (c Catalog) String() string { return strings.Join(c.locations, " and ") }

// FilterBySeriesPrefix returns a catalog of the files whose series name begins with prefix, such as "registry-" or "registry-fr-".
func (c Catalog) FilterBySeriesPrefix(prefix string) Catalog {
	c.Backups = slices.DeleteFunc(slices.Clone(c.Backups), func(b Backup) bool { return !strings.HasPrefix(b.Series, prefix) })
	c.Changes = slices.DeleteFunc(slices.Clone(c.Changes), func(f ChangeFile) bool { return !strings.HasPrefix(f.Series, prefix) })
	c.JournalChanges = FilterJournalChangeFiles(c.JournalChanges, func(p JournalChangeFile) bool { return strings.HasPrefix(p.Owner, prefix) })
	return c
}

// Timeline summarises the backup files of one timeline. A timeline begins when a server's data is bootstrapped or restored.
type Timeline struct {
	ID          string // a lastbackup.Timeline's ID; empty for files from releases without timelines
	Owner       string // such as registry-fr
	First, Last time.Time
	Files       int
	Index, Term uint64 // the highest Raft index and term in the files; set only for a registry
	HasData     bool   // true if the timeline has a change file or a non-empty backup

	deleted int // how many of its files exist only as old object versions
}

func (t Timeline) String() string {
	files := fmt.Sprint("files: ", t.Files)
	if t.deleted > 0 && t.deleted == t.Files {
		files += ", all deleted, but the bucket still has their old versions"
	}
	return fmt.Sprintf("%s (%s, from %s to %s, %s)", cmp.Or(t.ID, "without an ID"), t.Owner,
		t.First.Format(time.RFC3339), t.Last.Format(time.RFC3339), files)
}

func (t *Timeline) addFile(f File, made time.Time) {
	t.Files++
	if f.version != "" {
		t.deleted++
	}

	if made.Before(t.First) {
		t.First = made
	}
	if made.After(t.Last) {
		t.Last = made
	}
}

// Timelines returns the catalog's timelines, sorted by the time of their last file.
func (c Catalog) Timelines() (timelines []Timeline) {
	add := func(f File, id, series string, made time.Time) *Timeline {
		owner := SeriesOwner(series)
		i := slices.IndexFunc(timelines, func(t Timeline) bool { return t.ID == id && t.Owner == owner })
		if i < 0 {
			i = len(timelines)
			timelines = append(timelines, Timeline{ID: id, Owner: owner, First: made})
		}

		t := &timelines[i]
		t.addFile(f, made)
		return t
	}

	for _, b := range c.Backups {
		t := add(b.File, b.Timeline, b.Series, b.Time)
		t.Index = max(t.Index, b.Index)
		if b.Condition != Empty {
			t.HasData = true
		}
	}
	for _, f := range c.Changes {
		t := add(f.File, f.Timeline, f.Series, f.Time)
		t.Index = max(t.Index, f.Last)
		t.Term = max(t.Term, f.Term)
		t.HasData = true
	}
	for _, p := range c.JournalChanges { // skip timelines without a backup: a journal alone cannot be restored
		if slices.ContainsFunc(timelines, func(t Timeline) bool { return t.ID == p.Timeline && t.Owner == p.Owner }) {
			add(p.File, p.Timeline, p.Owner, p.Time)
		}
	}

	slices.SortStableFunc(timelines, func(a, b Timeline) int { return a.Last.Compare(b.Last) })
	return timelines
}

// SeriesOwner returns the first two parts of a series name, such as "registry-fr": the kind of server, and its country or
// organisation.
func SeriesOwner(seriesName string) string {
	parts := strings.SplitN(seriesName, "-", 3)
	return strings.Join(parts[:min(2, len(parts))], "-")
}
