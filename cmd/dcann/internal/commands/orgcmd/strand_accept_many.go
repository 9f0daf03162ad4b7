package orgcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

const acceptListHelp = `Select a public strand with --id. Select any strand with --strand, using the disclosure from
dcann strand add, or its digest together with --provider.

` + lists.InputHelpText + `

Each row's strand comes from --id, or from a column with disclosures, digests or names; digests need
--provider. Results are printed as by dcann resolve, including -o csv and --out. A rejected row does
not stop the others. For a list, nothing is saved next to the key, but rerunning is safe: a row is
skipped if this key's identical statement is already in force. That cannot be detected for a private
strand given by its digest.`

const (
	acceptingAtOnce  = 64                              // concurrent statements per list
	historiesAtOnce  = wire.MaxPagesPerAddress * 3 / 4 // stays below a node's per-address limit
	maxRateLimitWait = time.Minute                     // how long a rate-limited statement is retried
)

// The type accepting signs and sends the acceptances or withdrawals ("statements") for a list. It is safe for concurrent use.
type accepting struct {
	session   *program.Session
	opts      *acceptOptions
	provider  registry.ID // if empty, each strand's own provider is used
	key       jws.PrivateKey
	client    *client.Client
	sender    acceptanceSender
	published publishedStrands
	histories chan struct{} // semaphore that limits concurrent history fetches

	column     int // index of the strand column; -1 with --id
	pathColumn int // -1 without --path-column

	loadingProvider chan struct{} // a lock that guards the providers map; it is held during a fetch
	providers       map[registry.ID]*registry.Replay

	unchanged atomic.Int64 // rows that needed no new statement
}

// namesOne reports whether the arguments are a single passport.
func (o *acceptOptions) namesOne() bool { return len(o.args) == 1 && !lists.IsListArg(o.args[0]) }

// checkListFlags rejects flag combinations that cannot be used with a list.
func (o *acceptOptions) checkListFlags() error {
	switch {
	case o.Digest != "" || o.ID != "" && o.strandColumn != "":
		return errtag.Usagef("for a list of passports, name the strands either by --id or by --strand-column, not both; " +
			"--strand works only with a single passport")
	case o.hasPath && !o.namesOne():
		return errtag.Usagef("--path works only with a single passport: for a list, name the column of the paths with --path-column")
	case o.hasPathColumn && o.pathColumn == "":
		return errtag.Usagef("--path-column is empty: name the column with the paths that you gave out")
	}
	return nil
}

func acceptMany(ctx context.Context, opts *acceptOptions) error {
	session := opts.session
	if err := opts.checkListFlags(); err != nil {
		return err
	}
	key, err := session.Keyring().LoadSigner(opts.keyFile)
	if err != nil {
		return err
	}

	s := &accepting{session: session, opts: opts, column: -1, pathColumn: -1, key: key.PrivateKey,
		published: publishedStrands{session: session}, providers: map[registry.ID]*registry.Replay{},
		histories: make(chan struct{}, historiesAtOnce), loadingProvider: make(chan struct{}, 1)}
	l, err := lists.Open(session, opts.args, opts.list)
	if err != nil {
		return err
	}
	defer l.Close()
	if err := s.findStrandColumn(l); err != nil {
		return err
	}
	if err := s.findPathColumn(l); err != nil {
		return err
	}

	if s.client, err = session.Network().ClientWithConsistency(wire.Linearizable); err != nil {
		return err
	}
	defer s.client.Close()
	if err := proving.VerifyRegistryCheckpoint(ctx, session, s.client); err != nil {
		return err
	}
	if opts.provider != "" {
		if s.provider, err = program.ParseID(opts.provider); err != nil {
			return err
		}
		if _, err := s.keyID(ctx, s.provider); err != nil { // a wrong key would fail in every row
			return err
		}
	}

	if !opts.accepted && !opts.namesOne() {
		if err := cli.ConfirmDestructiveAction(ctx, session, "after this, the strands of all listed passports no longer lead to your vault"); err != nil {
			return err
		}
	}

	defer s.summarise()
	return lists.Run(ctx, session, l, opts.list.Out, s.job())
}

func (s *accepting) job() lists.Job {
	word := s.opts.word()
	return lists.Job{
		Answer: func(ctx context.Context, items []lists.Item, report func(lists.ItemResult) error) error {
			return lists.ProcessConcurrently(ctx, items, acceptingAtOnce, s.answer, report)
		},
		ResumeKey:   fmt.Sprintf("%q %q %d %q %d", s.opts.ID, s.provider, s.column, s.opts.path, s.pathColumn),
		SuccessVerb: word,
		Columns:     []string{"dcann_strand", "dcann_statement"},
		LastColumns: []string{"dcann_path"},
		Cells: func(found lists.ItemResult) []string {
			return []string{word, string(found.Strand), string(found.Op), "", found.Path}
		},
		Lines: func(found lists.ItemResult) []string {
			return []string{fmt.Sprintf("%s  %s %s  %s", found.ID, word, found.Strand, cmp.Or(found.Path, "(path unknown)"))}
		},
	}
}

func (s *accepting) summarise() {
	if n := s.unchanged.Load(); n > 0 {
		s.session.Say("rows that were %s already, and needed no new statement: %d", s.opts.word(), n)
	}
}

func (s *accepting) findStrandColumn(l *lists.Reader) (err error) {
	if s.opts.ID != "" {
		return nil
	}
	if l.Table == nil || len(l.Args) > 0 {
		return errtag.Usagef("no strands are named: give --id, or give a single list file that has a column of strands")
	}
	if l.Table.Empty() {
		return nil
	}

	digests := table.StrandColumn(s.opts.strandColumn)
	disclosures := digests
	disclosures.Names = []string{"disclosure"}
	disclosures.Matches = func(cell string) bool {
		ref, _ := parseStrandRef(cell)
		return ref.Text != ""
	}

	// A list may have both a digest column and a disclosure column. When paths are checked, prefer disclosures, because a digest
	// does not reveal a private strand's path.
	wanted := []table.ColumnSpec{digests, disclosures}
	if s.opts.hasPathColumn {
		slices.Reverse(wanted)
	}
	for _, column := range wanted {
		if s.column, err = l.Table.FindColumn(column); err != nil {
			return errtag.Usagef("%s: %v", l.Name, err)
		}
		if s.column >= 0 {
			break
		}
	}

	if s.column < 0 {
		return errtag.Usagef("%s has no column with strands: name the column with --strand-column, "+
			"or use --id to name the same strand for all rows", l.Name)
	}
	s.session.Say("%s: the strands are in column %s", l.Name, table.DescribeColumn(l.Table.Header, s.column))
	return nil
}

func (s *accepting) findPathColumn(l *lists.Reader) (err error) {
	if !s.opts.hasPathColumn {
		return nil
	}
	if l.Table == nil || len(l.Args) > 0 {
		return errtag.Usagef("--path-column needs a single list file")
	}
	if l.Table.Empty() {
		return nil
	}

	if s.pathColumn, err = l.Table.FindColumn(table.ColumnSpec{What: "paths", Flag: "--path-column", FlagValue: s.opts.pathColumn}); err != nil {
		return errtag.Usagef("%s: %v", l.Name, err)
	}
	return nil
}
