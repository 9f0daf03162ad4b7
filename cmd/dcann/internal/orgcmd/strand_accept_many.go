package orgcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/strands"
	"github.com/dcann/dcann/internal/plumbing/table"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

const acceptListHelp = `Name a public strand by --id, and any strand by --strand and --provider.

` + lists.Help + `

The strand of a row is that of --id, or else the digest or name in a column of the list; digests
need --provider. Each row is answered as by dcann resolve, also with -o csv and --out, and one
that is refused stops no other. For a list, nothing is kept beside the key: typing it again only
repeats its statements.`

const (
	acceptingAtOnce = 64                              // statements of a list that are under way
	historiesAtOnce = wire.MaxPagesPerAddress * 3 / 4 // a node refuses more than its limit
	longestQuota    = time.Minute                     // how long a statement waits for a node's limit on requests
)

// accepting signs and sends the statements for a list. It is safe for concurrent use.
type accepting struct {
	session   *cli.Session
	opts      *acceptOptions
	provider  registry.ID // empty: the one that each strand names
	column    int         // that names the strands; -1 if --id does
	key       jws.PrivateKey
	client    *client.Client
	sender    acceptanceSender
	histories chan struct{} // has a value for each history that is being fetched
	keyIDs    sync.Map      // by provider
}

func acceptMany(ctx context.Context, opts *acceptOptions) error {
	session := opts.session
	column := opts.strandColumn
	if opts.Digest != "" || opts.ID != "" && column != "" {
		return cli.Usagef("for a list of passports, name the strands either by --id or by --strand-column, not both; " +
			"--strand works only with a single passport")
	}

	key, err := session.Keyring().Key(opts.keyFile)
	if err != nil {
		return err
	}
	s := &accepting{session: session, opts: opts, column: -1, key: key.PrivateKey, histories: make(chan struct{}, historiesAtOnce)}
	l, err := lists.Open(session, opts.args, opts.list)
	if err != nil {
		return err
	}
	defer l.Close()
	if err := s.findColumn(l, column); err != nil {
		return err
	}

	if s.client, err = session.Network().ClientThatReads(wire.Linearizable); err != nil {
		return err
	}
	defer s.client.Close()
	if opts.provider != "" {
		if s.provider, err = cli.ParseID(opts.provider); err != nil {
			return err
		}
		if _, err := s.keyID(ctx, s.provider); err != nil { // a wrong key would fail in every row
			return err
		}
	}

	return lists.Run(ctx, session, l, opts.list.Out, lists.Job{
		Answer: func(ctx context.Context, items []lists.Item, report func(lists.Answer) error) error {
			return lists.InOrder(ctx, items, acceptingAtOnce, s.answer, report)
		},
		Task: fmt.Sprintf("%q %q %d", opts.ID, s.provider, s.column), Outcome: opts.word(),
		Columns: []string{"dcann_strand", "dcann_statement"},
		Cells: func(found lists.Answer) []string {
			return []string{opts.word(), string(found.Strand), string(found.Op), ""}
		},
		Lines: func(found lists.Answer) []string {
			return []string{fmt.Sprintf("%s  %s %s", found.ID, opts.word(), found.Strand)}
		},
	})
}

func (s *accepting) findColumn(l *lists.Reader, told string) (err error) {
	if s.opts.ID != "" {
		return nil
	}
	if l.Table == nil || len(l.Args) > 0 {
		return cli.Usagef("no strands are named: give --id, or give a single list file that has a column of strands")
	}
	if l.Table.Empty() {
		return nil
	}

	if s.column, err = l.Table.Find(table.Strands(told)); err != nil {
		return cli.Usagef("%s: %v", l.Name, err)
	}
	if s.column < 0 {
		return cli.Usagef("%s has no column with strands: name the column with --strand-column, "+
			"or use --id to name the same strand for all rows", l.Name)
	}
	s.session.Say("%s: the strands are in column %s", l.Name, table.Describe(l.Table.Header, s.column))
	return nil
}

var errNoProvider = cli.Usagef("the strand is given by its digest, which does not say who its provider is: add --provider")

// answer makes the statement for one item. Its error ends the list: a refusal is an answer.
func (s *accepting) answer(ctx context.Context, it lists.Item) (lists.Answer, error) {
	sent, err := s.sendWithRetry(ctx, it, true)
	if errors.Is(err, registry.NotFound) || errors.Is(err, registry.Conflict) {
		// The strand may have changed since the last seal, or a second row for it has overtaken this one.
		sent, err = s.sendWithRetry(ctx, it, false)
	}

	_, unknown := errors.AsType[wallet.Unanswered](err)
	switch {
	case err == nil:
		return lists.Answer{ID: it.Text, Status: http.StatusOK, Strand: sent.Strand, Op: sent.Op}, nil
	case errors.Is(err, registry.Quota):
		return lists.Answer{}, registry.Errorf(registry.Unavailable, "%v", err)
	case unknown, ctx.Err() != nil, errors.Is(err, errNoProvider), cli.ExitCode(err) == cli.ExitUnavailable:
		return lists.Answer{}, err
	case cli.ExitCode(err) == cli.ExitUsage: // the strand is with a provider that does not list the key
		err = registry.Errorf(registry.Forbidden, "%v", err)
	}
	return lists.RefusedLine(it.Text, err), nil
}

// sendWithRetry is send, but retries while a node limits the requests.
func (s *accepting) sendWithRetry(ctx context.Context, it lists.Item, published bool) (wallet.Letter, error) {
	for end := time.Now().Add(longestQuota); ; {
		sent, err := s.send(ctx, it, published)
		limited, _ := errors.AsType[*registry.Error](err)
		if limited == nil || limited.Kind != registry.Quota || time.Now().After(end) {
			return sent, err
		}
		select {
		case <-time.After(min(max(limited.RetryAfter, time.Second), longestQuota)):
		case <-ctx.Done():
			return sent, ctx.Err()
		}
	}
}

// send signs and sends the statement for an item. With published, its strand may be that of the last seal.
func (s *accepting) send(ctx context.Context, it lists.Item, published bool) (wallet.Letter, error) {
	content := registry.AcceptanceContent{Sub: it.ID, Accepted: &s.opts.accepted}
	var err error
	if content.Strand, content.Iss, err = s.strandOf(ctx, it, published); err != nil {
		return wallet.Letter{}, err
	}
	kid, err := s.keyID(ctx, content.Iss)
	if err != nil {
		return wallet.Letter{}, err
	}

	sign := func(_ context.Context, iat time.Time) (wallet.Letter, error) {
		content.Iat = iat.Unix()
		return signAcceptance(content, s.key, kid)
	}
	sent, _, err := (&wallet.Wallet{Now: s.session.Now}).Send(ctx, s.client, wallet.Submission{Sign: sign, Submit: s.sender.submit})
	return sent, err
}

// strandOf returns the digest and the provider of an item's strand.
func (s *accepting) strandOf(ctx context.Context, it lists.Item, published bool) (registry.Digest, registry.ID, error) {
	name := cmp.Or(s.opts.ID, table.Value(it.Cell(s.column)))
	digest, err := registry.ParseDigest(name)
	switch isDigest := err == nil && s.column >= 0; {
	case name == "":
		return "", "", registry.Errorf(registry.Invalid, "this row names no strand: the cell is empty")
	case isDigest && s.provider == "":
		return "", "", errNoProvider
	case isDigest:
		return digest, s.provider, nil
	}

	if published {
		found, err := publishedStrand(ctx, s.client, it.ID, name)
		if err == nil || errors.Is(err, registry.Quota) {
			return found.Digest, cmp.Or(s.provider, found.Strand.Provider), err
		}
	}

	s.histories <- struct{}{}
	history, err := replayAnywhere(ctx, s.client, it.ID)
	<-s.histories
	if err != nil {
		return "", "", err
	}
	if status := history.Lineage().Status; status != registry.Active {
		return "", "", registry.Errorf(registry.Gone, "%s is %s", it.ID, status)
	}
	found, err := findStrand(s.session, history, strands.Which{ID: name})
	return found.Digest, cmp.Or(s.provider, found.Strand.Provider), err
}

// publishedStrand finds a public strand in the bundle of a passport, which a busy node gives much faster than a history.
// The bundle need not be verified: the digest is that of a disclosure with this name, and an acceptance counts only if
// the holder has signed the digest.
func publishedStrand(ctx context.Context, c *client.Client, id registry.ID, name string) (registry.Disclosure, error) {
	b, _, err := c.Bundle(ctx, id, proof.Query{}, false)
	if next := c.Follow(err); next != nil {
		return publishedStrand(ctx, next, id, name)
	}
	if err != nil {
		return registry.Disclosure{}, err
	}
	for _, placed := range b.Strands {
		if d, err := registry.ParseDisclosure(placed.Disclosure); err == nil && d.Strand.ID == name {
			return d, nil
		}
	}
	return registry.Disclosure{}, registry.NotFound
}

// keyID returns the id under which a provider lists the key.
func (s *accepting) keyID(ctx context.Context, provider registry.ID) (string, error) {
	if s.opts.kid != "" {
		return s.opts.kid, nil
	}
	s.histories <- struct{}{}
	defer func() { <-s.histories }()
	if known, ok := s.keyIDs.Load(provider); ok {
		return known.(string), nil
	}
	kid, err := keyIDOf(ctx, s.client, provider, s.key.Public().Multikey())
	if err == nil {
		s.keyIDs.Store(provider, kid)
	}
	return kid, err
}
