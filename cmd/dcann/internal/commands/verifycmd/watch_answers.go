package verifycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/changes"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

const watchAnswersHelp = `Watches passports or a whole registry for changes.

With a list, or with --answers and identifiers, it reports changes to their verified results: a
vault moves or withdraws, a provider is suspended, keys change, or a passport moves or ends. It
resolves them in rounds like dcann resolve, with a trust file or a root zone. -o json prints one
line per identifier, with its changes and its new result. The --retry timer restarts for each batch
or verified identifier.

` + lists.Help + `

The last results are saved in --state, so the next run reports what changed in between. An
identifier's first result is not reported. Outages are reported only on standard error; with
--until-now, the exit code is then 3, or 1 if a result failed verification, an identifier is malformed,
or a country is not trusted.

Without --state, a list is identified by its file name. A piped list that has changed continues from
the last results of any piped list, so give each job that pipes a list its own --state.`

// shortestRest is the least pause between two rounds without --every.
const shortestRest = 5 * time.Second

// watching reports the changes of the answers for a list.
type watching struct {
	session *program.Session
	items   []lists.Item // each identifier once
	resolve lists.Resolver
	store   *changes.Store
	shared  changes.Shared // only for a list without a name
	missing map[string]int // how many had no answer in the last round, by kind

	malformed int // rows with other text in place of an identifier
	untrusted int // identifiers of the last round whose country the trust file or the zone lacks
}

// watchAnswers resolves a list in rounds, and prints how the answers change.
func watchAnswers(ctx context.Context, opts *watchOptions) (err error) {
	s := opts.session
	if opts.every < 0 {
		return errtag.Usagef("--every is %v: expected more than 0", opts.every)
	}
	w := &watching{session: s}
	if w.items, w.malformed, err = watched(s, opts.args, opts.Flags); err != nil {
		return err
	}

	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	p, err := opts.prover(s, func() (*proving.Prover, error) { return proving.NewForList(ctx, s, true) })
	switch {
	case err == nil:
		defer p.Resolver.Close()
		w.resolve = p.Each(true)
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
		w.resolve = believing(node)
	}

	if err := w.openStore(opts); err != nil {
		return errtag.Usagef("%w: name another file with --state", err)
	}
	defer func() { err = errors.Join(err, w.store.Close()) }()
	return w.rounds(ctx, opts, p)
}

// rounds runs one round with --until-now, and otherwise until ctx ends. p is nil with --unverified.
func (w *watching) rounds(ctx context.Context, opts *watchOptions, p *proving.Prover) error {
	for {
		began := time.Now()
		err := w.round(ctx)
		switch {
		case ctx.Err() != nil && opts.untilNow:
			return registry.Errorf(registry.Unavailable, "interrupted")
		case ctx.Err() != nil:
			return nil // the usual end of dcann watch
		case err != nil:
			return err
		case opts.untilNow:
			return w.failure()
		}

		pause := max(time.Since(began), shortestRest)
		if opts.every > 0 {
			pause = opts.every - time.Since(began)
		}
		timeutil.Sleep(ctx, pause)
		if p != nil {
			p.Waited.Clear()
		}
	}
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
