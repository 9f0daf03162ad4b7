package backups

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
)

// Condition says whether a whole backup can take the place of older ones. It is part of the dated name, because a later
// run cannot look into an encrypted file.
type Condition string

// The conditions of a backup.
const (
	Good    Condition = ""
	Empty   Condition = ".empty"   // no customers: the server is new, or has lost its disk
	Stale   Condition = ".stale"   // it may lack acknowledged writes
	Damaged Condition = ".damaged" // it lacks the content of some files
)

// complete reports whether a backup has all that its server should have given.
func (c Condition) complete() bool { return c == Good || c == Empty }

// SeriesOf returns the series of an organisation's server: its kind, and the end of the identifier.
func SeriesOf(kind string, organisation registry.ID) string {
	const length = 8
	return kind + "-" + string(organisation[max(0, len(organisation)-length):])
}

const timeLayout = "20060102T150405Z"

var (
	datedName    = regexp.MustCompile(`^(.+)-(\d{8}T\d{6}Z)(|\.empty|\.stale|\.damaged)\.backup(?:\.age)?$`)
	unsafeInName = regexp.MustCompile(`[^\w.-]`)
)

// series is the backups of one server in one directory.
type series struct {
	dir, name string
	files     []datedFile // the oldest first
}

type datedFile struct {
	path      string
	time      time.Time
	condition Condition
}

// readSeries lists the regular files in dir that have exactly a dated name of this series.
func readSeries(dir, name string) (series, error) {
	s := series{dir: dir, name: unsafeInName.ReplaceAllString(name, "_")}

	entries, err := os.ReadDir(dir) // sorted by name, and so by time
	if err != nil {
		return s, fmt.Errorf("cannot list the earlier backups: %w", err)
	}

	for _, entry := range entries {
		parts := datedName.FindStringSubmatch(entry.Name())
		if parts == nil || parts[1] != s.name || !entry.Type().IsRegular() {
			continue
		}

		made, err := time.Parse(timeLayout, parts[2])
		if err != nil {
			continue
		}
		s.files = append(s.files, datedFile{filepath.Join(dir, entry.Name()), made, Condition(parts[3])})
	}
	return s, nil
}

// next names a new backup. If another has the same second, it takes the next free one.
func (s series) next(now time.Time, condition Condition, encrypted bool) datedFile {
	made := now.UTC().Truncate(time.Second)
	for _, f := range s.files {
		if f.time.Equal(made) {
			made = made.Add(time.Second)
		}
	}

	name := s.name + "-" + made.Format(timeLayout) + string(condition) + ".backup"
	if encrypted {
		name += ".age"
	}
	return datedFile{filepath.Join(s.dir, name), made, condition}
}

// expired returns the paths that can go once newest is stored: all that are older than the last keep good backups. An empty
// backup displaces only empty ones, and a stale or damaged one displaces nothing.
//
// Files that are dated after newest stay, and do not count. So a clock that was wrong never costs the latest backup.
func (s series) expired(newest datedFile, keep int) (paths []string) {
	if keep == 0 || !newest.condition.complete() {
		return nil
	}

	kept := 1
	for _, f := range slices.Backward(s.files) {
		protected := newest.condition == Empty && f.condition != Empty
		if protected || f.time.After(newest.time) {
			continue
		}

		if kept == keep {
			paths = append(paths, f.path)
		} else if f.condition == newest.condition {
			kept++
		}
	}
	return paths
}
