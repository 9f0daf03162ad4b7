package companycmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/connector/recordtext"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/resolver/company"
)

type fetchRecordsOptions struct {
	grantOptions
	shape  string
	months company.Months
}

func newFetchRecordsCommand(s *program.Session) *cobra.Command {
	opts := &fetchRecordsOptions{grantOptions: newGrantOptions(s)}
	c := opts.addVaultFlags(&cobra.Command{
		Use:   "records --key FILE GRANT SHAPE",
		Short: "read the records of a shape and their signers, as NDJSON or CSV",
		Long: `Prints the valid records of a shape, oldest month first. Each is a JSON line with the members
record, source, file and signature. signature is valid (with a signer), none, or void or unchecked
(with a reason). -o csv prints the shape's fields as columns. All reads of a strand within an hour
count as one access.

Invalid lines are skipped, and counted on standard error. A range that ends before the grant's first
month is rejected. If a signer's record cannot be verified now, or a file is damaged, the other
records are printed and the exit code is nonzero.`,
		Example: `  dcann fetch records --key sign.pem alice.grant purchase
  dcann fetch records --key sign.pem --from 2026-01 --to 2026-03 -o csv alice.grant purchase > alice.csv`,
		Args:        cli.ExactArgs("GRANT", "SHAPE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads, cli.CSVOutputAnnotation: "yes"},
		RunE: func(c *cobra.Command, args []string) error {
			opts.grantFile = args[0]
			opts.shape = args[1]
			return runFetchRecords(c.Context(), opts)
		},
	})
	c.Flags().StringVar(&opts.months.From, "from", "", "the first `month` to read, such as 2026-01")
	c.Flags().StringVar(&opts.months.To, "to", "", "the last `month` to read")
	return c
}

func runFetchRecords(ctx context.Context, opts *fetchRecordsOptions) error {
	sh, err := cli.ParseShape(opts.shape)
	if err != nil {
		return err
	}
	if err := opts.months.Check(); err != nil {
		return errtag.Usagef("--from and --to: %v", err)
	}

	s := opts.session
	write := recordtext.NewNDJSONWriter(s.Stdout)
	if s.Output == "csv" {
		write = recordtext.NewCSVWriter(s.Stdout, sh, !s.StdoutIsTerminal())
	}

	return opts.withAccess(ctx, func(access *company.Access) error {
		since := access.Grant().Since
		m := opts.months
		spansStart := m.From < since && (m.To == "" || m.To >= since)
		if sh.Dated && m != (company.Months{}) && spansStart {
			s.Say("the grant covers only records from %s on, so earlier months are left out", since)
		}

		var records, bad, repeated int
		var unchecked, failed error
		for f, err := range access.Records(ctx, sh.Name, opts.months) {
			failed = err
			if err != nil {
				break
			}
			if err := write(f); err != nil {
				return err
			}

			records += len(f.Records)
			bad += f.Bad
			repeated += f.Repeated
			switch f.Signature() {
			case "void":
				s.Say("WARNING: no valid signature covers %s: %v", f.Name, f.Fault)
			case "unchecked":
				unchecked = fmt.Errorf("the signature of %s could not be checked: %w", f.Name, f.Fault)
			}
		}

		if failed == nil {
			failed = write(&company.RecordFile{}) // writes the CSV header if there were no rows
		}
		if failed == nil || records+bad > 0 {
			s.Say("records: %d; bad lines skipped: %d; repeated lines skipped: %d", records, bad, repeated)
		}
		return cmp.Or(failed, unchecked)
	})
}

// maxAppended limits, in bytes, how much input "dcann fetch append" holds in memory.
const maxAppended = 64 << 20

// appendRecords implements "dcann fetch append --shape".
func appendRecords(ctx context.Context, opts *fetchAppendOptions) error {
	if opts.location != "" || opts.mediaType != "" {
		return errtag.Usagef("--location and --type cannot be used with --shape, " +
			"since the shape determines the strand and the media type")
	}

	sh, err := cli.ParseShape(opts.shape)
	if err != nil {
		return err
	}
	records, err := readRecords(ctx, opts.session, sh, opts.file)
	if err != nil {
		return err
	}

	return opts.withAccess(ctx, func(access *company.Access) error {
		stored, err := access.AppendRecords(ctx, sh.Name, records...)
		for _, r := range stored {
			if opts.session.Output == "json" {
				err = errors.Join(err, printReceipt(opts.session, company.Receipt{Receipt: r}))
			} else {
				err = errors.Join(err, program.PrintLine(opts.session.Stdout, "%s", r.File))
			}
		}
		return err
	})
}

// readRecords returns the non-empty lines of a file, or of standard input for "-". It fails if a line does not match the shape.
func readRecords(ctx context.Context, s *program.Session, sh shape.Shape, file string) (records [][]byte, err error) {
	var text []byte
	if file == "-" {
		text, err = s.ReadStdin(ctx, "standard input", maxAppended)
	} else {
		text, err = program.ReadTextFile(file, maxAppended)
	}
	if err != nil {
		return nil, err
	}

	for i, line := range bytes.Split(text, []byte("\n")) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		if err := sh.Check(line); err != nil {
			return nil, errtag.Usagef("%s, line %d: %v. Nothing was appended; dcann shape show %s has an example", file, i+1, err, sh.Name)
		}
		records = append(records, line)
	}
	if records == nil {
		return nil, errtag.Usagef("%s has no records: expected one JSON object on each line", file)
	}
	return records, nil
}
