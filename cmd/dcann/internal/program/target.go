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

// OutputKind is the kind of an output path. It determines which existing files may be replaced, and whether "-" means standard
// output. A command declares its output paths, and the root command checks them before that command runs.
type OutputKind string

// The kinds of output paths.
const (
	NewFile     OutputKind = "new file"                    // never replaces a file
	NewOrStdout OutputKind = "new file or standard output" // like NewFile, but also accepts "-"

	// Each of these replaces only an earlier file of its kind, or an empty one.
	ResultsFile OutputKind = "result of a list"
	ReadyFile   OutputKind = "ready file"
	MetricsFile OutputKind = "metrics file of a test restore"
	SampleFile  OutputKind = "sample"

	// DownloadFile replaces a file only with --replace. The command calls CheckSafeToOverwrite itself, because only the command
	// knows whether the contents differ.
	DownloadFile OutputKind = "download"

	// EditedFile is a file or directory that the command modifies in place. The command reads it first, and rejects any other
	// format.
	EditedFile OutputKind = "edited file"

	// ResumableFile is a new file, or one left by an interrupted run. The command recognises a file that it can resume, and
	// replaces nothing.
	ResumableFile OutputKind = "resumed file"

	// BackupFile is like NewOrStdout, but package internal/backups checks for an existing file. That package has a timeout in
	// case the disk hangs.
	BackupFile OutputKind = "backup"
)

// StdoutPath is the path that means standard output.
const StdoutPath = "-"

const targetAnnotation = "dcann_target"

// MarkFlagAsOutput registers the named flag as an output path of kind t.
func (t OutputKind) MarkFlagAsOutput(flags *pflag.FlagSet, flagName string) {
	annotate(flags.Lookup(flagName), targetAnnotation, string(t))
}

// OutputKindOf returns the kind of a flag's output path, or "" if the flag is not an output path.
func OutputKindOf(f *pflag.Flag) OutputKind {
	if kind := f.Annotations[targetAnnotation]; kind != nil {
		return OutputKind(kind[0])
	}
	return ""
}

func (t OutputKind) streams() bool {
	return t == NewOrStdout || t == ResultsFile || t == SampleFile || t == DownloadFile || t == BackupFile
}

// CheckSafeToWrite returns an error if writing a file of kind t to the given path would destroy an unrelated file. It modifies
// nothing.
func (t OutputKind) CheckSafeToWrite(path string) error {
	switch {
	case path == "", path == StdoutPath && t.streams():
		return nil
	case path == StdoutPath:
		return errors.New("this cannot go to standard output: give a name in place of -")
	case t == NewFile, t == NewOrStdout:
		return checkNew(path)
	case t == ResumableFile, t == DownloadFile, t == BackupFile:
		return nil
	}

	info, err := os.Stat(path)
	switch {
	case err != nil: // the file does not exist, or the write will report the error
		return nil
	case !info.Mode().IsRegular() && (t == EditedFile || t == SampleFile):
		return nil
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file", path)
	}

	start, err := readStart(path)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w, so it may not be an earlier %s: it belongs to %s. Change its owner, or delete it",
			err, t, fileowner.UserName(fileowner.Of(info)))
	case err != nil:
		return err
	case t != EditedFile && t.recognises(start):
		return nil
	case isSecret(start):
		return secretError(path)
	case t != EditedFile:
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

// readStart returns the start of a file, up to the maximum size of a key file.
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

// RegisterOutputPath checks an output path, and registers it for Write. otherArgs holds the command's other arguments.
func (s *Session) RegisterOutputPath(kind OutputKind, path string, otherArgs []string) error {
	if s.targets == nil {
		s.targets = map[string]OutputKind{}
	}
	s.targets[path] = kind

	var err error
	switch kind {
	case ResultsFile: // the input list may be an earlier results file, which must not be overwritten
		err = s.checkNotInput(path, otherArgs...)
	case ReadyFile, MetricsFile, SampleFile, EditedFile:
		err = s.checkNotInput(path)
	}
	return cmp.Or(err, kind.CheckSafeToWrite(path))
}

// checkNotInput returns an error if path is also an input of the command: standard input, the value of a file flag, or one of the
// additional paths given.
func (s *Session) checkNotInput(path string, inputs ...string) error {
	out, err := os.Stat(path)
	if err != nil || path == StdoutPath || !out.Mode().IsRegular() {
		return nil
	}

	s.Command.Flags().VisitAll(func(f *pflag.Flag) {
		if takes, _ := pflag.UnquoteUsage(f); takes == "file" && OutputKindOf(f) == "" {
			inputs = append(inputs, f.Value.String())
		}
	})
	same := false
	for _, name := range inputs {
		in, _ := os.Stat(name) // on error, the result is nil, for which os.SameFile returns false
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

// CheckSafeToOverwrite returns an error unless a download may replace the file at path. It does not compare the file with the
// download. allowReplace is the value of --replace.
func (s *Session) CheckSafeToOverwrite(path string, allowReplace bool) error {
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
	case !allowReplace:
		return fmt.Errorf("%s exists, and differs from the download: add --replace to overwrite it", path)
	}
	return nil
}

// Write writes content to path, which must be one of the command's declared output paths. A regular file is written completely or
// not at all.
func (s *Session) Write(path string, content []byte, mode fs.FileMode) error {
	t := s.targets[path]
	if t == "" || t == DownloadFile || t == BackupFile {
		return fmt.Errorf("%s is not an output path of %s", path, s.Command.CommandPath())
	}
	if err := t.CheckSafeToWrite(path); err != nil { // the file may have changed since RegisterOutputPath
		return errtag.Usage(err)
	}

	info, absent := os.Lstat(path)
	switch {
	case path == StdoutPath:
		_, err := s.Stdout.Write(content)
		return err
	case t == NewFile, t == NewOrStdout, t == ResumableFile:
		return durable.Create(path, content, mode)
	case t == SampleFile && absent == nil && !info.Mode().IsRegular(): // such as /dev/stdout
		return os.WriteFile(path, content, mode)
	case absent == nil && info.Mode().IsRegular():
		return outfile.ReplaceContent(path, content)
	}
	return durable.Replace(path, content, mode)
}
