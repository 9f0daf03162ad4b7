package holdercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/outfile"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

type vaultGetOptions struct {
	WalletOptions
	out     string
	path    string
	replace bool
}

func newVaultGetCommand(s *program.Session) *cobra.Command {
	opts := new(vaultGetOptions)
	c := &cobra.Command{
		Use:   "get STRAND[/NAME] [--out FILE]",
		Short: "download a file or a folder from a strand",
		Long: `Prints a file unchanged, even with -o json. In a terminal, it prints only displayable content,
because a company may have written the file. --out writes the file atomically.

For a strand, or a folder with a trailing slash, --out is the target directory. Identical local
files are skipped, and those that differ are overwritten only with --replace. Nothing is deleted, and
links out of the directory are not followed. A file never overwrites one with a different name, such
as A.pdf and a.pdf on a case-insensitive disk. If a file cannot be downloaded or written, the
command reports it, continues, and exits with 1.

If the connection drops, or stalls for a minute or --timeout, the download resumes. It retries for
15 seconds, or --retry if longer. If the file has changed in the meantime, the exit code is 3. If
the vault limits requests, the command waits for a minute, --timeout or --retry.`,
		Example: `  dcann vault get purchases/2026.json
  dcann vault get purchases/scans/march.pdf --out march.pdf
  dcann vault get purchases/scans/ --out Scans`,
		Args:        cli.ExactArgs("STRAND/NAME"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			opts.path = args[0]
			return withPassport(c.Context(), opts, runVaultGet)
		},
	}
	opts.AddFlags(s, c)
	c.Flags().StringVar(&opts.out, "out", "", "`file` or directory to write to")
	program.DownloadFile.MarkFlagAsOutput(c.Flags(), "out")
	c.Flags().BoolVar(&opts.replace, "replace", false, "overwrite local files that differ, except keys and recovery sheets")
	return c
}

func runVaultGet(ctx context.Context, opts *vaultGetOptions, p *holder.Passport) error {
	strand, name := splitVaultPath(opts.path)
	folder := name == "" || strings.HasSuffix(name, "/")
	if opts.out == program.StdoutPath {
		opts.out = ""
	}
	if folder && opts.out == "" {
		return errtag.Usagef("to get one file, give STRAND/NAME; to get a whole folder, add --out: dcann vault ls %s lists the files",
			strand)
	}

	s, place, err := p.Vaults.SessionForStrand(ctx, strand)
	if err != nil {
		return err
	}
	if folder {
		if err := p.Vaults.WarnOfLostFiles(ctx, s); err != nil {
			return err
		}
		d := &downloads{batch: batch{session: opts.session}, vault: s, vaultFolder: place, replace: opts.replace}
		return d.getFolder(ctx, strand, name, opts.out)
	}

	file, err := s.Get(ctx, place, name)
	if errors.Is(err, vault.NotFound) {
		if items, _ := s.List(ctx, place, name); len(items) > 0 {
			return fmt.Errorf("%w: %s is a folder, so end it with a slash, and name a directory with --out", err, opts.path)
		}
	}
	if err != nil {
		return err
	}
	defer file.Body.Close()

	if opts.out == "" {
		return opts.session.PrintUntrustedContent(file.Body)
	}
	target, existing, err := targetOf(opts.out, path.Base(name))
	if err != nil {
		return err
	}

	view := fileView{Strand: strand, Name: name, File: target}
	if refusal := opts.session.CheckSafeToOverwrite(target, opts.replace); refusal != nil && existing == outfile.Replace {
		if view.Skipped, err = hasContent(target, file); !view.Skipped {
			return cmp.Or(err, errtag.Usage(refusal))
		}
		return opts.session.ReportSuccess(view, "%s is unchanged", target)
	}

	progress := opts.session.NewProgress(name)
	err = outfile.Save(target, progress.WrapReader(file.Body, file.ContentLength), existing)
	progress.ClearLine()
	if err != nil {
		return cannotWrite(target, err)
	}
	return opts.session.ReportSuccess(view, "wrote %s", target)
}

// hasContent reports whether the local file at path has the same content as the download. It may consume the download's body. It
// returns an error only if reading that body fails.
func hasContent(path string, download *http.Response) (bool, error) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || download.ContentLength >= 0 && download.ContentLength != info.Size() {
		return false, nil
	}
	here, err := digestOf(path)
	if err != nil {
		return false, nil
	}

	there, err := digestOfContent(download.Body)
	return err == nil && here == there, err
}

// targetOf returns the local path for a single download, and whether an existing file may be replaced. The "out" argument names a
// file or a directory.
func targetOf(out, name string) (string, outfile.OverwritePolicy, error) {
	info, err := os.Stat(out)
	switch {
	case err != nil || info.Mode().IsRegular():
		return out, outfile.Replace, nil
	case !info.IsDir():
		return "", outfile.Refuse, errtag.Usagef("--out %s is not a regular file: omit --out and redirect the output", out)
	case !hostfs.ValidRelativePath(name):
		return "", outfile.Refuse, fmt.Errorf("cannot write %s: %w", name, errNameInvalid)
	}

	existing := replaceable(os.DirFS(out), name)
	return filepath.Join(out, name), existing[name], nil
}

// The type downloads is the batch of files that "dcann vault get" fetches.
type downloads struct {
	batch
	vault       *vault.Session
	vaultFolder string
	// The field "out" is the download directory. File names are untrusted, so a download must not follow a symlink out of this
	// directory.
	out outfile.DownloadDir

	replace  bool
	existing map[string]outfile.OverwritePolicy // keyed by transfer.below
}

func (d *downloads) getFolder(ctx context.Context, strand, folder, out string) error {
	items, omitted, err := d.vault.Walk(ctx, d.vaultFolder)
	if err != nil {
		return err
	}

	depth := strings.Count(folder, "/")
	folder = norm.NFC.String(folder)
	for _, item := range items {
		if strings.HasPrefix(norm.NFC.String(item.Name), folder) {
			below := strings.SplitN(item.Name, "/", depth+1)[depth]
			if !hostfs.ValidRelativePath(below) {
				d.leaveOut(strand+"/"+item.Name, errNameInvalid)
				continue
			}
			view := fileView{Strand: strand, Name: item.Name, File: filepath.Join(out, below)}
			d.files = append(d.files, &transfer{fileView: view, size: item.Size, there: item, below: below})
		}
	}
	if folder != "" && len(d.files)+d.left+omitted == 0 {
		return grant.Errorf(vault.NotFound, "strand %s has no folder %.80q", strand, folder)
	}

	if err := os.MkdirAll(out, 0o700); err != nil {
		return errtag.Usagef("--out: %w", err)
	}
	if d.out.Root, err = os.OpenRoot(out); err != nil {
		return errtag.Usagef("--out: %w", err)
	}
	defer d.out.Close()

	d.plan()
	if err := d.run(ctx, d.get); err != nil {
		return err
	}
	err = d.finish("wrote")
	if omitted > 0 {
		err = errors.Join(err, fmt.Errorf("the vault cannot list the names of %d of the files in %s, "+
			"so they were not downloaded: ask the vault's provider", omitted,
			strand))
	}
	return err
}

// The method plan decides which local files may be replaced. It drops a download whose name collides with another download's name
// on this file system.
func (d *downloads) plan() {
	var names []string
	for _, t := range d.files {
		names = append(names, t.below)
	}
	d.existing = replaceable(d.out.FS(), names...)

	var claimed []fs.FileInfo
	misspelled := map[*transfer]fs.FileInfo{}
	for _, t := range d.files {
		info, err := d.out.Lstat(t.below)
		switch {
		case err != nil: // either the file is new, or d.get will report the error
		case d.existing[t.below] == outfile.Replace:
			claimed = append(claimed, info)
		default:
			misspelled[t] = info
		}
	}

	d.files = slices.DeleteFunc(d.files, func(t *transfer) bool {
		info, found := misspelled[t]
		collides := found && slices.ContainsFunc(claimed, func(other fs.FileInfo) bool { return os.SameFile(info, other) })
		if collides {
			d.leaveOut(t.Strand+"/"+t.Name, errNameCollides)
		}
		return collides
	})
}

func (d *downloads) mayOverwrite(t *transfer) error {
	if d.existing[t.below] != outfile.Replace { // Save will not overwrite the file, so there is nothing to check
		return nil
	}
	return d.session.CheckSafeToOverwrite(t.File, d.replace)
}

func (d *downloads) get(ctx context.Context, t *transfer) error {
	name := filepath.FromSlash(t.below)
	old, absent := d.out.Lstat(name)
	if absent == nil && !old.Mode().IsRegular() {
		return fileError{fmt.Errorf("%s is not a regular file", t.File)}
	} else if absent != nil && !errors.Is(absent, fs.ErrNotExist) {
		return fileError{fmt.Errorf("the path to %s has a symbolic link that points outside --out, or cannot be followed: %w",
			t.File, absent)}
	}

	if absent == nil && old.Size() == t.size && t.there.SHA256 != "" {
		sum, err := digestOf(t.File)
		t.Skipped = err == nil && sum == t.there.SHA256
		if t.Skipped {
			return nil
		}
	}

	if err := d.out.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return fileError{cannotWrite(t.File, err)}
	}
	file, err := d.vault.Get(ctx, d.vaultFolder, t.Name)
	if err != nil {
		return err
	}
	defer file.Body.Close()
	if refusal := d.mayOverwrite(t); refusal != nil {
		if t.Skipped, err = hasContent(t.File, file); t.Skipped || err != nil {
			return err
		}
		return fileError{refusal}
	}

	err = d.out.Save(name, io.TeeReader(file.Body, &d.batch), d.existing[t.below])
	if _, ok := errors.AsType[outfile.FileNameError](err); ok {
		return fileError{cannotWrite(t.File, err)}
	}
	return err
}
