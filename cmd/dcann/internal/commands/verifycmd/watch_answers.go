package verifycmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/watch"
	"github.com/dcann/dcann/resolver/watch/recorddiff"
)

const watchAnswersHelp = `Watches passports or a whole registry for changes.

With a list, or with --answers and identifiers, it reports changes to their verified results: a
vault moves or withdraws, a provider is suspended, keys change, or a passport moves or ends. It
resolves them like dcann resolve, with a trust file or a root zone, and reloads those and the list's
file when they change. -o json prints one line per identifier, with its changes and its new result.

Where 100 identifiers depend on one country, the command follows that country's log, and looks up
only what has changed. It resolves all others in rounds, as with --unverified and --until-now. An
--every above 5s raises that number in proportion. The --retry timer restarts for each batch or
verified identifier.

With --table, each line is a JSON object whose "event" says what to do with your table:

  start      delete all rows; every run sends all results again
  result     insert or replace the row "id", with its "record" or "problem", and "fresh"
  freshness  set "fresh" of the row "id"
  removed    delete the row "id", which has left the list
  heartbeat  commit, and use the fresh rows until the time "until"

Such a row includes every change that was published more than 90 seconds ago.

` + lists.InputHelpText + `

The last results are saved in --state, so the next run reports what changed in between. An
identifier's first result is printed only with --table. Outages are reported on standard error; with
--until-now, the exit code is then 3, or 1 if a result failed verification, an identifier is malformed,
or a country is not trusted.

Without --state, a list is identified by its file name. A piped list that has changed continues from
the last results of any piped list, so give each job that pipes a list its own --state.`

// watchAnswers resolves a list of identifiers repeatedly, and prints the changes to the results.
func watchAnswers(ctx context.Context, opts *watchOptions) (err error) {
	s := opts.session
	if opts.every < 0 {
		return errtag.Usagef("--every is %v: expected more than 0", opts.every)
	}
	env := watch.Env{Now: s.Now, Logf: s.Say, RoundInterval: opts.every, TableMode: opts.table, Reread: opts.readList, NextRound: func() {},
		Report: func(e watch.Event) error { return printChanges(s, e) }}
	if opts.table {
		if s.IsFlagOnCommandLine("output") && s.Output != "json" {
			return errtag.Usagef("--table prints JSON lines: leave out -o %s", s.Output)
		}
		env.Report = func(e watch.Event) error { return printEvent(s, e) }
	}

	list, err := opts.readList()
	if err != nil {
		return err
	}

	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	p, err := opts.prover(s, func() (*proving.VerifyingResolver, error) { return proving.NewReloadingResolver(ctx, s) })
	switch {
	case err == nil:
		defer p.Resolver.Close()
		env.Feed = p.Resolver
		env.NextRound = p.ResetBeforeRereadingList
		env.Resolve = func(ctx context.Context, r watch.LookupBatch) ([]watch.LookupResult, error) {
			return answersOf(ctx, r.Items, p.NewListResolveFuncWithOptions(proving.ListOptions{KeepGoing: true, After: r.After, Published: r.Urgent}))
		}
		if p.Follower != nil && !opts.untilNow {
			// Ignore refresh errors: the old zone stays in use, and the results show when it has expired.
			background.Go(func() { p.Follower.Run(ctx, federation.DefaultRefresh, func(error) {}) })
		}
	case !errors.Is(err, cli.ErrNoTrustFile):
		return err
	case !opts.unverified:
		return fmt.Errorf("%w; or add --unverified to watch without verifying the answers", err)
	default:
		node, err := s.Network().RegistryClient()
		if err != nil {
			return err
		}
		defer node.Close()
		env.Resolve = func(ctx context.Context, r watch.LookupBatch) ([]watch.LookupResult, error) {
			return answersOf(ctx, r.Items, unverifiedResolver(node))
		}
	}

	w, err := watch.Open(env, list, opts.watchState())
	if err != nil {
		return errtag.Usagef("%w: name another file with --state", err)
	}
	defer func() { err = errors.Join(err, w.Close()) }()

	if !opts.untilNow {
		return program.ClassifyConfigError(w.Run(ctx))
	}
	if err := w.RunOnce(ctx); err != nil {
		return program.ClassifyConfigError(err)
	}
	return w.LastRoundError()
}

func (opts *watchOptions) watchState() watch.StateFileConfig {
	s := opts.session
	return watch.StateFileConfig{File: opts.state, Wallet: string(s.Wallet), Args: opts.args, Lists: opts.namedLists(),
		Unverified: opts.unverified, Registry: s.Registry}
}

// namedLists returns the arguments that are lists.
func (opts *watchOptions) namedLists() []string {
	return slices.DeleteFunc(slices.Clone(opts.args), func(arg string) bool { return !lists.IsListArg(arg) })
}

// answersOf implements watch.Env.Resolve. The Source of each answer is a lists.ItemResult.
func answersOf(ctx context.Context, watched []watch.Item, resolve lists.ResolveFunc) (answers []watch.LookupResult, _ error) {
	items := make([]lists.Item, len(watched))
	for i, it := range watched {
		items[i] = lists.Item{Text: string(it.ID), ID: it.ID}
		items[i].Line = it.Line
	}

	err := resolve.ResolveAll(ctx, items, func(_ lists.Item, found lists.ItemResult) error {
		answer := watch.LookupResult{Record: found.Shown, Refusal: found.Failure(), Source: found}
		if found.Shown != nil {
			answer.Status = render.FormatStatus(*found.Shown)
		}
		if verified, ok := found.Record.(*resolver.Result); ok {
			answer.Tokens = verified.Watch
		}
		answers = append(answers, answer)
		return nil
	})
	return answers, err
}

func printChanges(s *program.Session, e watch.Event) error {
	if s.Output == "json" {
		return lists.PrintJSONLine(s.Stdout, struct {
			Time    wire.Time           `json:"time"`
			Changes []recorddiff.Change `json:"changes"`
			Answer  lists.ItemResult    `json:",embed"`
		}{e.Time, e.Changes, e.Source.(lists.ItemResult)})
	}

	out := bufio.NewWriter(s.Stdout)
	for _, c := range e.Changes {
		_ = program.PrintLine(out, "%s  %s  %s", e.Time, e.ID, c) // Flush returns the error
	}
	return out.Flush()
}

// printEvent prints a line of --table.
func printEvent(s *program.Session, e watch.Event) error {
	if found, isResult := e.Source.(lists.ItemResult); isResult {
		return lists.PrintJSONLine(s.Stdout, struct {
			Event  watch.Event      `json:",embed"`
			Answer lists.ItemResult `json:",embed"`
		}{e, found})
	}

	return lists.PrintJSONLine(s.Stdout, struct {
		Event watch.Event `json:",embed"`
		ID    registry.ID `json:"id,omitzero"`
	}{e, e.ID})
}

// readList reads the identifiers to watch, and warns about rows without an identifier. An empty cell does not count as malformed,
// because a customer export leaves the cell empty for each customer without a passport.
func (opts *watchOptions) readList() (watch.IDList, error) {
	s := opts.session
	list := watch.IDList{Version: watch.FingerprintFiles(opts.namedLists())}
	l, err := lists.Open(s, opts.args, opts.Flags)
	if err != nil {
		return list, err
	}
	defer l.Close()

	const warnings = 10
	seen := map[registry.ID]bool{}
	wrong := 0
	for {
		it, err := l.Next()
		switch {
		case err == io.EOF && len(list.Items) == 0 && wrong == 0:
			return list, errtag.Usagef("%s is empty: there is nothing to watch", l.Name)
		case err == io.EOF && len(list.Items) == 0:
			return list, errtag.Usagef("there is no identifier to watch")
		case err == io.EOF:
			if wrong > warnings {
				s.Say("WARNING: a total of %d lines of the list are not watched: run dcann resolve on the list to see why", wrong)
			}
			return list, nil
		case err != nil:
			return list, errtag.Usage(err)
		case it.Err != nil:
			wrong++
			if it.Text != "" {
				list.Malformed++
			}
			if wrong <= warnings {
				s.Say("WARNING: line %d is not watched: %v", it.Line, it.Err)
			}
		case !seen[it.ID]:
			id := registry.ID(strings.Clone(it.Text)) // a substring would keep the whole row in memory
			seen[id] = true
			list.Items = append(list.Items, watch.Item{ID: id, Line: it.Line})
		}
	}
}
