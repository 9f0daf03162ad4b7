package recordcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// historyLine is one operation in the output of the history command: the registry's entry, with details from the local replay.
type historyLine struct {
	wire.HistoryEntry
	Act    registry.Act  `json:"act"`
	Signer jws.Multikey  `json:"signer"`
	Undo   registry.OpID `json:"undo,omitzero"`

	Changes []string `json:"changes"` // human-readable descriptions
}

type historyOptions struct {
	session *program.Session
	args    []string // the record's identifier; empty selects the wallet's passport
	keyFile string
}

// NewHistoryCommand returns the command "dcann passport history" or "dcann org history". parentCommand is "passport" or "org".
func NewHistoryCommand(s *program.Session, parentCommand string) *cobra.Command {
	opts := &historyOptions{session: s}
	c := &cobra.Command{
		Use:   "history DID",
		Short: "list and verify all operations of a record",
		Long: `Lists all operations of a record, oldest first, including undone ones, and shows what each changed.
It verifies every signature locally, and the chain back to the first operation, whose hash is the
identifier. With --trust on the command line, the log must also prove that no operation is missing.`,
		Example:     fmt.Sprintf("  dcann %s history did:dcann:xz:b…\n  dcann %s history -o json did:dcann:xz:b…", parentCommand, parentCommand),
		Args:        cli.ExactArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, args []string) error {
			opts.args = args
			return runHistory(c.Context(), opts)
		},
	}
	if parentCommand == "passport" {
		c.Flags().StringVar(&opts.keyFile, "key", "", signing.ReadOnlyCommandKeyFlagHelp)
	}
	return c
}

func runHistory(ctx context.Context, opts *historyOptions) error {
	s := opts.session
	record, err := DIDFromArgsOrWallet(s, opts.args)
	if err != nil {
		return err
	}
	id, err := program.ParseID(record)
	if err != nil {
		return err
	}

	reg, err := s.Network().ClientWithConsistency(wire.Linearizable)
	if err != nil {
		return err
	}
	defer reg.Close()
	history, entries, err := reg.Replay(ctx, id)
	if err != nil {
		return err
	}
	if err := proving.VerifyHistoryHead(ctx, s, history); err != nil {
		return err
	}
	inv := signing.ListKnownStrands(ctx, s, reg, history)
	if err := signing.FetchPrivateStrands(ctx, s, reg, inv, opts.keyFile); err != nil {
		return err
	}

	lines := make([]historyLine, len(entries))
	for i, accepted := range history.Operations() {
		op := accepted.Operation
		lines[i] = historyLine{entries[i], op.Act, op.Signer, op.Undo, inv.EffectsOf(op.Seq).Descriptions()}
	}

	return s.Show(lines, func(w io.Writer) {
		for _, l := range lines {
			note := ""
			if l.Undone {
				note = "  (undone)"
			}
			_ = program.PrintLine(w, "%3d  %s  %-10s  %s  by %s%s", l.Seq, l.Time, l.Act, l.Op, l.Signer, note)
			for _, change := range l.Changes {
				_ = program.PrintLine(w, "       %s", change)
			}
		}
	})
}
