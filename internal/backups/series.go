package backups

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/registry"
)

// BackupHealth classifies a finished backup. It determines whether that backup can cause older ones to expire. The value is part
// of the file name, because a later run cannot read the content of an encrypted file.
type BackupHealth string

// The values of Backup.Condition.
const (
	Good    BackupHealth = ""
	Empty   BackupHealth = ".empty"   // the backup has no customers, because the server is new or has lost its disk
	Stale   BackupHealth = ".stale"   // the backup may lack acknowledged writes
	Damaged BackupHealth = ".damaged" // the backup lacks the content of some files
	Extra   BackupHealth = ".extra"   // an unscheduled backup that fills a gap between change files
)

// complete reports whether c describes a regular backup with all of its server's data.
func (c BackupHealth) complete() bool { return c == Good || c == Empty }

// OrganisationSeriesName returns the series name for the backups of a gate or a connector: serverKind, followed by the last
// characters of the organisation's ID. A series name is the file name prefix that identifies a server.
func OrganisationSeriesName(serverKind string, organisation registry.ID) string {
	const length = 8
	return serverKind + "-" + string(organisation[max(0, len(organisation)-length):])
}

// RegistrySeriesName returns the series name (the file name prefix) for a registry node's backups. With an empty node, it returns
// the prefix common to a country's nodes. With an empty country, it returns the prefix common to all registries.
func RegistrySeriesName[C ~string](country C, node string) string {
	if country == "" {
		return "registry-"
	}
	return "registry-" + string(country) + "-" + node
}

// SeriesHeader is the response header in which a gate or a connector sends its series name. The backup command copies the value
// to BackupStream.Expected.Series.
const SeriesHeader = "Dcann-Backup-Series"

const timeLayout = "20060102T150405Z"

var (
	// datedName matches the name of a full backup, and captures its series, time, timeline, index and condition. Earlier releases
	// do not recognise a name with a timeline, so they never remove such a file.
	datedName = regexp.MustCompile(`^(.+)-(\d{8}T\d{6}Z)(?:-(` + lastbackup.TimelineIDPattern + `))?(?:-(\d+))?` +
		`(|\.empty|\.stale|\.damaged|\.extra)\.backup(?:\.age)?$`)
	unsafeInName = regexp.MustCompile(`[^\w.-]`)
)

func safeName(series string) string { return unsafeInName.ReplaceAllString(series, "_") }

// series holds the backups of one server in one store. The series name is the prefix of the backups' file names.
type series struct {
	store store
	name  string
	files []Backup // the oldest first
}

// Backup is a full backup file, with the metadata parsed from its name.
type Backup struct {
	File
	Series    string
	Time      time.Time // when the backup began
	Timeline  string    // empty if the backup is from an earlier release
	Index     uint64    // a registry's last Raft index; 0 for other servers, and for a stale backup
	Condition BackupHealth

	// hasCompanion is true if Condition was read from a companion: an empty file with this file's name plus a suffix such as
	// ".damaged". A large upload is named before its condition is known, so a companion may correct it (see
	// commitUnderEarlyName).
	hasCompanion bool
}

// isBehind reports whether b is newer than the given backup but has a lower Raft index, as happens after a rollback.
func (b Backup) isBehind(earlier Backup) bool {
	return 0 < b.Index && b.Index < earlier.Index && b.Time.After(earlier.Time)
}

// readSeries lists the backups of one series.
func readSeries(ctx context.Context, from store, name string) (series, error) {
	files, err := from.list(ctx, safeName(name)+"-", "")
	return seriesIn(from, name, files), err
}

// seriesIn returns the backups of one series among the files of a store.
func seriesIn(from store, name string, files []File) series {
	s := series{store: from, name: safeName(name)}
	s.files = slices.DeleteFunc(parseBackups(files), func(b Backup) bool { return b.Series != s.name })
	return s
}

// parseBackups returns the regular files whose names match datedName, oldest first.
func parseBackups(files []File) (backups []Backup) {
	companions := map[string]BackupHealth{}
	for _, f := range files {
		if suffix := BackupHealth(path.Ext(f.Name)); suffix == Damaged || suffix == Empty {
			companions[strings.TrimSuffix(f.Name, string(suffix))] = suffix
		}
	}

	for _, f := range files {
		parts := datedName.FindStringSubmatch(f.Name)
		if parts == nil || f.special {
			continue
		}
		made, err := time.Parse(timeLayout, parts[2])
		if err != nil {
			continue
		}

		b := Backup{File: f, Series: parts[1], Time: made, Timeline: parts[3], Condition: BackupHealth(parts[5])}
		if index, err := strconv.ParseUint(parts[4], 10, 64); err == nil {
			b.Index = index
		}
		if suffix, ok := companions[f.Name]; ok {
			b.Condition = suffix
			b.hasCompanion = true
		}
		backups = append(backups, b)
	}

	slices.SortStableFunc(backups, func(a, b Backup) int { return a.Time.Compare(b.Time) })
	return backups
}

// ParseBackupName returns the metadata in a backup's dated name, or the zero Backup if name has another form.
func ParseBackupName(name string) Backup {
	if found := parseBackups(FilesFromNames(name)); len(found) > 0 {
		return found[0]
	}
	return Backup{}
}

// next returns the name and metadata for a new backup. If another backup is dated in the same second, the new one is dated in the
// next free second.
func (s series) next(now time.Time, result BackupMetadata, encrypted bool) Backup {
	made := now.UTC().Truncate(time.Second)
	for _, b := range s.files {
		if b.Time.Equal(made) {
			made = made.Add(time.Second)
		}
	}

	name := s.name + "-" + made.Format(timeLayout)
	if result.Timeline.ID != "" {
		name += "-" + result.Timeline.ID
	}
	if result.Index > 0 {
		name += "-" + strconv.FormatUint(result.Index, 10)
	}
	name += string(result.Condition) + ".backup"
	if encrypted {
		name += ".age"
	}

	return Backup{File: File{Name: name, store: s.store}, Series: s.name, Time: made, Timeline: result.Timeline.ID,
		Index: result.Index, Condition: result.Condition}
}
