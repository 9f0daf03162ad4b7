package passportcmd

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/wire"
)

func newPassportListCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "list the passports that your wallet directory knows",
		Long: `Lists the passports that this wallet directory has made, changed or checked, as it last saw
them. It asks no registry, which would learn that they belong together. KEYS names the rotation
keys that are in the wallet directory. A star marks the passport of dcann wallet init.`,
		Example: `  dcann passport list`,
		Args:    cli.Exactly(),
		RunE: func(*cobra.Command, []string) error {
			if s.Wallet == "" {
				return cli.ErrNoWallet
			}
			list, damage := holder.Passports(s.Wallet)
			for _, p := range list {
				p.Registry = outbound.Redact(p.Registry)
			}
			if len(list) == 0 && damage == nil {
				s.Say("the wallet directory %s knows no passport: see dcann wallet init, or dcann wallet recover", s.Wallet)
			}
			return cmp.Or(s.Show(list, func(w io.Writer) { writePassports(w, list) }), damage)
		},
	}
}

func writePassports(w io.Writer, list []*holder.Passport) {
	rows := [][]string{{"PASSPORT", "STATUS", "CHANGED", "KEYS", "STRANDS", "REGISTRY"}}
	for _, p := range list {
		id, changed := string(p.ID), ""
		if p.Own {
			id += " *"
		}
		if p.Changed != 0 {
			changed = p.Changed.Millis().Time().UTC().Format(time.DateOnly)
		}
		row := []string{id, string(p.Status) + render.After(", moving to ", string(p.To)), changed, strings.Join(p.Keys, ","),
			strings.Join(p.Strands, ","), outbound.Redact(p.Registry)}
		for i := range row {
			row[i] = cmp.Or(row[i], "-")
		}
		rows = append(rows, row)
	}
	if len(list) > 0 {
		cli.PrintTable(w, rows)
	}
}

// listedStrand is a strand as its holder is shown it.
type listedStrand struct {
	holder.Strand
	Accepted *bool             `json:"accepted,omitzero"` // nil if the registry was not asked about it
	Endpoint []string          `json:"endpoints,omitempty"`
	Withheld registry.Withheld `json:"withheld,omitzero"`
}

// state says where a strand leads.
func (s listedStrand) state() string {
	switch {
	case s.Accepted == nil:
		return "not known without a key"
	case s.Withheld == registry.NotAccepted && s.Visibility == registry.Granted:
		return "no acceptance in the log" // a gate logs none, and needs none
	case s.Withheld != "":
		return "withheld: " + string(s.Withheld)
	}
	return strings.Join(s.Endpoint, " ")
}

// strandsOf returns the strands in force of a passport, of which r is the public answer.
func strandsOf(ctx context.Context, session *cli.Session, c *client.Client, r wire.Record, keyFile string) ([]listedStrand,
	*holder.Inventory, error) {
	history, err := signing.Wallet(session).History(ctx, c, r.ID)
	if err == nil {
		err = signing.Expect(history, registry.Passport)
	}
	if err != nil {
		return nil, nil, err
	}
	inv := signing.Inventory(ctx, session, c, history)
	if err := signing.FetchGranted(ctx, session, c, inv, keyFile); err != nil {
		return nil, nil, err
	}
	var list []listedStrand
	for _, d := range inv.InForce() {
		s := listedStrand{Strand: holder.Strand{Strand: d.Strand, Digest: d.Digest, Vault: inv.Vault(d.Strand)}}
		stated, ok := inv.Stated(d.Digest)
		if at := slices.IndexFunc(r.Strands, func(s wire.Strand) bool { return s.Digest == d.Digest }); at >= 0 {
			stated, ok = r.Strands[at], true
		}
		if ok {
			s.Accepted, s.Endpoint, s.Withheld = &stated.Accepted, stated.Endpoint, stated.Withheld
		} else if inv.Fetched() {
			s.Accepted, s.Withheld = new(bool), "unknown-to-the-registry"
		}
		list = append(list, s)
	}
	return list, inv, nil
}

func newStrandListCommand(s *cli.Session) *cobra.Command {
	var keyFile string
	c := &cobra.Command{
		Use:   "list [--key FILE] DID",
		Short: "list the strands of your passport, granted ones too",
		Long: `Lists the strands of a passport with their vaults. The registry shows the granted ones to a
rotation key, so this works on a new device too. Each is compared with what you have signed.
Nothing proves that the registry leaves none out.`,
		Example: `  dcann strand list
  dcann strand list --key alice.pem did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
	}
	c.Flags().StringVar(&keyFile, "key", "", signing.SeeingKeyHelp)
	c.RunE = func(c *cobra.Command, args []string) error {
		return withRecord(c.Context(), s, args[0], wire.Linearizable, func(reg *client.Client, r wire.Record) error {
			list, inv, err := strandsOf(c.Context(), s, reg, r, keyFile)
			switch {
			case err != nil:
				return err
			case r.Status != registry.Active:
				s.Say("the passport is %s, so no strand leads anywhere", r.Status)
			case !inv.Fetched():
				s.Say("granted strands that this device has not seen are missing: name a rotation key with --key")
			case len(list) == 0:
				s.Say("the passport has no strand")
			}
			return s.Show(list, func(w io.Writer) { writeStrands(w, list) })
		})
	}
	return c
}

func writeStrands(w io.Writer, list []listedStrand) {
	rows := [][]string{{"STRAND", "VAULT", "VISIBILITY", "CLASS", "TAGS", "LEADS TO"}}
	for _, s := range list {
		class := strings.ReplaceAll(strings.Join(s.Class, ","), dpv.PersonalDataPrefix, "")
		rows = append(rows, []string{s.ID, s.Vault, string(s.Visibility), cmp.Or(class, "-"),
			cmp.Or(strings.Join(s.Tags, ","), "-"), s.state()})
	}
	if len(list) > 0 {
		cli.PrintTable(w, rows)
	}
}

// withRecord fetches the record that arg names.
func withRecord(ctx context.Context, s *cli.Session, arg string, how wire.Consistency,
	use func(*client.Client, wire.Record) error) error {
	id, err := cli.ParseID(arg)
	if err != nil {
		return err
	}
	c, err := s.Network().ClientThatReads(how)
	if err != nil {
		return err
	}
	defer c.Close()
	r, err := c.Record(ctx, id)
	if err != nil {
		return err
	}
	r.ID = id // names files in the wallet directory
	return use(c, r)
}

// showPassport shows a record and, to its holder, the granted strands.
func showPassport(ctx context.Context, session *cli.Session, c *client.Client, r wire.Record, keyFile string) error {
	v := struct {
		wire.Record
		Granted []listedStrand `json:"granted,omitempty"`
	}{Record: r}
	kept, _ := session.Wallet.Strands(r.ID) // strandsOf reports that
	_, hasKey := signing.KeyAmong(session, render.Shown(r).Rotation)
	if r.Kind == registry.Passport && r.Status == registry.Active && (keyFile != "" || hasKey || kept != nil) {
		list, _, err := strandsOf(ctx, session, c, r, keyFile)
		if err != nil && keyFile != "" {
			return err
		} else if err != nil {
			session.Say("WARNING: your granted strands are not shown: %v", err)
		}
		v.Granted = slices.DeleteFunc(list, func(s listedStrand) bool { return s.Visibility != registry.Granted })
	}
	return session.Show(v, func(w io.Writer) {
		render.WriteRecord(w, r)
		if len(v.Granted) > 0 {
			_ = cli.PrintLine(w, "  %-10s %s that no look-up shows", "granted", render.Counted(len(v.Granted), "strand", "strands"))
		}
		var rows [][]string
		for _, s := range v.Granted {
			rows = append(rows, []string{"    " + s.ID, "at " + s.Vault + ", " + s.state()},
				[]string{"", strings.Join(slices.Concat(s.Class, s.Tags), " ")})
		}
		cli.PrintNamed(w, 16, rows)
	})
}
