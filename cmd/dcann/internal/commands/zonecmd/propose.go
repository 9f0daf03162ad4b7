package zonecmd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// The type changes holds the flags that describe a proposal's changes.
type changes struct {
	*program.Session
	flags *pflag.FlagSet
	out   string

	members, removed []string
	threshold        int
	online           string
	test, renew      bool
	overwrite        bool
	dir              federation.Dir // empty for a new zone

	countries, statuses []string
	auditors, dropped   []string
	quorum              federation.Quorum
	why                 federation.Period
}

func (c *changes) add(f *pflag.FlagSet) {
	c.flags = f
	f.StringVar(&c.out, "out", "", "file for the proposal; it must not exist")
	program.NewFile.MarkFlagAsOutput(f, "out")
	f.StringArrayVar(&c.members, "member", nil, "add a board member, or replace a member's key: `NAME=KEY`")
	f.IntVar(&c.threshold, "threshold", 0, "number of members who must sign")
	f.StringVar(&c.online, "online-key", "", "the key that dcann zone keep signs with")
	f.StringArrayVar(&c.countries, "country", nil, "entry `file` of a country to admit or update")
	f.StringArrayVar(&c.auditors, "auditor", nil, "a recognised auditor: `KEY@URL`, with the key from dcann witness key")
	f.IntVar(&c.quorum.Witnesses, "need-witnesses", 0, "number of other countries that must cosign a log")
	f.IntVar(&c.quorum.Auditors, "need-auditors", 0, "number of auditors that must cosign a log")
	f.StringVar(&c.why.Decision, "decision", "",
		"reference to the board's decision, such as its minutes; for a status, a log or its new key")
	f.StringVar(&c.why.Reason, "reason", "", "reason for a country's status")
}

const countryHelp = `A country submits the output of dcann zone entry, or a file like the one below. The optional cosigner
is the country's own dcann witness. The optional "witnessedBy" lists the codes of the countries that
witness it, if not all others do.

An entry is merged into the published one. What it omits stays as it is. A key ends only if the
entry drops it, or a new log replaces it. A first admission and a takeover inherit nothing. The
command refuses an entry that would revive an ended log or key, or undo a later decision.

  {"code": "fr", "operator": "Registre national", "contact": "ops@registry.example",
   "endpoints": ["https://registry.example"],
   "logs": [{"key": "registry.example/fr+d76815bd+AXZz…"}],
   "accreditationKeys": ["z6Mk…"],
   "cosigner": {"key": "registry.example/witness+2763e6c7+BCGn…", "url": "https://w.registry.example"}}`

func newInitCommand(s *program.Session) *cobra.Command {
	change := changes{Session: s}
	c := &cobra.Command{
		Use:   "init --member NAME=KEY… --threshold N --online-key KEY --out PROPOSAL",
		Short: "create the first proposal of a zone",
		Long: `Writes the proposal that creates a zone. Each KEY is the output of dcann zone key. The members then
sign it, and dcann zone publish creates the zone's directory, whose 1.root.json all clients pin. The
proposal can already include countries: see dcann zone propose --help. With three or more auditors,
--need-auditors defaults to a majority.`,
		Example: `  dcann zone init --member anna=z6Mk… --member ben=z6Mk… --member cleo=z6Mk… --threshold 2 \
    --online-key z6Mk… --out first.json`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE:        func(*cobra.Command, []string) error { return change.propose(nil) },
	}
	change.add(c.Flags())
	c.Flags().BoolVar(&change.test, "test", false, "create a permanent test network, which allows countries such as xa, http and private addresses")
	cli.RequireFlags(c, "member", "threshold", "online-key", "out")
	return c
}

func newProposeCommand(s *program.Session) *cobra.Command {
	change := changes{Session: s}
	c := &cobra.Command{
		Use:   "propose --dir DIR --out PROPOSAL",
		Short: "create a proposal to change the zone, and show its changes",
		Long: `Writes a proposal for the board members to sign. Only one proposal can follow each zone version. The
board's signatures are valid for a year, so propose --renew after six months.

Changing the board requires enough signatures from both the current and the new board. The other
members can therefore replace a lost or stolen key, as long as they meet the threshold.

The quorum must be more than half of each country's witnesses, so the decision that admits the third
or the fifth country must also raise --need-witnesses. Start a new country's witness before you
publish. If the quorum needs it, uncached lookups in the other countries fail until it cosigns: for a
few seconds if it is running. Admit an auditor first, and raise --need-auditors once it cosigns.

` + countryHelp,
		Example: `  dcann zone propose --dir zone --out p.json --country fr.json --decision 2027/3 --reason admitted
  dcann zone propose --dir zone --out p.json --status fr=suspended --decision 2027/9 --reason "its log forked"
  dcann zone propose --dir zone --out p.json --member ben=z6Mk…      Ben has lost his key`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	f := c.Flags()
	change.add(f)
	f.StringVar((*string)(&change.dir), "dir", "", "the zone's directory")
	f.StringArrayVar(&change.statuses, "status", nil, "`CODE=STATUS`: active, suspended, leaving or left")
	f.StringArrayVar(&change.removed, "remove-member", nil, "remove the board member with this `name`")
	f.StringArrayVar(&change.dropped, "remove-auditor", nil, "remove the auditor with this key `name`")
	f.BoolVar(&change.overwrite, "overwrite", false,
		"replace a country's published entry with the file, without merging or checking its age; for repairs")
	f.BoolVar(&change.renew, "renew", false, "also re-sign the root for another year")

	c.RunE = func(*cobra.Command, []string) error {
		if change.overwrite && len(change.countries) == 0 {
			return errtag.Usagef("--overwrite needs --country, with the entry that replaces the published one")
		}
		base, err := board.OpenPublishedZone(change.dir, nil)
		if err != nil {
			return program.ClassifyConfigError(err)
		}
		return change.propose(base)
	}
	cli.RequireFlags(c, "dir", "out")
	return c
}

func (c *changes) propose(base *federation.Zone) error {
	p := board.NewProposal(base, c.Now())
	p.Countries.Test = p.Countries.Test || c.test
	if err := cmp.Or(c.changeBoard(p, base), c.changeAuditors(&p.Countries), c.changeCountries(p, base)); err != nil {
		return errtag.Usage(err)
	}

	if base == nil && !c.flags.Changed("need-auditors") {
		p.Countries.Quorum.Auditors = board.RecommendedAuditorQuorum(len(p.Countries.Auditors))
	}

	if err := p.Validate(base, c.Now()); err != nil {
		p.Countries.Test = true
		if base == nil && p.Validate(base, c.Now()) == nil {
			return errtag.Usagef("%w: to create a test network, add --test", err)
		}
		return errtag.Usagef("%w: see dcann zone propose --help", err)
	}

	text, err := p.JSON()
	if err == nil {
		err = c.Write(c.out, text, 0o644)
	}
	if err != nil {
		return errtag.Usagef("--out: %w", err)
	}
	return showProposal(c.Session, p, base, c.out)
}

func (c *changes) changeBoard(p *board.Proposal, base *federation.Zone) (err error) {
	if !c.renew && !slices.ContainsFunc([]string{"member", "remove-member", "threshold", "online-key"}, c.flags.Changed) {
		return nil
	}
	p.Board = &board.Board{Members: map[string]jws.Multikey{}}
	if base != nil {
		p.Board = board.FromZone(base)
	}

	for _, name := range c.removed {
		if p.Board.Members[name] == "" {
			return fmt.Errorf("--remove-member %q: expected one of %s", name, slices.Sorted(maps.Keys(p.Board.Members)))
		}
		delete(p.Board.Members, name)
	}
	for _, member := range c.members {
		name, key, _ := strings.Cut(member, "=")
		if p.Board.Members[name], _, err = c.Keyring().ResolvePublicKey(key); err != nil {
			return fmt.Errorf("--member %q: expected NAME=KEY: %w", member, err)
		}
	}

	if c.flags.Changed("threshold") {
		p.Board.Threshold = c.threshold
	}
	if c.online != "" {
		p.Board.Online, _, err = c.Keyring().ResolvePublicKey(c.online)
	}
	return err
}

func (c *changes) changeAuditors(cs *federation.Countries) error {
	drop := func(name string) (found bool) {
		before := len(cs.Auditors)
		cs.Auditors = slices.DeleteFunc(cs.Auditors, func(a federation.Cosigner) bool { return a.Name() == name })
		return len(cs.Auditors) < before
	}

	for _, name := range c.dropped {
		if !drop(name) {
			return fmt.Errorf("--remove-auditor %q: the zone has no auditor with this name", name)
		}
	}
	for _, text := range c.auditors {
		var a federation.Cosigner
		a.Key, a.URL, _ = strings.Cut(text, "@")
		drop(a.Name())
		cs.Auditors = append(cs.Auditors, a)
	}

	if c.flags.Changed("need-witnesses") {
		cs.Quorum.Witnesses = c.quorum.Witnesses
	}
	if c.flags.Changed("need-auditors") {
		cs.Quorum.Auditors = c.quorum.Auditors
	}
	return nil
}

// readEntry reads a --country file.
func (c *changes) readEntry(path string) (entry board.CountryChangeRequest, _ error) {
	if err := c.DecodeJSONFile(path, federation.MaxRole, &entry); err != nil {
		return entry, fmt.Errorf("--country (see dcann zone propose --help): %w", err)
	}
	if code, err := input.ParseCountry(string(entry.Code)); err == nil {
		entry.Code = code
		if input.SuspiciousCountryWarning(code) != "" {
			c.Say("WARNING: %s: %s", path, input.SuspiciousCountryWarning(code))
		}
	}
	return entry, nil
}

// The method merge applies a requested entry to the country's published entry in the base zone, and returns the result. The
// "path" argument names the file that the request came from.
func (c *changes) merge(path string, entry board.CountryChangeRequest, base *federation.Zone) (federation.Country, error) {
	if base == nil {
		return entry.Country, nil
	}
	if c.overwrite {
		return entry.ReplacePublishedEntry(base.Find(entry.Code)), nil
	}

	versions, err := board.ReadPublishedVersions(c.dir, base)
	if err != nil {
		return federation.Country{}, err
	}
	merged, notes, err := entry.MergeIntoPublished(versions)
	if err != nil {
		return merged, fmt.Errorf("the entry %s is refused, because %w. To repair a wrong decision, --overwrite replaces "+
			"the published entry with this one", path, err)
	}
	for _, note := range notes {
		c.Say("%s", note)
	}
	return merged, nil
}

func (c *changes) changeCountries(p *board.Proposal, base *federation.Zone) error {
	c.why.Since = c.Now().UTC().Truncate(time.Second)
	seen := map[registry.Country]string{}
	for _, path := range c.countries {
		entry, err := c.readEntry(path)
		if err != nil {
			return err
		}
		if other, twice := seen[entry.Code]; twice {
			return fmt.Errorf("%s and %s are both entries of %s: propose one after the other", other, path, entry.Code)
		}
		seen[entry.Code] = path

		country, err := c.merge(path, entry, base)
		if err != nil {
			return err
		}
		p.SetCountry(country, c.why)
		if slices.ContainsFunc(p.Countries.Find(country.Code).Logs, func(l federation.Log) bool { return l.Decision == "" }) {
			return fmt.Errorf("%s adds a log or a checkpoint key, so give the board's reference for it with --decision", path)
		}
	}

	for _, text := range c.statuses {
		code, status, _ := strings.Cut(strings.ToLower(input.CleanToken(text)), "=")
		c.why.Status = federation.Status(status)
		if err := p.SetCountryStatus(registry.Country(code), c.why); err != nil {
			return fmt.Errorf("--status: %w", err)
		}
	}
	return nil
}
