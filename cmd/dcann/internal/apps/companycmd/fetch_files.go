package companycmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// fileURL returns the URL of a file, given its strand's location.
func fileURL(location, name string) string { return location + (&url.URL{Path: name}).EscapedPath() }

// onlyLocation returns the location of the grant's only strand. If the grant has several strands, the error lists them, and
// advises what to do instead.
func onlyLocation(access *company.Access, instead string) (string, error) {
	all := access.Locations()
	if access.Grant().LinksAlone() {
		return "", errtag.Usagef("the grant covers only identity links, so it has no strand to read")
	}
	if len(access.Grant().Paths) > 1 {
		return "", errtag.Usagef("the grant has several strands, so %s: %s", instead, strings.Join(all, " "))
	}
	return all[0], nil
}

type listedFile struct {
	vault.Item
	URL string `json:"url"`
}

func newFetchListCommand(s *program.Session) *cobra.Command {
	opts := newGrantOptions(s)
	return opts.addVaultFlags(&cobra.Command{
		Use:         "ls --key FILE GRANT",
		Short:       "list the files that a grant lets you read",
		Long:        `Prints each file's URL; -o json adds the name, size and time. A listing counts as an access.`,
		Example:     `  dcann fetch ls --key sign.pem alice.grant`,
		Args:        cli.ExactArgs("GRANT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			opts.grantFile = args[0]
			return runFetchList(c.Context(), &opts)
		},
	})
}

func runFetchList(ctx context.Context, opts *grantOptions) error {
	return opts.withAccess(ctx, func(access *company.Access) error {
		files := []listedFile{}
		for _, location := range access.Locations() {
			items, err := access.Files(ctx, location)
			if err != nil {
				return err
			}
			for _, item := range items {
				files = append(files, listedFile{item, fileURL(location, item.Name)})
			}
		}

		return opts.session.Show(files, func(w io.Writer) {
			for _, f := range files {
				_ = program.PrintLine(w, "%s", f.URL)
			}
		})
	})
}

type fetchGetOptions struct {
	grantOptions
	file string // a name or a URL
}

func newFetchGetCommand(s *program.Session) *cobra.Command {
	opts := &fetchGetOptions{grantOptions: newGrantOptions(s)}
	return opts.addVaultFlags(&cobra.Command{
		Use:   "get --key FILE GRANT NAME|URL",
		Short: "read a file under a grant",
		Long: `Prints a file unchanged, even with -o json. In a terminal, it prints only displayable content. If
the grant covers one strand, the file name is enough.`,
		Example:     `  dcann fetch get --key sign.pem alice.grant 2026.json`,
		Args:        cli.ExactArgs("GRANT", "NAME|URL"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			opts.grantFile = args[0]
			opts.file = args[1]
			return runFetchGet(c.Context(), opts)
		},
	})
}

func runFetchGet(ctx context.Context, opts *fetchGetOptions) error {
	return opts.withAccess(ctx, func(access *company.Access) error {
		address := opts.file
		if !strings.Contains(address, "://") {
			location, err := onlyLocation(access, "expected a URL below one of these")
			if err != nil {
				return err
			}
			address = fileURL(location, address)
		}
		return printFile(ctx, opts.session, access, address)
	})
}

// printFile copies a file from the vault to the output. It fails if the download stalls for longer than --timeout.
func printFile(ctx context.Context, s *program.Session, access *company.Access, address string) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return errtag.Usage(err)
	}

	transport := stall.IdleTimeoutTransport{Next: access.Client().Transport, Limit: s.Timeout,
		WrapBodyError: func(_ string, err error) error { return asUnreachable(err) },
		StallError:    fmt.Errorf("the vault was silent for %s (--timeout)", s.Timeout)}
	answer, err := transport.RoundTrip(r) // avoid http.Client, which adds the URL to every error
	if err != nil {
		return asUnreachable(err)
	}
	if answer.StatusCode != http.StatusOK {
		return vault.Refusal(answer)
	}
	defer answer.Body.Close()

	return s.PrintUntrustedContent(answer.Body)
}

// asUnreachable gives a network error the reason vault.Unreachable, unless it already has a reason.
func asUnreachable(err error) error {
	if grant.ReasonOf(err) != "" {
		return err
	}
	return grant.Errorf(vault.Unreachable, "the vault's response is incomplete: %v", err)
}

type fetchAppendOptions struct {
	grantOptions
	file, location, mediaType, shape string
}

func newFetchAppendCommand(s *program.Session) *cobra.Command {
	opts := &fetchAppendOptions{grantOptions: newGrantOptions(s)}
	c := opts.addVaultFlags(&cobra.Command{
		Use:   "append --key FILE GRANT FILE",
		Short: "append a file or records to a holder's strand; prints the new file's name",
		Long: `Uploads a new file under a grant that has the append action, and verifies the vault's receipt
against the content's SHA-256. FILE can be - for standard input. Each call adds a file. If the vault
does not respond, a note is saved next to GRANT, and rerunning the command uploads the file only if
the vault has no receipt for it.

With --shape, FILE has one record per line, and the grant must cover that shape. If all records are
valid, they are signed with your key and uploaded as one file per month. Each file counts as an
access. -o json prints one receipt per line. Rerunning is safe, because dcann fetch records skips
duplicate signed lines.`,
		Example: `  dcann fetch append --key sign.pem alice.grant order.json
  dcann fetch append --key sign.pem --shape purchase alice.grant orders.ndjson`,
		Args:        cli.ExactArgs("GRANT", "FILE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(c *cobra.Command, args []string) error {
			opts.grantFile = args[0]
			opts.file = args[1]
			if opts.shape != "" {
				return appendRecords(c.Context(), opts)
			}
			return runFetchAppend(c.Context(), opts)
		},
	})
	c.Flags().StringVar(&opts.location, "location", "", "`URL` of the strand, if the grant has several")
	c.Flags().StringVar(&opts.mediaType, "type", "", "media type (default: from the file extension)")
	c.Flags().StringVar(&opts.shape, "shape", "", "validate, sign and append records of this `shape`, such as purchase")
	return c
}

func runFetchAppend(ctx context.Context, opts *fetchAppendOptions) error {
	u := vault.Upload{Body: opts.session.Stdin, Size: -1, Type: cmp.Or(opts.mediaType, mime.TypeByExtension(filepath.Ext(opts.file)))}
	if opts.file != "-" {
		file, err := hostfs.Open(opts.file)
		if err != nil {
			return errtag.Usage(err)
		}
		defer file.Close()
		if info, err := file.Stat(); err == nil && info.IsDir() {
			return errtag.Usagef("%s is a directory: name one file", opts.file)
		} else if err == nil && info.Mode().IsRegular() {
			u.Size = info.Size()
		}
		u.Body = file
	}

	return opts.withGrant(ctx, func(c *company.Company, g *grant.Grant) error {
		access, err := c.Resume(ctx, g)
		if err != nil {
			return err
		}
		location := opts.location
		if location == "" {
			if location, err = onlyLocation(access, "name one with --location"); err != nil {
				return err
			}
		}

		r, err := appendOnce(ctx, opts, c, access, location, u)
		if err != nil {
			return err
		}
		return opts.session.Show(receiptLine{ReceiptContent: r.ReceiptContent, Receipt: r.Text()},
			func(w io.Writer) { _ = program.PrintLine(w, "%s", r.File) })
	})
}
