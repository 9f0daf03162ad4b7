package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// listing resolves a list of any length in batches. The answers come in the order of the lines. Lines that
// are not identifiers are answered here, all others by the registry.
type listing struct {
	app      *app
	resolve  listResolver
	out      *bufio.Writer
	asked    []asked       // lines without an answer so far
	ids      []registry.ID // the identifiers among them, which the registry is asked for
	answered int
	failed   map[registry.Kind]int
}

// asked is one line of a list.
type asked struct {
	number int // line number, from 1
	text   string
	err    error // why the text is not an identifier
}

// answer is the answer to one line. With -o json it is printed as a wire.ResolveLine with the line's number.
type answer struct {
	Line    int           `json:"line"`
	ID      string        `json:"id"`
	Status  int           `json:"status"`
	Record  any           `json:"record,omitempty"` // a *wire.Record or a *resolver.Result
	Problem *wire.Problem `json:"problem,omitzero"`

	shown *wire.Record    // nil if there is no record
	proof *resolver.Proof // nil if the node is believed
}

func refusedLine(text string, err error) answer {
	p := wire.ProblemOf(err)
	return answer{ID: text, Status: p.Status, Problem: &p}
}

// listResolver calls report with the answer to each identifier, in their order.
type listResolver func(ctx context.Context, ids []registry.ID, report func(answer) error) error

func (a *app) resolveMany(ctx context.Context, args []string, resolve listResolver) (err error) {
	l := listing{app: a, resolve: resolve, out: bufio.NewWriter(a.Stdout), failed: map[registry.Kind]int{}}
	err = a.identifiers(args, func(number int, text string) error {
		text = strings.ToValidUTF8(text, "\uFFFD") // answers quote the text, and JSON is UTF-8
		id, err := registry.ParseID(text)
		l.asked = append(l.asked, asked{number, text, err})
		if err == nil {
			l.ids = append(l.ids, id)
		}
		if len(l.asked) < wire.MaxResolve {
			return nil
		}
		if err := l.ask(ctx); err != nil {
			return err
		}
		a.Say("%d answered", l.answered)
		return nil
	})
	if err = errors.Join(err, l.ask(ctx)); err != nil {
		return err
	}
	return l.failure()
}

// ask resolves the lines that have no answer so far, and prints the answers.
func (l *listing) ask(ctx context.Context) error {
	err := l.resolve(ctx, l.ids, func(found answer) error {
		if err := l.refuse(); err != nil {
			return err
		}
		return l.next(found)
	})
	if err == nil {
		err = l.refuse()
	}
	if err != nil && len(l.asked) > 0 {
		err = fmt.Errorf("line %d and those after it have no answer: %w", l.asked[0].number, err)
	}
	l.asked, l.ids = l.asked[:0], l.ids[:0]
	return errors.Join(err, l.out.Flush())
}

// refuse answers the next lines as long as they are not identifiers.
func (l *listing) refuse() error {
	for len(l.asked) > 0 && l.asked[0].err != nil {
		if err := l.next(refusedLine(l.asked[0].text, l.asked[0].err)); err != nil {
			return err
		}
	}
	return nil
}

// next prints the answer to the next line.
func (l *listing) next(found answer) error {
	found.Line = l.asked[0].number
	l.asked = l.asked[1:]
	l.answered++
	if found.shown == nil {
		l.failed[refusalOf(found)]++
	}
	if l.app.Output == "json" {
		text, err := wire.Encode(found)
		if err != nil {
			return err
		}
		_, err = l.out.Write(append(text, '\n'))
		return err
	}
	if found.shown == nil {
		detail := "the registry gave no reason"
		if found.Problem != nil {
			detail = found.Problem.Err().Detail
		}
		return cli.PrintLine(l.out, "%s  %s: %s (line %d)", found.ID, refusalOf(found), detail, found.Line)
	}
	proved := ""
	if p := found.proof; p != nil {
		proved = fmt.Sprintf(", proved as of %s with quorum %s%s", p.AsOf, p.Quorum, after(", restarted after ", p.Restarted))
		if p.ZoneStale {
			proved += ", zoneStale"
		}
	}
	if err := cli.PrintLine(l.out, "%s  %s %s%s", found.ID, found.shown.Status, found.shown.Kind, proved); err != nil {
		return err
	}
	for _, s := range found.shown.Strands {
		if err := cli.PrintLine(l.out, "  %-12s %s", s.ID, leadsTo(s)); err != nil {
			return err
		}
	}
	return nil
}

func refusalOf(l answer) registry.Kind {
	if l.Problem == nil {
		return registry.Unverifiable
	}
	return l.Problem.Err().Kind
}

// failure returns an error that says how many lines have no record, and why. It is nil if all have one. Its
// kind is the most frequent reason, or Unavailable if another try may find some.
func (l *listing) failure() error {
	kinds := slices.SortedFunc(maps.Keys(l.failed), func(x, y registry.Kind) int {
		return cmp.Or(l.failed[y]-l.failed[x], strings.Compare(string(x), string(y)))
	})
	if len(kinds) == 0 {
		return nil
	}
	var why []string
	total := 0
	for _, kind := range kinds {
		total += l.failed[kind]
		why = append(why, fmt.Sprintf("%d %s", l.failed[kind], kind))
	}
	if l.failed[registry.Unavailable] > 0 {
		kinds[0] = registry.Unavailable
	}
	return &registry.Error{Kind: kinds[0],
		Detail: fmt.Sprintf("%d of %d identifiers were not resolved: %s", total, l.answered, strings.Join(why, ", "))}
}

// identifiers calls each for every argument, numbered from 1. In place of "-" it takes the lines of standard
// input. It skips empty lines, but counts them in the numbers.
func (a *app) identifiers(args []string, each func(number int, text string) error) error {
	number := 0
	for _, arg := range args {
		if arg != "-" {
			number++
			if err := each(number, arg); err != nil {
				return err
			}
			continue
		}
		in := bufio.NewReader(a.Stdin)
		for {
			line, more, err := in.ReadLine()
			if err == io.EOF {
				break
			}
			text := strings.TrimSpace(string(line))
			for more && err == nil { // longer than any identifier: drop the rest
				text = strings.TrimSuffix(text, "…") + "…"
				_, more, err = in.ReadLine()
			}
			if err != nil {
				return fmt.Errorf("standard input: %w", err)
			}
			number++
			if text == "" {
				continue
			}
			if err := each(number, text); err != nil {
				return err
			}
		}
	}
	return nil
}
