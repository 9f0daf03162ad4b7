package backups

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// Listed is a file in a directory of backups.
type Listed struct {
	Kind string    `json:"kind"` // "backup", "changes" or "journal"
	Time time.Time `json:"time"`
	Path string    `json:"file"`
}

// List returns the backups and the journals in dir, and the last change file of each node and history. The oldest is first.
func List(dir string) ([]Listed, error) {
	all := []Listed{}

	full, err := readBackups(dir)
	if err != nil {
		return nil, err
	}
	for _, f := range full {
		all = append(all, Listed{"backup", f.time, f.path})
	}

	changes, err := ListChanges(dir)
	if err != nil {
		return nil, err
	}
	last := map[string]ChangeFile{}
	for _, f := range changes {
		last[f.series+" "+f.History] = f
	}
	for _, f := range last {
		all = append(all, Listed{"changes", f.Time, f.Path})
	}

	journals, err := journalCopies(dir)
	if err != nil {
		return nil, err
	}
	for _, path := range journals {
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		all = append(all, Listed{"journal", info.ModTime().UTC(), path})
	}

	slices.SortFunc(all, func(a, b Listed) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Path, b.Path)) })
	return all, nil
}

// Newest returns the path of the newest backup in dir that lacks no data and is not dated in the future.
func Newest(s *cli.Session, dir string) (string, error) {
	files, err := readBackups(dir)
	if err != nil {
		return "", cli.Usage(err)
	}

	files = slices.DeleteFunc(files, func(f datedFile) bool {
		usable := f.condition == Good || f.condition == Extra
		return !usable || lastbackup.InFuture(f.time, s.Now())
	})
	if len(files) == 0 {
		return "", fmt.Errorf("%s has no good backup: dcann backup list without --newest shows what it has", dir)
	}

	newest := files[len(files)-1]
	ofOtherHistory := ""
	for _, f := range files {
		if f.store() != newest.store() {
			return "", cli.Usagef("%s has backups of both %s and %s: choose one from dcann backup list without --newest",
				dir, f.store(), newest.store())
		}
		if f.history != newest.history {
			ofOtherHistory = f.path
		}
	}

	if ofOtherHistory != "" {
		s.Say("WARNING: an earlier history ends with %s. Take that backup if the server has lost its data since, "+
			"and was not restored", ofOtherHistory)
	}
	return newest.path, nil
}

// store names whose data a backup has. All nodes of a registry have the same.
func (f datedFile) store() string {
	const registryPrefix = "registry-"
	if rest, ok := strings.CutPrefix(f.series, registryPrefix); ok {
		country, _, _ := strings.Cut(rest, "-")
		return registryPrefix + country
	}
	return f.series
}
