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
	"github.com/dcann/dcann/resolver/watch"
	"github.com/dcann/dcann/resolver/watch/changes"
)

const watchAnswersHelp = `Watches passports or a whole registry for changes.

With a list, or with --answers and identifiers, it reports changes to their verified results: a
vault moves or withdraws, a provider is suspended, keys change, or a passport moves or ends. It
resolves them in rounds like dcann resolve, with a trust file or a root zone, and reloads either when
it changes. -o json prints one line per identifier, with its changes and its new result. The --retry
timer restarts for each batch or verified identifier.

` + lists.Help + `

The last results are saved in --state, so the next run reports what changed in between. An
identifier's first result is not reported. Outages are reported only on standard error; with
--until-now, the exit code is then 3, or 1 if a result failed verification, an identifier is malformed,
or a country is not trusted.

Without --state, a list is identified by its file name. A piped list that has changed continues from
the last results of any piped list, so give each job that pipes a list its own --state.`

// watchAnswers resolves a list in rounds, and prints how the answers change.
func watchAnswers(ctx context.Context, opts *watchOptions) (err error) {
	s := opts.session
	if opts.every < 0 {
		return errtag.Usagef("--every is %v: expected more than 0", opts.every)
	}
	items, malformed, err := watched(s, opts.args, opts.Flags)
	if err != nil {
		return err
	}

	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var resolve lists.Resolver
	rested := func() {}
	p, err := opts.prover(s, func() (*proving.Prover, error) { return proving.NewForWatch(ctx, s) })
	switch {
	case err == nil:
		defer p.Resolver.Close()
		resolve = p.Each(true)
		rested = p.NextRound
		if p.Follower != nil && !opts.untilNow {
			// A zone that cannot be refreshed stays in use, and the answers say when it has expired.
			background.Go(func() { p.Follower.Run(ctx, federation.DefaultRefresh, func(error) {}) })
		}
	case !errors.Is(err, cli.ErrNoTrust):
		return err
	case !opts.unverified:
		return fmt.Errorf("%w; or add --unverified to watch without verifying the answers", err)
	default:
		node, err := s.Network().Client()
		if err != nil {
			return err
		}
		defer node.Close()
		resolve = believing(node)
	}

	list := watch.List{Malformed: malformed}
	for some := range slices.Chunk(items, lists.BatchItems) {
		list.Batches = append(list.Batches, batchOf(s, some, resolve))
	}
	w, err := watch.Open(watch.Env{Now: s.Now, Say: s.Say}, list, opts.watchState())
	if err != nil {
		return errtag.Usagef("%w: name another file with --state", err)
	}
	defer func() { err = errors.Join(err, w.Close()) }()

	if !opts.untilNow {
		return program.ConfigError(w.Run(ctx, opts.every, rested))
	}
	if err := w.Once(ctx); err != nil {
		return program.ConfigError(err)
	}
	return w.Failure()
}

func (opts *watchOptions) watchState() watch.State {
	s := opts.session
	named := slices.DeleteFunc(slices.Clone(opts.args), func(arg string) bool { return !lists.IsList(arg) })
	return watch.State{File: opts.state, Wallet: string(s.Wallet), Args: opts.args, Lists: named,
		Unverified: opts.unverified, Registry: s.Registry}
}

// batchOf returns items as a batch whose changes are printed.
func batchOf(s *program.Session, items []lists.Item, resolve lists.Resolver) watch.Batch {
	resolveAll := func(ctx context.Context, note func(watch.Answer) error) error {
		return resolve.All(ctx, items, func(it lists.Item, found lists.Answer) error {
			answer := watch.Answer{ID: it.ID, Record: found.Shown, Refusal: found.Refusal(),
				Report: func(changed []changes.Change) error { return printChanges(s, found, changed) }}
			if found.Shown != nil {
				answer.Status = render.Status(*found.Shown)
			}
			return note(answer)
		})
	}
	return watch.Batch{IDs: idsOf(items), Resolve: resolveAll}
}

// printChanges prints the changes of one identifier.
func printChanges(s *program.Session, found lists.Answer, changed []changes.Change) error {
	now := wire.Time(registry.MillisOf(s.Now()))
	if s.Output == "json" {
		return lists.PrintJSONLine(s.Stdout, struct {
			Time    wire.Time        `json:"time"`
			Changes []changes.Change `json:"changes"`
			Answer  lists.Answer     `json:",embed"`
		}{now, changed, found})
	}

	out := bufio.NewWriter(s.Stdout)
	for _, c := range changed {
		_ = program.PrintLine(out, "%s  %s  %s", now, found.ID, c) // Flush returns the error
	}
	return out.Flush()
}

// watched reads the identifiers of a list, and warns of the rows that have none. An empty cell is not malformed: an export
// of customers has one for each who has no passport.
func watched(s *program.Session, args []string, flags lists.Flags) (items []lists.Item, malformed int, err error) {
	l, err := lists.Open(s, args, flags)
	if err != nil {
		return nil, 0, err
	}
	defer l.Close()

	const warnings = 10
	seen := map[registry.ID]bool{}
	wrong := 0
	for {
		it, err := l.Next()
		switch {
		case err == io.EOF && len(items) == 0 && wrong == 0:
			return nil, 0, errtag.Usagef("%s is empty: there is nothing to watch", l.Name)
		case err == io.EOF && len(items) == 0:
			return nil, 0, errtag.Usagef("there is no identifier to watch")
		case err == io.EOF:
			if wrong > warnings {
				s.Say("WARNING: a total of %d lines of the list are not watched: run dcann resolve on the list to see why", wrong)
			}
			return items, malformed, nil
		case err != nil:
			return nil, 0, errtag.Usage(err)
		case it.Err != nil:
			wrong++
			if it.Text != "" {
				malformed++
			}
			if wrong <= warnings {
				s.Say("WARNING: line %d is not watched: %v", it.Line, it.Err)
			}
		case !seen[it.ID]:
			it.ID = registry.ID(strings.Clone(it.Text)) // or the whole row stays in memory
			it.Text = string(it.ID)
			it.Cells = nil
			seen[it.ID] = true
			items = append(items, it)
		}
	}
}
