package holdercmd

import (
	"context"
	"crypto/rand"
	"io"
	"mime"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/vault"
)

// fileView is the result of a command about a file in a vault.
type fileView struct {
	Strand string `json:"strand"`
	Name   string `json:"name,omitzero"`
	File   string `json:"file,omitzero"` // on this machine
}

type vaultPutOptions struct {
	Access
	to    string
	files []string
}

func newVaultPutCommand(s *cli.Session) *cobra.Command {
	opts := new(vaultPutOptions)
	c := &cobra.Command{
		Use:   "put STRAND[/NAME] FILE…",
		Short: "store files in a strand",
		Long: `Stores files in a strand, or in a folder of it that ends in a slash. They keep their names.
With STRAND/NAME, one file gets that name; - is standard input. A file that has the name
already is replaced, and can be brought back for four days. A transfer that stands still ends
after a minute, or --timeout.`,
		Example: `  dcann vault put purchases 2026.json
  dcann vault put purchases/scans/ *.pdf
  echo '{"size":38}' | dcann vault put purchases/shoes.json -`,
		Args: cli.AtLeast("STRAND[/NAME]", "FILE"),
		RunE: func(c *cobra.Command, args []string) error {
			opts.to = args[0]
			opts.files = args[1:]
			return withPassport(c.Context(), opts, runVaultPut)
		},
	}
	opts.AddFlags(s, c, false)
	return c
}

func runVaultPut(ctx context.Context, opts *vaultPutOptions, p *holder.Passport) error {
	files, err := planUploads(opts.to, opts.files)
	if err != nil {
		return cli.Usage(err)
	}
	s, place, err := p.Vaults.Place(ctx, files[0].Strand)
	if err != nil {
		return err
	}
	for _, f := range files {
		if err := upload(ctx, opts.session, s, place, f); err != nil {
			return err
		}
		opts.session.Say("stored %s/%s", f.Strand, f.Name)
	}
	return opts.session.Show(files, func(io.Writer) {})
}

// planUploads names the files, and finds what is wrong with any of them before the first is sent.
func planUploads(to string, local []string) (files []fileView, _ error) {
	strand, name := inVault(to)
	folder, taken := name == "" || strings.HasSuffix(name, "/"), map[string]bool{}
	for _, file := range local {
		f := fileView{strand, name, file}
		if folder {
			f.Name += filepath.Base(file)
		}
		switch info, err := os.Stat(file); {
		case taken[f.Name]:
			return nil, cli.Usagef("two files would be %s/%s: name a folder, with a slash at its end, "+
				"and files with different names",
				strand, f.Name)
		case file == "-" && folder:
			return nil, cli.Usagef("standard input needs a name: expected %s/%sNAME", strand, name)
		case file == "-":
		case err != nil:
			return nil, err
		case info.IsDir():
			return nil, cli.Usagef("%s is a directory: name the files in it", file)
		}
		if err := vault.CheckName(f.Name); err != nil {
			return nil, err
		}
		files, taken[f.Name] = append(files, f), true
	}
	return files, nil
}

func upload(ctx context.Context, session *cli.Session, s *vault.Session, place string, f fileView) error {
	u := vault.Upload{Body: session.Stdin, Size: -1, Type: mime.TypeByExtension(path.Ext(f.Name))}
	if f.File != "-" {
		file, err := os.Open(f.File)
		if err != nil {
			return cli.Usage(err)
		}
		defer file.Close()
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			u.Size = info.Size()
		}
		u.Body = file
	}
	progress := session.Progress(f.File)
	defer progress.End()
	u.Body = progress.Reader(u.Body, u.Size)
	return s.Put(ctx, place, f.Name, u)
}

type vaultGetOptions struct {
	Access
	out  string
	path string
}

func newVaultGetCommand(s *cli.Session) *cobra.Command {
	opts := new(vaultGetOptions)
	c := &cobra.Command{
		Use:   "get STRAND/NAME [--out FILE]",
		Short: "fetch a file from a strand",
		Long: `Prints a file as it is, also with -o json. A terminal gets only what it can show, since a
company may have written the file. With --out, the file there is whole, or stays as it was.
A transfer that stands still ends after a minute, or --timeout.`,
		Example: `  dcann vault get purchases/2026.json
  dcann vault get purchases/scans/march.pdf --out march.pdf`,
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
	if name == "" {
		return cli.Usagef("expected STRAND/NAME: dcann vault ls %s lists the files", strand)
	}
	s, place, err := p.Vaults.Place(ctx, strand)
	if err != nil {
		return err
	}
	file, err := s.Get(ctx, place, name)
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
		return cli.Usagef("--out %s is not a regular file: leave --out out, and redirect the output", opts.out)
	}
	progress := opts.session.Progress(name)
	err = durable.WriteVia(filepath.Join(filepath.Dir(opts.out), ".new-"+rand.Text()), opts.out,
		progress.Reader(file.Body, file.ContentLength), 0o600)
	if progress.End(); err != nil {
		return err
	}
	return opts.session.Did(fileView{strand, name, opts.out}, "wrote %s", opts.out)
}
