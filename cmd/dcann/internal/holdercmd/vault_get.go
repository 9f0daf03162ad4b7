package holdercmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/outfile"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

type vaultGetOptions struct {
	Access
	out  string
	path string
}

func newVaultGetCommand(s *cli.Session) *cobra.Command {
	opts := new(vaultGetOptions)
	c := &cobra.Command{
		Use:   "get STRAND[/NAME] [--out FILE]",
		Short: "download a file or a folder from a strand",
		Long: `Prints a file as it is, also with -o json. A terminal gets only what it can show, since a
company may have written the file. With --out, the file there is whole, or stays as it was.

For a strand, or a folder of it that ends in a slash, --out is the directory that gets its
files. Those that are there with the same content are skipped, others with their names are
replaced, and none is deleted. No link is followed out of that directory. A file that cannot be
fetched is named, the others are fetched, and the exit code is 1.

If the connection breaks, or stands still for a minute or --timeout, the download continues where
it stopped. It tries that for 15 seconds, or a longer --retry. If the file has changed meanwhile,
the exit code is 3. A vault that limits requests is waited for a minute, --timeout or --retry.`,
		Example: `  dcann vault get purchases/2026.json
  dcann vault get purchases/scans/march.pdf --out march.pdf
  dcann vault get purchases/scans/ --out Scans`,
		Args: cli.Exactly("STRAND/NAME"),
		RunE: func(c *cobra.Command, args []string) error {
			opts.path = args[0]
			return withPassport(c.Context(), opts, runVaultGet)
		},
	}
	opts.AddFlags(s, c, false)
	c.Flags().StringVar(&opts.out, "out", "", "`file` or directory to write it to")
	return c
}

func runVaultGet(ctx context.Context, opts *vaultGetOptions, p *holder.Passport) error {
	strand, name := inVault(opts.path)
	folder := name == "" || strings.HasSuffix(name, "/")
	if folder && opts.out == "" {
		return cli.Usagef("to get one file, give STRAND/NAME; to get a whole folder, add --out: dcann vault ls %s lists the files",
			strand)
	}

	s, place, err := p.Vaults.Place(ctx, strand)
	if err != nil {
		return err
	}
	if folder {
		p.Vaults.WarnOfLosses(ctx, s)
		d := &downloads{batch: batch{session: opts.session}, vault: s, place: place}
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
		return opts.session.PrintContent(file.Body)
	}
	if info, err := os.Stat(opts.out); err == nil && info.IsDir() {
		opts.out = filepath.Join(opts.out, path.Base(name))
	} else if err == nil && !info.Mode().IsRegular() {
		return cli.Usagef("--out %s is not a regular file: omit --out and redirect the output", opts.out)
	}

	progress := opts.session.Progress(name)
	err = outfile.Save(opts.out, progress.Reader(file.Body, file.ContentLength), outfile.Replace)
	progress.End()
	if err != nil {
		return err
	}
	return opts.session.Did(fileView{Strand: strand, Name: name, File: opts.out}, "wrote %s", opts.out)
}

// downloads is the batch of dcann vault get.
type downloads struct {
	batch
	vault *vault.Session
	place string
	out   *os.Root // others choose the names, so no link may lead out of it
}

func (d *downloads) getFolder(ctx context.Context, strand, folder, out string) error {
	items, omitted, err := d.vault.Walk(ctx, d.place)
	if err != nil {
		return err
	}

	depth := strings.Count(folder, "/")
	folder = norm.NFC.String(folder)
	for _, item := range items {
		if strings.HasPrefix(norm.NFC.String(item.Name), folder) {
			below := strings.SplitN(item.Name, "/", depth+1)[depth]
			if !filepath.IsLocal(below) {
				d.leaveOut(strand+"/"+item.Name, errors.New("the file name is not valid on this machine"))
				continue
			}
			view := fileView{Strand: strand, Name: item.Name, File: filepath.Join(out, below)}
			d.files = append(d.files, &transfer{fileView: view, size: item.Size, there: item})
		}
	}
	if folder != "" && len(d.files)+d.left+omitted == 0 {
		return grant.Errorf(vault.NotFound, "strand %s has no folder %.80q", strand, folder)
	}

	if err := os.MkdirAll(out, 0o700); err != nil {
		return cli.Usagef("--out: %w", err)
	}
	if d.out, err = os.OpenRoot(out); err != nil {
		return cli.Usagef("--out: %w", err)
	}
	defer d.out.Close()
	if err := d.dropClashes(out); err != nil {
		return err
	}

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

// dropClashes leaves out each file that would overwrite another, because the disk takes their names for the same. The
// disks of macOS and Windows ignore case, and that of macOS also Unicode normalisation.
func (d *downloads) dropClashes(out string) error {
	probe := filepath.Join(out, ".new-"+rand.Text())
	if err := os.WriteFile(probe+"a\u00e9", nil, 0o600); err != nil {
		return err
	}
	defer os.Remove(probe + "a\u00e9")
	_, otherCase := os.Stat(probe + "A\u00e9")
	_, otherForm := os.Stat(probe + "ae\u0301")

	first := map[string]string{}
	d.files = slices.DeleteFunc(d.files, func(t *transfer) bool {
		key := t.File
		if otherCase == nil {
			key = strings.ToLower(key)
		}
		if otherForm == nil {
			key = norm.NFC.String(key)
		}
		other, clash := first[key]
		if clash {
			d.leaveOut(t.Strand+"/"+t.Name, fmt.Errorf("on this file system the name collides with %s: "+
				"download this file separately, and give it another name with --out",
				other))
		} else {
			first[key] = t.Name
		}
		return clash
	})
	return nil
}

func (d *downloads) get(ctx context.Context, t *transfer) error {
	name, err := filepath.Rel(d.out.Name(), t.File)
	if err != nil {
		return fileError{err}
	}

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
		return fileError{err}
	}
	file, err := d.vault.Get(ctx, d.place, t.Name)
	if err != nil {
		return err
	}
	defer file.Body.Close()
	err = outfile.SaveIn(d.out, name, io.TeeReader(file.Body, &d.batch))
	if _, ok := errors.AsType[outfile.NameError](err); ok {
		return fileError{err}
	}
	return err
}
