package program

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/outfile"
)

// Target is the kind of an output path. It decides what may be replaced there, and what - means. A command declares its
// output paths, and the root checks them before the command runs.
type Target string

// The kinds of output paths.
const (
	NewFile     Target = "new file"                    // replaces nothing
	NewOrStdout Target = "new file or standard output" // the same, and takes -

	// Each of these replaces only an earlier file of its kind, or an empty one.
	Results     Target = "result of a list"
	ReadyFile   Target = "ready file"
	MetricsFile Target = "metrics file of a test restore"
	Sample      Target = "sample"

	// Download replaces a file only with --replace. The command asks MayOverwrite, since only it knows what differs.
	Download Target = "download"

	// Edited is a file or directory that the command exists to change. The command reads it first, and refuses another format.
	Edited Target = "edited file"

	// Resumed is a new file, or the one of an interrupted run. The command recognises that, and replaces nothing.
	Resumed Target = "resumed file"

	// Backup is like NewOrStdout, but internal/backups refuses an existing file: it has a time limit for a disk that hangs.
	Backup Target = "backup"
)

// Stdout is the path that means standard output.
const Stdout = "-"

const targetAnnotation = "dcann_target"

// Declare makes a flag an output path of this kind.
func (t Target) Declare(flags *pflag.FlagSet, name string) {
	annotate(flags.Lookup(name), targetAnnotation, string(t))
}

// TargetOf returns the kind of a flag, or "" if it is no output path.
func TargetOf(f *pflag.Flag) Target {
	if kind := f.Annotations[targetAnnotation]; kind != nil {
		return Target(kind[0])
	}
	return ""
}

func (t Target) streams() bool {
	return t == NewOrStdout || t == Results || t == Sample || t == Download || t == Backup
}

// Check refuses a path at which a file of this kind would destroy another. It changes nothing.
func (t Target) Check(path string) error {
	switch {
	case path == "", path == Stdout && t.streams():
		return nil
	case path == Stdout:
		return errors.New("this cannot go to standard output: give a name in place of -")
	case t == NewFile, t == NewOrStdout:
		return checkNew(path)
	case t == Resumed, t == Download, t == Backup:
		return nil
	}

	info, err := os.Stat(path)
	switch {
	case err != nil: // nothing is there, or the write says what is wrong
		return nil
	case !info.Mode().IsRegular() && (t == Edited || t == Sample):
		return nil
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file", path)
	}

	start, err := readStart(path)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w, so it may not be an earlier %s: it belongs to %s. Change its owner, or delete it",
			err, t, fileowner.Name(fileowner.Of(info)))
	case err != nil:
		return err
	case t != Edited && t.recognises(start):
		return nil
	case isSecret(start):
		return secretError(path)
	case t != Edited:
		return fmt.Errorf("%s exists, and is not an earlier %s: name another file, or delete this one", path, t)
	}
	return nil
}

func checkNew(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("%s exists, and is never written over: name another file", path)
	}
	_, err := os.Stat(filepath.Dir(path))
	return err
}

// readStart returns as much of a file as a key can have.
func readStart(path string) ([]byte, error) {
	f, err := hostfs.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, keyfile.MaxBytes))
}

func secretError(path string) error {
	return fmt.Errorf("%s has a key or a recovery sheet, and is never written over: name another file", path)
}

// AddTarget checks an output path of this run, and lets Write use it. args are the command's other arguments.
func (s *Session) AddTarget(t Target, path string, args []string) error {
	if s.targets == nil {
		s.targets = map[string]Target{}
	}
	s.targets[path] = t

	var err error
	switch t {
	case Results: // an earlier result is also a list
		err = s.checkNotInput(path, args...)
	case ReadyFile, MetricsFile, Sample, Edited:
		err = s.checkNotInput(path)
	}
	return cmp.Or(err, t.Check(path))
}

// checkNotInput refuses a file that the command also gets as standard input, in a flag that takes a file, or in inputs.
func (s *Session) checkNotInput(path string, inputs ...string) error {
	out, err := os.Stat(path)
	if err != nil || path == Stdout || !out.Mode().IsRegular() {
		return nil
	}

	s.Command.Flags().VisitAll(func(f *pflag.Flag) {
		if takes, _ := pflag.UnquoteUsage(f); takes == "file" && TargetOf(f) == "" {
			inputs = append(inputs, f.Value.String())
		}
	})
	same := false
	for _, name := range inputs {
		in, _ := os.Stat(name) // SameFile is false for nil
		same = same || os.SameFile(in, out)
	}
	if stdin, ok := s.Stdin.(fs.File); ok {
		in, _ := stdin.Stat()
		same = same || os.SameFile(in, out)
	}

	if same {
		return fmt.Errorf("%s is also an input of this command: name another file", path)
	}
	return nil
}

// MayOverwrite returns nil if a download may replace the file at path, whatever the download has. replace is --replace.
func (s *Session) MayOverwrite(path string, replace bool) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() { // opening a named pipe would block
		return fmt.Errorf("%s is not a regular file", path)
	}
	if err := s.checkNotInput(path); err != nil {
		return err
	}
	start, err := readStart(path)
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && len(start) == 0:
		return nil
	case err != nil:
		return err
	case isSecret(start):
		return secretError(path)
	case !replace:
		return fmt.Errorf("%s exists, and differs from the download: add --replace to overwrite it", path)
	}
	return nil
}

// Write writes a whole file to one of the command's declared output paths, or nothing.
func (s *Session) Write(path string, content []byte, mode fs.FileMode) error {
	t := s.targets[path]
	if t == "" || t == Download || t == Backup {
		return fmt.Errorf("%s is not an output path of %s", path, s.Command.CommandPath())
	}
	if err := t.Check(path); err != nil { // again, since time has passed
		return errtag.Usage(err)
	}

	info, absent := os.Lstat(path)
	switch {
	case path == Stdout:
		_, err := s.Stdout.Write(content)
		return err
	case t == NewFile, t == NewOrStdout, t == Resumed:
		return durable.Create(path, content, mode)
	case t == Sample && absent == nil && !info.Mode().IsRegular(): // such as /dev/stdout
		return os.WriteFile(path, content, mode)
	case absent == nil && info.Mode().IsRegular():
		return outfile.Rewrite(path, content)
	}
	return durable.Replace(path, content, mode)
}
