package cosignercmd

import (
	"bufio"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
)

func NewEvidenceCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "evidence FILE",
		Short: "verify evidence of a log's misbehaviour offline",
		Long: `Verifies an evidence file from a resolver, a witness or an auditor against the keys in the trust
file (--trust). It needs only these two files. You do not have to trust the sender, because only
signatures count.

The exit code is 0 if the file proves misbehaviour, and 1 if it proves nothing.

A "clock" claim is weaker than the others. It relies on the named witnesses' clocks, and anyone can
submit an old checkpoint to a witness that has not seen a newer one.`,
		Example:     `  dcann evidence --trust trust.txt fork.evidence`,
		Args:        cli.ExactArgs("FILE"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(_ *cobra.Command, args []string) error {
			trust, err := readTrust(s, proof.ParseLogs)
			if err != nil {
				return err
			}
			f, err := os.Open(args[0])
			if err != nil {
				return errtag.Usage(err)
			}
			defer f.Close()
			if info, err := f.Stat(); err == nil && info.Size() > 100<<20 {
				s.Say("replaying %s of log entries", program.FormatBytes(info.Size()))
			}
			found, err := audit.Check(asWritten(f), trust)
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			proved := map[string]string{"origin": found.Origin, "claim": string(found.Evidence.Claim), "proved": found.Detail}
			return s.Show(proved, func(w io.Writer) { _ = program.PrintLine(w, "proved: %s", found.Detail) })
		},
	}
}

// asWritten undoes any re-encoding of an evidence file by an editor or a shell. A file that starts with plain JSON is passed
// through unchanged, because binary leaves may follow.
func asWritten(file io.Reader) io.Reader {
	r := bufio.NewReader(file)
	if start, _ := r.Peek(2); string(start) == `{"` {
		return r
	}
	return input.NewTextReader(r)
}
