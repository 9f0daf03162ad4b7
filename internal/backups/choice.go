package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/plumbing/frames"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/program"
)

// Choice has the flags and the argument with which a restore command finds its files.
type Choice struct {
	Timeline string
	Until    time.Time // zero: as much as there is
	PlanOnly bool

	// Locate sets one of these.
	File        string // the backup that the operator has named
	Destination string // the directory or bucket to choose from

	command program.Command
}

const choiceHelp = `

SOURCE is a directory or s3://BUCKET/PREFIX. Its default is the setting backup-dir. The command
chooses the files there, and prints its plan; --plan stops after that. If two timelines ran side
by side, as after a drill, it refuses until --timeline names one. SOURCE can also be a single
backup, or - for standard input. Encrypted files need --identity.

If a file is damaged or unreadable, the command takes others that reach the same recovery point. It
waits up to 5 minutes for a bucket, or as long as --retry says, and then goes on where it was.`

// RestoreHelp ends the help of a command with the flags of Choice and Rehearsal.
const RestoreHelp = choiceHelp + rehearsalHelp

// AddTo gives a command the flags. The command takes one argument, SOURCE, or none.
func (ch *Choice) AddTo(c program.Command) {
	ch.command = c
	c.Flags().StringVar(&ch.Timeline, "timeline", "", "restore the timeline with this `ID`, which dcann backup list shows")
	c.Flags().String("until", "", "restore no data from after this `time`, such as 2026-07-01T14:30:00Z")
	c.Flags().BoolVar(&ch.PlanOnly, "plan", false, "only print which files would be restored, by their names")
}

// Locate reads the command's arguments, and makes in wait for a bucket.
// An empty argument is not the default, so that an unset variable restores nothing.
func (ch *Choice) Locate(in *Input, args []string) error {
	in.Settings.DefaultRetry = longRetry
	settings := in.Settings
	ch.Timeline = strings.ToLower(input.Token(ch.Timeline))

	switch {
	case len(args) == 0 && settings.Dir == "":
		return program.Usagef("the setting backup-dir is not set: name the directory or the bucket with the backups, or one backup")
	case len(args) == 0:
		ch.Destination = settings.Dir
	case args[0] == "":
		return program.Usagef("SOURCE is empty: expected a directory, a bucket or a backup")
	case IsDestination(args[0]):
		ch.Destination = args[0]
	case ch.PlanOnly:
		return program.Usagef("--plan chooses among files, but SOURCE is no directory or bucket: dcann backup show describes one backup")
	default:
		ch.File = args[0]
	}

	var err error
	ch.Until, err = TimeFlag(ch.command, "until")
	return err
}

// CheckNamedFile refuses the flags that choose among backups if the operator has named one. It is for servers
// without change files.
func (ch *Choice) CheckNamedFile() error {
	if ch.File != "" && (ch.Timeline != "" || !ch.Until.IsZero()) {
		return program.Usagef("--timeline and --until choose among backups: name their directory or bucket in place of one backup")
	}
	return nil
}

// TimeFlag returns the time in a flag, or zero if the flag was not given. It requires a time zone:
// a guess could lose hours of data.
func TimeFlag(c program.Command, name string) (time.Time, error) {
	flag := c.Flags().Lookup(name)
	if !flag.Changed {
		return time.Time{}, nil
	}

	text := strings.ToUpper(input.Token(flag.Value.String()))
	text = strings.NewReplacer("UTC", "Z", "T", "").Replace(text)
	for _, clock := range []string{"15:04:05Z07:00", "15:04:05Z0700", "15:04Z07:00", "15:04Z0700"} {
		if t, err := time.Parse(time.DateOnly+clock, text); err == nil && !t.IsZero() {
			return t, nil
		}
	}
	return time.Time{}, program.Usagef("--%s is %q: expected a date, a time and its zone, "+
		"such as 2026-07-01T14:30:00Z or 2026-07-01T16:30+02:00", name, flag.Value)
}

// Outline is a plan as the operator sees it.
type Outline struct {
	Timeline      string    `json:"timeline"`
	Backup        string    `json:"backup"`
	ChangeFiles   int       `json:"changeFiles,omitzero"`
	RecoveryPoint time.Time `json:"recoveryPoint"` // by the names of the files
}

// Outline describes the restore of one of the plan's backups. It warns of files that the bucket has only as old versions.
func (p Plan) Outline(s *program.Session, b Backup, until time.Time) Outline {
	o := Outline{Timeline: p.Timeline.ID, Backup: b.Path(), RecoveryPoint: b.Time}
	files := []File{b.File}

	isPastUntil := func() bool { return !until.IsZero() && o.RecoveryPoint.After(until) }

	for _, f := range p.Following(b) {
		if isPastUntil() {
			break
		}
		files = append(files, f.File)
		o.ChangeFiles++
		if f.Time.After(o.RecoveryPoint) {
			o.RecoveryPoint = f.Time
		}
	}
	if isPastUntil() {
		o.RecoveryPoint = until.UTC()
	}

	warnOfOldVersions(s, files)
	return o
}

func warnOfOldVersions(s *program.Session, files []File) {
	replaced := slices.DeleteFunc(slices.Clone(files), func(f File) bool { return f.version == "" })
	if len(replaced) > 0 {
		s.Say("WARNING: the restore reads the first versions of files that were later deleted or overwritten: %d, such as %s",
			len(replaced), replaced[0].Path())
	}
}

// Lines returns the text of the outline.
func (o Outline) Lines() []string {
	lines := []string{"timeline: " + cmp.Or(o.Timeline, "none is named"), "backup: " + o.Backup}
	if o.ChangeFiles > 0 {
		lines = append(lines, fmt.Sprint("change files: ", o.ChangeFiles))
	}
	return append(lines, "recovery point: about "+o.RecoveryPoint.Format(time.RFC3339))
}

// Print prints an outline: as the result of --plan, and otherwise as messages.
func (ch *Choice) Print(s *program.Session, outline interface{ Lines() []string }) error {
	if ch.PlanOnly {
		return s.Show(outline, func(w io.Writer) {
			for _, line := range outline.Lines() {
				_ = program.PrintLine(w, "%s", line)
			}
		})
	}

	for _, line := range outline.Lines() {
		s.Say("%s", line)
	}
	return nil
}

// Plan lists the destination, and chooses among the files whose series begin with prefix. It is for servers whose backups do not
// say which timelines they continue, so it warns of earlier ones. The caller closes the catalog, also after an error.
func (ch *Choice) Plan(ctx context.Context, s *program.Session, in *Input, prefix string) (Plan, Catalog, error) {
	catalog, err := ReadCatalog(ctx, s, in.Settings, ch.Destination)
	if err != nil {
		return Plan{}, catalog, err
	}

	plan, err := catalog.Of(prefix).Choose(Target{Timeline: ch.Timeline, Until: ch.Until, Now: s.Now()})
	if len(plan.Earlier) > 0 && err == nil {
		plan.warn("this is the latest timeline. If it is a drill's, or began on an empty disk, name an earlier one with --timeline: %s",
			join(plan.Earlier))
	}
	in.SayWarnings(s, plan)
	return plan, catalog, err
}

// AdviseOlder adds the way out to the failure of a gate's or a connector's backup. They have no change files, so no other
// backup reaches the same recovery point, and only the operator may choose an older one.
func (p Plan) AdviseOlder(path string, err error) error {
	lacksKey := errors.Is(err, errNoKey) || errors.Is(err, errWrongKey)
	fileFailed := IsUnreadable(err) || errors.Is(err, ErrDamaged) || errors.Is(err, frames.ErrDamaged)
	if !fileFailed || lacksKey || errors.Is(err, context.Canceled) {
		return err
	}

	i := slices.IndexFunc(p.Backups, func(b Backup) bool { return b.Path() == path })
	if i < 0 || i+1 == len(p.Backups) {
		return err
	}
	return fmt.Errorf("%w. If %s stays unusable, --until %s restores the backup before it, and loses what has changed since",
		err, path, p.Backups[i+1].Time.Format(time.RFC3339))
}
