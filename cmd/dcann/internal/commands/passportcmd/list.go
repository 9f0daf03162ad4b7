package passportcmd

import (
	"cmp"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/walletdir"
)

func newListCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "list the passports in your wallet directory",
		Long: `Lists the passports that this wallet directory has created, changed or checked, as last seen. It
works offline, so no registry learns that they belong together. KEYS shows the rotation keys in the
wallet directory. A star marks the passport from dcann wallet init.`,
		Example:     `  dcann passport list`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(*cobra.Command, []string) error { return runList(s) },
	}
}

func runList(s *program.Session) error {
	if s.Wallet == "" {
		return cli.ErrNoWallet
	}
	list, damage := walletdir.ListPassports(s.Wallet)
	for _, p := range list {
		p.Registry = outbound.RedactURLsInText(p.Registry)
	}
	if len(list) == 0 && damage == nil {
		s.Say("the wallet directory %s has no passport: see dcann wallet init, or dcann wallet recover", s.Wallet)
	}
	return cmp.Or(s.Show(list, func(w io.Writer) { writePassports(w, list) }), damage)
}

func writePassports(w io.Writer, list []*walletdir.PassportSummary) {
	rows := [][]string{{"PASSPORT", "STATUS", "CHANGED", "KEYS", "STRANDS", "REGISTRY"}}
	for _, p := range list {
		id := string(p.ID)
		changed := ""
		if p.Own {
			id += " *"
		}
		if p.Changed != 0 {
			changed = p.Changed.Millis().Time().UTC().Format(time.DateOnly)
		}

		row := []string{id, string(p.Status) + text.PrefixIfNotEmpty(", moving to ", string(p.To)), changed, strings.Join(p.Keys, ","),
			strings.Join(p.Strands, ","), outbound.RedactURLsInText(p.Registry)}
		for i := range row {
			row[i] = cmp.Or(row[i], "-")
		}
		rows = append(rows, row)
	}

	if len(list) > 0 {
		program.PrintTable(w, rows)
	}
}
