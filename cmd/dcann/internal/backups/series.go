package backups

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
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
	Extra   Condition = ".extra"   // it was made out of turn, to fill a gap between change files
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
	// datedName matches the series, the time, the history, the point and the condition. Earlier releases do not match a name
	// with a history, so they never remove such a file.
	datedName = regexp.MustCompile(`^(.+)-(\d{8}T\d{6}Z)(?:-(` + lastbackup.IDPattern + `))?(?:-(\d+))?` +
		`(|\.empty|\.stale|\.damaged|\.extra)\.backup(?:\.age)?$`)
	unsafeInName = regexp.MustCompile(`[^\w.-]`)
)

// series is the backups of one server in one directory.
type series struct {
	dir, name string
	files     []datedFile // the oldest first
}

type datedFile struct {
	path      string
	series    string
	time      time.Time // when the backup began
	modified  time.Time // read only if history is empty
	history   string    // empty if an earlier release has made the backup
	point     string
	condition Condition
}

// readSeries lists the backups of one series in dir.
func readSeries(dir, name string) (series, error) {
	s := series{dir: dir, name: unsafeInName.ReplaceAllString(name, "_")}

	all, err := readBackups(dir)
	s.files = slices.DeleteFunc(all, func(f datedFile) bool { return f.series != s.name })
	return s, err
}

// readBackups lists the regular files in dir that have exactly a dated name, the oldest first.
func readBackups(dir string) (files []datedFile, _ error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("cannot list the earlier backups: %w", err)
	}

	for _, entry := range entries {
		parts := datedName.FindStringSubmatch(entry.Name())
		if parts == nil || !entry.Type().IsRegular() {
			continue
		}

		made, err := time.Parse(timeLayout, parts[2])
		if err != nil {
			continue
		}

		f := datedFile{path: filepath.Join(dir, entry.Name()), series: parts[1], time: made, history: parts[3], point: parts[4],
			condition: Condition(parts[5])}
		if f.history == "" {
			if info, err := entry.Info(); err == nil {
				f.modified = info.ModTime()
			}
		}
		files = append(files, f)
	}

	slices.SortStableFunc(files, func(a, b datedFile) int { return a.time.Compare(b.time) })
	return files, nil
}

// next names a new backup. If another has the same second, it takes the next free one.
func (s series) next(now time.Time, result Result, encrypted bool) datedFile {
	made := now.UTC().Truncate(time.Second)
	for _, f := range s.files {
		if f.time.Equal(made) {
			made = made.Add(time.Second)
		}
	}

	name := s.name + "-" + made.Format(timeLayout)
	for _, part := range []string{result.History.ID, result.Point} {
		if part != "" {
			name += "-" + part
		}
	}
	name += string(result.Condition) + ".backup"
	if encrypted {
		name += ".age"
	}
	return datedFile{path: filepath.Join(s.dir, name), time: made, history: result.History.ID, point: result.Point,
		condition: result.Condition}
}
