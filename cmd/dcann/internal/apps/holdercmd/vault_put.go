package holdercmd

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"mime"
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
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/vault"
)

type vaultPutOptions struct {
	WalletOptions
	to      string
	files   []string
	replace bool
}

func newVaultPutCommand(s *program.Session) *cobra.Command {
	opts := new(vaultPutOptions)
	c := &cobra.Command{
		Use:   "put STRAND[/NAME] FILE…",
		Short: "upload files and folders to a strand",
		Long: `Uploads files and folders to a strand, or to a folder in it with a trailing slash. They keep their
names; FOLDER/. uploads only the folder's contents. With STRAND/NAME, a single file or folder is
stored under that name; - reads standard input. An existing file is overwritten, and can be
undeleted for four days. A vault on an upstream server keeps no old versions, so there the command
asks first, unless you add --replace.

A monthly file of records, such as transaction/2026-02.bank.ndjson, is not replaced by one that lacks
some of its records, unless you add --replace. The command never merges files.

Files named on the command line are always uploaded. Inside folders, unchanged files are skipped, so
rerunning the command resumes an interrupted upload.

If a file fails or changes during its upload, the command reports it, continues, and exits with 1,
or with 2 if a named file is unreadable. If a named file does not exist, nothing is uploaded. A
stalled transfer times out after a minute; --timeout changes that limit. If the vault rate-limits
requests, the command waits up to the same limit, which --retry can extend.`,
		Example: `  dcann vault put purchases 2026.json
  dcann vault put purchases/scans/ *.pdf
  dcann vault put purchases Receipts
  echo '{"size":38}' | dcann vault put purchases/shoes.json -`,
		Args:        cli.MinimumArgs("STRAND[/NAME]", "FILE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
		RunE: func(c *cobra.Command, args []string) error {
			opts.to = args[0]
			opts.files = hostfs.ExpandWildcards(args[1:])
			return withPassport(c.Context(), opts, runVaultPut)
		},
	}
	opts.AddFlags(s, c)
	c.Flags().BoolVar(&opts.replace, "replace", false, "replace files even if that deletes records, or the only copy")
	return c
}

func runVaultPut(ctx context.Context, opts *vaultPutOptions, p *holder.Passport) (err error) {
	strand, name := splitVaultPath(opts.to)
	u := &uploads{batch: batch{session: opts.session}, strand: strand, replace: opts.replace, taken: map[string]bool{}}
	for _, file := range opts.files {
		if err := u.plan(name, file); err != nil {
			return errtag.Usage(err)
		}
	}

	if u.vault, u.vaultFolder, err = p.Vaults.SessionForStrand(ctx, strand); err != nil {
		return err
	}
	if err := u.list(ctx); err != nil {
		return err
	}
	if err := u.confirmOverwriting(ctx); err != nil {
		return err
	}

	err = u.run(ctx, func(ctx context.Context, t *transfer) error {
		if t.size < 0 { // a stream cannot be reread, so do not retry
			return u.put(ctx, t)
		}
		return p.Vaults.RetryOnTemporaryError(ctx, func() error { return u.put(ctx, t) })
	})
	if err != nil {
		return err
	}
	return u.finish("stored")
}

// The type uploads is the batch of files that "dcann vault put" sends.
type uploads struct {
	batch
	strand      string
	replace     bool            // --replace, which lets an upload delete stored records
	taken       map[string]bool // names already in the batch, normalised to NFC as a gate does
	vault       *vault.Session
	vaultFolder string
}

// The method plan adds a file or folder argument to the batch. All arguments are planned first, so a bad one is reported before
// any upload starts.
func (u *uploads) plan(name, file string) error {
	if name == "" || strings.HasSuffix(name, "/") {
		if file == "-" {
			return errtag.Usagef("a file read from standard input needs a name: expected %s/%sNAME", u.strand, name)
		}
		if base := filepath.Base(file); base != "." && base != ".." && base != string(filepath.Separator) {
			name += base
		}
	}

	t := &transfer{fileView: fileView{Strand: u.strand, Name: name, File: file}, size: -1, named: true}
	if file == "-" {
		return u.add(t)
	}
	info, err := os.Stat(file)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return u.planFolder(name, file)
	case info.Mode().IsRegular():
		t.size = info.Size()
	}
	return u.add(t)
}

// planFolder adds a folder's files recursively. It follows symlinks to files, but not to folders, which could form a cycle.
func (u *uploads) planFolder(name, folder string) error {
	name = strings.TrimSuffix(name, "/")
	if name != "" {
		if err := vault.CheckName(name); err != nil {
			return err
		}
	}

	entries, err := os.ReadDir(folder)
	for _, e := range entries {
		t := &transfer{fileView: fileView{Strand: u.strand, Name: path.Join(name, e.Name()), File: filepath.Join(folder, e.Name())}}
		if fault := u.planEntry(t, e); fault != nil {
			u.leaveOut(t.File, fault)
		}
	}
	return err
}

// planEntry adds one entry of a folder. The error says why the entry is left out.
func (u *uploads) planEntry(t *transfer, e fs.DirEntry) error {
	if e.IsDir() {
		return u.planFolder(t.Name, t.File)
	}

	info, err := os.Stat(t.File)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return errors.New("the path is a link to a folder, or a special file: only regular files can be stored")
	}
	t.size = info.Size()
	return u.add(t)
}

func (u *uploads) add(t *transfer) error {
	key := norm.NFC.String(t.Name)
	if u.taken[key] {
		return errtag.Usagef("two files would both be stored as %s/%s: to store several files, end the destination with a slash, "+
			"and make sure that their names differ",
			t.Strand, t.Name)
	}
	if err := vault.CheckName(t.Name); err != nil {
		return err
	}
	u.files = append(u.files, t)
	u.taken[key] = true
	return nil
}

// The method list fetches the vault's entries for the files that were found in local folders, so that unchanged files can be
// skipped. A file named on the command line is never skipped. The user can therefore upload a file again to repair damage that
// the vault has not noticed.
func (u *uploads) list(ctx context.Context) error {
	inFolders := slices.DeleteFunc(slices.Clone(u.files), func(t *transfer) bool { return t.named })
	if len(inFolders) == 0 {
		return nil
	}
	if !u.vault.Gate.Has(vault.FeatureDigests) {
		u.say("this vault reports no file digests, so unchanged files cannot be skipped")
		return nil
	}

	stored, err := u.stored(ctx, inFolders)
	for t, item := range stored {
		t.there = item
	}
	return err
}

// The method stored returns the files in the vault that these uploads would replace.
func (u *uploads) stored(ctx context.Context, files []*transfer) (map[*transfer]vault.Item, error) {
	listed := map[string]bool{}
	there := map[string]vault.Item{}
	stored := map[*transfer]vault.Item{}
	for _, t := range files {
		if folder, _ := path.Split(t.Name); !listed[folder] {
			items, err := u.vault.List(ctx, u.vaultFolder, folder)
			if err != nil && !affectsOneFile(err) {
				return nil, err
			}
			for _, item := range items {
				there[folder+item.Name] = item
			}
			listed[folder] = true
		}

		item, found := there[t.Name]
		if !found {
			item, found = there[norm.NFC.String(t.Name)]
		}
		if found {
			stored[t] = item
		}
	}
	return stored, nil
}

// storedByName is like uploads.stored, but covers every upload in the batch. It requests each file by name instead of listing
// folders.
func (u *uploads) storedByName(ctx context.Context) (map[*transfer]vault.Item, error) {
	stored := map[*transfer]vault.Item{}
	for _, t := range u.files {
		response, err := u.vault.Get(ctx, u.vaultFolder, t.Name)
		if err == nil {
			response.Body.Close()
			stored[t] = vault.Item{Name: t.Name}
		} else if !affectsOneFile(err) {
			return nil, err
		}
	}
	return stored, nil
}

// confirmOverwriting prompts before files are overwritten at a vault that keeps no old versions.
func (u *uploads) confirmOverwriting(ctx context.Context) error {
	if u.replace || u.session.Yes || u.vault.Gate.Has(vault.FeatureDeleted) {
		return nil
	}
	stored, err := u.stored(ctx, u.files)
	if errors.Is(err, vault.UpstreamFailed) { // the upstream may not support listing folders
		stored, err = u.storedByName(ctx)
	}
	if err != nil || len(stored) == 0 {
		return err
	}

	first := u.files[slices.IndexFunc(u.files, func(t *transfer) bool { return stored[t].Name != "" })]
	return cli.ConfirmDestructiveAction(ctx, u.session, "this overwrites %s, starting with %s/%s. The vault keeps no old versions",
		text.CountWithNoun(len(stored), "file", "files"), u.strand, first.Name)
}

func (u *uploads) put(ctx context.Context, t *transfer) (err error) {
	from := &uploadSource{reader: u.session.Stdin}
	if t.File != "-" {
		file, err := os.Open(t.File)
		if err != nil {
			return fileError{errtag.Usage(err)}
		}
		defer file.Close()
		from = sourceOf(file)
	}

	up := vault.Upload{Body: io.TeeReader(from, &u.batch), Size: from.size(), Type: mime.TypeByExtension(path.Ext(t.Name))}

	// Reject an oversized file before hashing it, which may take minutes. The exception is a file that the vault may already
	// have, from before the size limit was lowered: such a file is skipped if its hash matches.
	if err := u.vault.Gate.CheckSize(up.Size); err != nil && up.Size != t.there.Size {
		return err
	}
	if up.Size >= 0 && u.vault.Gate.Has(vault.FeatureDigests) {
		if up.SHA256, err = from.digest(); err != nil {
			return fileError{errtag.Usage(err)}
		}
		t.Skipped = up.SHA256 == t.there.SHA256 && !t.there.Damaged
		if t.Skipped {
			return nil
		}
	}

	if err := u.checkKeepsRecords(ctx, t, from); err != nil {
		return err
	}
	if err := u.vault.Put(ctx, u.vaultFolder, t.Name, up); err != nil {
		return from.explain(err, up.SHA256)
	}
	if t.named {
		u.say("stored %s/%s", t.Strand, t.Name)
	}
	return nil
}
