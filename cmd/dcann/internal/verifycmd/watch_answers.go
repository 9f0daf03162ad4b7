package verifycmd

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/changes"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry"
)

const watchAnswersHelp = `With a list, or with --answers and identifiers, it reports whatever changes their verified answers:
a vault moves or withdraws, a provider is suspended, keys change, a passport moves or ends. It
resolves all of them in rounds, as dcann resolve does: with a trust file, or in all countries of
a root zone. With -o json, each line has the changes of one identifier and its new answer.

` + lists.Help + `

The last answers are kept in --state, so a later run reports what has changed meanwhile. The
first answer for an identifier is no change. Nor is an outage: standard error tells of it, and
with --until-now the exit code is 3, or 1 if an answer was wrong.`

// watchFlags are the flags of dcann watch for answers.
type watchFlags struct {
	resolveFlags
	answers bool
	state   string
	every   time.Duration
}

func (w *watchFlags) add(s *cli.Session, f *pflag.FlagSet) {
	f.BoolVar(&w.answers, "answers", false, "report what changes the answers for these identifiers, as for a list")
	f.StringVar(&w.state, "state", "",
		"`file` that keeps the last answers (default: one for this list, in watch/ in your wallet directory)")
	f.DurationVar(&w.every, "every", 0, "how often a round begins (default: a pause as long as the round took, and at least 5s)")
	w.AddColumn(f)
	w.addTrust(s, f)
}

// wanted reports whether the command line asks for answers, and not for the journal.
func (w *watchFlags) wanted(f *pflag.FlagSet, args []string) bool {
	return w.answers || slices.ContainsFunc(args, lists.IsList) ||
		slices.ContainsFunc([]string{"state", "every", "column", "unverified", "hint", "zone", "zone-root"}, f.Changed)
}

// shortestRest is the least pause between two rounds without --every.
const shortestRest = 5 * time.Second

// watching reports the changes of the answers for a list.
type watching struct {
	session *cli.Session
	items   []lists.Item // each identifier once
	resolve lists.Resolver
	store   *changes.Store
	missing map[string]int // how many had no answer in the last round, by kind
}

func watchAnswers(ctx context.Context, s *cli.Session, args []string, flags watchFlags, once bool) (err error) {
	if flags.every < 0 {
		return cli.Usagef("--every is %v: expected more than 0", flags.every)
	}
	w := &watching{session: s}
	if w.items, err = watched(s, args, flags.Flags); err != nil {
		return err
	}
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p, err := flags.proving(ctx, s, true)
	switch {
	case err == nil:
		defer p.Resolver.Close()
		if w.resolve = p.Each(true); p.Follower != nil && !once {
			// A zone that cannot be refreshed stays in use, and the answers say when it has expired.
			background.Go(func() { p.Follower.Run(ctx, federation.DefaultRefresh, func(error) {}) })
		}
	case !errors.Is(err, proving.ErrNoTrust):
		return err
	case !flags.unverified:
		return fmt.Errorf("%w, and so does --unverified", err)
	default:
		node, err := s.Network().Client()
		if err != nil {
			return err
		}
		defer node.Close()
		w.resolve = believing(node)
	}
	if err := w.openStore(args, flags); err != nil {
		return cli.Usagef("%w: name another file with --state", err)
	}
	defer func() { err = errors.Join(err, w.store.Close()) }()
	for {
		began := time.Now()
		err := w.round(ctx)
		switch {
		case ctx.Err() != nil && once:
			return registry.Errorf(registry.Unavailable, "interrupted")
		case ctx.Err() != nil:
			return nil // the usual end of dcann watch
		case err != nil:
			return err
		case once:
			return w.failure()
		}
		pause := max(time.Since(began), shortestRest)
		if flags.every > 0 {
			pause = flags.every - time.Since(began)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
		if p != nil {
			p.Waited.Clear()
		}
	}
}

// watched reads the identifiers of a list, and warns of the rows that have none.
func watched(s *cli.Session, args []string, flags lists.Flags) (items []lists.Item, err error) {
	l, err := lists.Open(s, args, flags)
	if err != nil {
		return nil, err
	}
	defer l.Close()
	const warnings = 10
	seen, wrong := map[registry.ID]bool{}, 0
	for {
		it, err := l.Next()
		switch {
		case err == io.EOF && len(items) == 0 && wrong == 0:
			return nil, cli.Usagef("%s is empty: there is nothing to watch", l.Name)
		case err == io.EOF && len(items) == 0:
			return nil, cli.Usagef("there is no identifier to watch")
		case err == io.EOF:
			if wrong > warnings {
				s.Say("WARNING: %d lines in all are not watched: dcann resolve says why", wrong)
			}
			return items, nil
		case err != nil:
			return nil, cli.Usage(err)
		case it.Err != nil:
			if wrong++; wrong <= warnings {
				s.Say("WARNING: line %d is not watched: %v", it.Line, it.Err)
			}
		case !seen[it.ID]:
			it.ID = registry.ID(strings.Clone(it.Text)) // or the whole row stays in memory
			it.Text, it.Cells = string(it.ID), nil
			seen[it.ID], items = true, append(items, it)
		}
	}
}

// openStore opens --state. The default is named after the files of the list, so that it stays the same as the list
// grows. For a list without a lasting name, it is named after the identifiers.
func (w *watching) openStore(args []string, flags watchFlags) (err error) {
	path := flags.state
	if path == "" && w.session.Wallet == "" {
		return errors.New("there is no wallet directory to keep the last answers in")
	}
	if path == "" {
		name := sha256.New()
		fmt.Fprintln(name, flags.unverified)
		if files := lastingFiles(args); files != nil {
			fmt.Fprintf(name, "%q", files)
		} else {
			for _, it := range w.items {
				fmt.Fprintln(name, it.ID)
			}
		}
		path = filepath.Join(string(w.session.Wallet), "watch", fmt.Sprintf("%.8x.db", name.Sum(nil)))
	}
	if w.store, err = changes.Open(path); err == nil {
		w.session.Say("watching %s; the last answers are in %s", render.Counted(len(w.items), "identifier", "identifiers"), path)
	}
	return err
}

// lastingFiles returns the absolute paths of args, if all are plain files.
func lastingFiles(args []string) (paths []string) {
	for _, arg := range args {
		info, unknown := os.Stat(arg)
		path, err := filepath.Abs(arg)
		if unknown != nil || err != nil || !info.Mode().IsRegular() {
			return nil
		}
		paths = append(paths, path)
	}
	return paths
}
