package passportcmd

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// showOptions are the options of "passport show" and "strand list".
type showOptions struct {
	session         *program.Session
	record, keyFile string
}

// The method bind adds --key and the optional DID argument to c, and makes c call the "run" function.
func (opts *showOptions) bind(c *cobra.Command, run func(context.Context, *showOptions) error) *cobra.Command {
	c.Flags().StringVar(&opts.keyFile, "key", "", signing.ReadOnlyCommandKeyFlagHelp)
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if opts.record, err = recordcmd.DIDFromArgsOrWallet(opts.session, args); err != nil {
			return err
		}
		return run(c.Context(), opts)
	}
	return recordcmd.MakeDIDArgumentOptional(c)
}

// fetch returns the public record and the client that fetched it. The caller must close the client.
func (opts *showOptions) fetch(ctx context.Context, how wire.Consistency) (*client.Client, wire.Record, error) {
	id, err := program.ParseID(opts.record)
	if err != nil {
		return nil, wire.Record{}, err
	}
	c, err := opts.session.Network().ClientWithConsistency(how)
	if err != nil {
		return nil, wire.Record{}, err
	}

	r, err := proving.FetchRecord(ctx, opts.session, c, id)
	if err != nil {
		c.Close()
		return nil, r, err
	}
	// The ID is used in the wallet's file names, so do not trust the value that the registry returned.
	r.ID = id
	return c, r, nil
}

func newShowCommand(s *program.Session) *cobra.Command {
	opts := &showOptions{session: s}
	return opts.bind(&cobra.Command{
		Use:   "show [--key FILE] DID",
		Short: "show a passport's record",
		Long: `Shows a passport's keys, its public strands and their locations. The holder also sees private
strands; dcann resolve shows only the public view. For a deactivated or erased passport, it shows
what remains. With --trust on the command line, the record is verified against the log.`,
		Example: `  dcann passport show did:dcann:xz:b…
  dcann passport show --key alice.pem -o json did:dcann:xz:b…`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}, runShow)
}

func runShow(ctx context.Context, opts *showOptions) error {
	s := opts.session
	c, r, err := opts.fetch(ctx, "")
	if err != nil {
		return err
	}
	defer c.Close()

	v := struct {
		wire.Record
		Granted []listedStrand `json:"granted,omitempty"`
	}{Record: r}
	kept, _ := s.Wallet.Strands(r.ID) // strandsOf reports the error
	_, hasKey := signing.FindWalletKey(s, render.DecodeFieldsForDisplay(r).Rotation)
	mayKnowPrivate := opts.keyFile != "" || hasKey || kept != nil
	if r.Kind == registry.Passport && r.Status == registry.Active && mayKnowPrivate {
		list, _, err := strandsOf(ctx, s, c, r, opts.keyFile)
		if err != nil && opts.keyFile != "" {
			return err
		} else if err != nil {
			s.Say("WARNING: your private strands are not shown: %v", err)
		}
		v.Granted = slices.DeleteFunc(list, func(l listedStrand) bool { return l.Visibility != registry.Granted })
	}

	return s.Show(v, func(w io.Writer) {
		render.WriteRecord(w, r)
		writePrivateStrands(w, v.Granted)
	})
}

func writePrivateStrands(w io.Writer, list []listedStrand) {
	if len(list) > 0 {
		_ = program.PrintLine(w, "  %-10s %s that no lookup shows", "granted", text.CountWithNoun(len(list), "strand", "strands"))
	}
	var rows [][]string
	for _, s := range list {
		rows = append(rows, []string{"    " + s.ID, "at " + s.Vault + ", " + s.state()},
			[]string{"", strings.Join(slices.Concat(s.Class, s.Tags), " ")})
	}
	program.PrintLabelledRows(w, 16, rows)
}
