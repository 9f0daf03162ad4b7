package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/table"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// printsCSV is the annotation of a command that takes -o csv.
const printsCSV = "csv"

func (a *app) checkOutput(c *cobra.Command) error {
	csv, out := c.Annotations[printsCSV] != "", c.Flags().Lookup("out")
	if csv && out != nil && a.Output == "text" && !c.Flags().Changed("output") && strings.EqualFold(filepath.Ext(out.Value.String()), ".csv") {
		a.Output = "csv"
	}
	switch {
	case a.Output == "text", a.Output == "json", a.Output == "csv" && csv:
		return nil
	case csv:
		return cli.Usagef("--output %q: expected text, json or csv", a.Output)
	}
	return cli.Usagef("--output %q: expected text or json", a.Output)
}

// isOne reports whether a command is about one record, so that its result is no list.
func (a *app) isOne(args []string, flags listFlags) bool {
	return len(args) == 1 && !isList(args[0]) && a.Output != "csv" && flags.out == ""
}

// listJob is what a command does with a list.
type listJob struct {
	answer  listResolver
	task    string                // all that the answers depend on, apart from the list and the form of the output
	outcome string                // what has happened to an item that has a result, such as "resolved"
	columns []string              // that -o csv adds between the status and the detail
	cells   func(answer) []string // the status, the cells of columns, and the detail
	lines   func(answer) []string // for people
}

// listing answers a list of any length in batches, in the order of its lines.
type listing struct {
	*app
	listJob
	list     *itemList
	out      *bufio.Writer
	csv      *table.Writer // nil without -o csv
	file     *table.Output // nil without --out
	progress *cli.Progress
	answered int
	failed   map[string]int // by kind
}

// runList answers all items of l, to standard output or to the file out.
func (a *app) runList(ctx context.Context, l *itemList, out string, job listJob) error {
	r := &listing{app: a, listJob: job, list: l, out: bufio.NewWriter(a.Stdout), failed: map[string]int{},
		progress: a.Progress("answered")}
	if err := r.begin(out); err != nil {
		return cli.Usage(err)
	}
	err := r.answerAll(ctx)
	r.progress.End()
	if r.file != nil {
		if err != nil && r.file.Rows > 0 {
			err = fmt.Errorf("%w\nThe answers so far are kept in %s.partial: type the same command again to go on", err, out)
		}
		err = errors.Join(err, r.file.Close(err == nil))
	}
	if err != nil {
		return err
	}
	if r.csv != nil && l.table != nil && l.table.Guessed() > 0 {
		a.Say("%s is not UTF-8 (line %d), and was read as Windows-1252: if letters are wrong, save it as CSV UTF-8",
			l.name, l.table.Guessed())
	}
	if r.answered == 0 {
		a.Say("WARNING: %s is empty: it has no identifiers", l.name)
	} else if r.file != nil {
		a.Say("%s has %s", out, counted(r.answered, "answer", "answers"))
	}
	return r.failure()
}

// begin opens the output, and passes over the items that an earlier run has answered.
func (r *listing) begin(out string) (err error) {
	header, separator := []string{"passport"}, ""
	if t := r.list.table; r.Output == "csv" && (t != nil && len(r.list.args) > 0 || slices.ContainsFunc(r.list.args, isList)) {
		return errors.New("-o csv gives the rows of one list back: expected one file, or only identifiers")
	} else if t != nil {
		header, separator = t.Names("passport"), t.Separator()
	}
	if out != "" {
		task := fmt.Sprintf("%s %s %q %q %s", r.command.CommandPath(), r.Output, header, r.list.column, r.task)
		r.file, err = table.Create(out, task, r.Now(), func() (table.Row, error) {
			it, err := r.list.next()
			return it.Row, err
		})
		if err != nil {
			return fmt.Errorf("--out: %w", err)
		}
		r.out.Reset(r.file)
		maps.Copy(r.failed, r.file.Counts)
		if r.answered = r.file.Rows; r.answered > 0 {
			r.Say("going on after the %s of the run that began at %s", counted(r.answered, "answer", "answers"),
				wire.Time(registry.MillisOf(r.file.Began)))
		}
	}
	if r.Output != "csv" {
		return nil
	}
	r.csv = table.NewWriter(r.out, separator, header, slices.Concat([]string{"dcann_status"}, r.columns, []string{"dcann_detail"}))
	if r.answered > 0 {
		return nil
	}
	if r.onTerminal() {
		r.csv.Escape = cli.Visible
	} else {
		_, _ = r.out.WriteString(table.Mark) // Flush returns the error
	}
	return r.csv.WriteHeader()
}

func (r *listing) onTerminal() bool { return r.file == nil && r.PrintsToTerminal() }

func (r *listing) answerAll(ctx context.Context) error {
	for {
		items, unread := r.list.batch()
		var rows []table.Row
		var unwritten error
		err := r.answer.all(ctx, items, func(it item, found answer) error {
			if unwritten = r.print(it, found); unwritten == nil {
				rows = append(rows, it.Row)
			}
			return unwritten
		})
		if unwritten = cmp.Or(unwritten, r.flush()); unwritten == nil && r.file != nil {
			unwritten = r.file.Save(rows, r.failed)
		}
		if unwritten != nil {
			return cli.ConfigError(unwritten)
		}
		if ctx.Err() != nil && err != nil {
			err = registry.Errorf(registry.Unavailable, "interrupted")
		}
		switch {
		case err != nil && len(rows) < len(items):
			return fmt.Errorf("line %d and those after it have no answer: %w", items[len(rows)].Line, err)
		case err != nil || unread == io.EOF:
			return err
		case unread != nil:
			return unread
		}
	}
}

func (r *listing) flush() error {
	if r.csv != nil {
		if err := r.csv.Flush(); err != nil {
			return err
		}
	}
	return r.out.Flush()
}

// print prints the answer to an item, and counts it.
func (r *listing) print(it item, found answer) error {
	refusal := found.refusal()
	if refusal != nil {
		r.failed[string(refusal.Kind)]++
	}
	switch r.answered++; {
	case r.onTerminal(): // the answers show the progress
	case r.progress.Shown() && r.list.lines() > 0:
		r.progress.Count(r.answered, min(float64(it.Line)/float64(r.list.lines()), 1))
	case r.progress.Shown():
		r.progress.Count(r.answered, 0)
	case r.answered%10_000 == 0:
		r.Say("%d answered", r.answered)
	}
	switch {
	case r.Output == "json":
		return printJSONLine(r.out, found)
	case r.csv != nil && refusal != nil:
		return r.csv.Write(it.Cells, slices.Concat([]string{string(refusal.Kind)}, make([]string, len(r.columns)),
			[]string{cli.Visible(refusal.Detail)}))
	case r.csv != nil:
		cells := r.cells(found)
		for i := range cells {
			cells[i] = cli.Visible(cells[i])
		}
		return r.csv.Write(it.Cells, cells)
	case refusal != nil:
		return cli.PrintLine(r.out, "%s  %s: %s (line %d)", found.ID, refusal.Kind, refusal.Detail, found.Line)
	}
	for _, line := range r.lines(found) {
		if err := cli.PrintLine(r.out, "%s", line); err != nil {
			return err
		}
	}
	return nil
}

func printJSONLine(w io.Writer, v any) error {
	text, err := wire.Encode(v)
	if err == nil {
		_, err = w.Write(append(text, '\n'))
	}
	return err
}

// failure returns an error that says how many items have no result, and why. It is nil if all have one. Its
// kind is the most frequent reason, or one that says that another try may find some.
func (r *listing) failure() error {
	kind, total, why := tally(r.failed)
	if total == 0 {
		return nil
	}
	for _, passing := range []registry.Kind{registry.Stale, registry.Unavailable} {
		if r.failed[string(passing)] > 0 {
			kind = string(passing)
		}
	}
	return &registry.Error{Kind: registry.Kind(kind),
		Detail: fmt.Sprintf("%d of %d identifiers were not %s: %s", total, r.answered, r.outcome, why)}
}

// tally returns the most frequent name, the sum of the counts, and a text with all of them.
func tally(counts map[string]int) (most string, total int, text string) {
	var each []string
	for _, name := range slices.SortedFunc(maps.Keys(counts), func(x, y string) int {
		return cmp.Or(counts[y]-counts[x], strings.Compare(x, y))
	}) {
		most, total, each = cmp.Or(most, name), total+counts[name], append(each, fmt.Sprintf("%d %s", counts[name], name))
	}
	return most, total, strings.Join(each, ", ")
}
