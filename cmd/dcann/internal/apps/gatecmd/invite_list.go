package gatecmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/internal/text"
)

// This file implements "dcann gate invite" for a list of accounts. The command holds one batch in memory, and the whole list on
// disk, in a listIndex. It leaves it to the gate to detect repeated accounts, and accounts that an earlier run has invited.

// An account is one of the provider's accounts to invite. It takes up one row of the list, or several consecutive rows.
type account struct {
	Cells   []string // the cells of the account's first row
	Request gate.InvitationRequest

	Line, LastLine int
	Problem        string // if set, explains why the account is not sent to the gate
}

func (a account) lines() string {
	if a.Line == a.LastLine {
		return fmt.Sprintf("line %d", a.Line)
	}
	return fmt.Sprintf("lines %d to %d", a.Line, a.LastLine)
}

// inviteCounts counts the accounts of a list by outcome.
type inviteCounts struct {
	Invited int `json:"invited"`
	Earlier int `json:"earlier"`
	Refused int `json:"refused"`
}

func inviteList(ctx context.Context, o *operator, opts *inviteOptions, path string) error {
	if opts.out == "" {
		return errtag.Usagef("a list needs --out FILE, which gets the only copy of its codes")
	}
	if err := o.RejectFlagsIfSet("with a list, which has a column for it", "label", "folder"); err != nil {
		return err
	}

	in := o.Stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return errtag.Usage(err)
		}
		defer file.Close()
		in = file
	}
	list, err := openAccounts(o, in, opts)
	if err != nil {
		return errtag.Usagef("%s: %v", path, err)
	}

	list.index, err = newListIndex(filepath.Dir(opts.out))
	if err != nil {
		return errtag.Usagef("--out %s: %w", opts.out, err)
	}
	defer list.index.close()
	batches, isUTF8, err := list.readAll()
	if err != nil {
		return errtag.Usagef("%s: %v", path, err)
	}

	out, err := openCodeFile(opts.out, list.table, isUTF8)
	if err != nil {
		return err
	}
	defer out.close()

	// The gate may have issued codes for the pending batch of an interrupted run. Recover those first.
	call := admin.Request{ValidSeconds: int64(opts.valid / time.Second), Recover: true}
	if out.pending.Accounts != nil {
		if _, err := sendPending(ctx, o, call, out); err != nil {
			return err
		}
	}
	call.Recover = false
	call.Run = rand.Text()

	var counts inviteCounts
	for n := range batches {
		batch, err := list.index.batch(n)
		if err != nil {
			return err
		}
		for i := range batch {
			batch[i].refuseSharedFolder(list.index)
		}

		valid := slices.DeleteFunc(slices.Clone(batch), func(a account) bool { return a.Problem != "" })
		if err := out.begin(valid); err != nil {
			return err
		}
		results, err := sendPending(ctx, o, call, out)
		if err != nil {
			return err
		}
		counts.add(o, batch, results)
	}

	if out.hadCodes && counts.Invited > 0 {
		o.Say("the new codes are the last %d rows of %s. If an account has several rows there, only its last code works. "+
			"For a mail merge, give each run a new --out", counts.Invited, opts.out)
	}
	return reportInvited(o, counts, opts.out)
}

// refuseSharedFolder sets a.Problem if one of a's folders overlaps a folder of another account. Both accounts are rejected,
// because either row may be the wrong one.
func (a *account) refuseSharedFolder(index *listIndex) {
	for _, folder := range a.Request.Folders {
		if line, found := index.conflictingLine(folder.Path, a.Request.Profile.Label); found && a.Problem == "" {
			a.Problem = fmt.Sprintf("the folder %.80q repeats or overlaps with another account's, on line %s: correct the wrong row",
				folder.Path, line)
		}
	}
}

// sendPending sends the pending accounts to the gate, and saves their codes.
func sendPending(ctx context.Context, o *operator, call admin.Request, out *codeFile) ([]admin.Invitation, error) {
	for _, a := range out.pending.Accounts {
		call.Invitations = append(call.Invitations, a.Request)
	}

	var results []admin.Invitation
	err := o.longCall(ctx, admin.PathInviteList, call, &results)
	if err == nil && len(results) != len(call.Invitations) {
		err = fmt.Errorf("the gate returned %d results for %d accounts", len(results), len(call.Invitations))
	}
	if err == nil {
		err = out.finish(results)
	}
	if err != nil {
		return nil, fmt.Errorf("%w. No code is lost: keep %s, and repeat the command with the same --out", err, out.pendingPath())
	}
	return results, nil
}

// The method add counts the accounts of a batch, and prints the rejected ones. The results slice has one entry for each account
// without a Problem, in order.
func (c *inviteCounts) add(o *operator, batch []account, results []admin.Invitation) {
	for _, a := range batch {
		var result admin.Invitation
		if a.Problem != "" {
			result.Refusal = a.Problem
		} else {
			result = results[0]
			results = results[1:]
		}

		switch {
		case result.Refusal != "":
			c.Refused++
			o.Say("%s: %s", a.lines(), text.EscapeControls(result.Refusal))
		case result.Code == "":
			c.Earlier++
		default:
			c.Invited++
		}
	}
}

func reportInvited(o *operator, c inviteCounts, out string) error {
	err := o.ReportSuccess(c, "accounts invited: %d; invited before: %d; refused: %d. Keep %s private: it has the only copy of the codes",
		c.Invited, c.Earlier, c.Refused, out)
	if err == nil && c.Refused > 0 {
		return errtag.Usagef("some accounts got no invitation: correct the lines above, and run the command again. " +
			`Codes of earlier runs stay valid: if one has the wrong folder, run "dcann gate invitation cancel"`)
	}
	return err
}

// accountList reads the accounts of a list.
type accountList struct {
	table   *table.Table
	columns map[string]int // keyed by column name; -1 if the list lacks the column
	opts    *inviteOptions
	index   *listIndex
	ahead   *account // the first account of the next batch, if it has been read ahead
}

// openAccounts reads the list's header. It matches columns only by name, because a wrong guess could give a folder to the wrong
// customer.
func openAccounts(o *operator, in io.Reader, opts *inviteOptions) (*accountList, error) {
	byNameOnly := func(string) bool { return false }
	t, err := table.Open(in, table.ColumnSpec{What: "accounts", Matches: byNameOnly, Flag: "--column", FlagValue: opts.column})
	if err != nil {
		return nil, err
	}
	if t.Header.Cells == nil || t.Empty() {
		return nil, fmt.Errorf("expected a header with the column %q, and a row for each account below it", opts.column)
	}

	l := &accountList{table: t, opts: opts, columns: map[string]int{}}
	for _, name := range []string{"folder", "class", "strand", "plan", "quota"} {
		isNamed := func(cell string) bool { return strings.EqualFold(input.TrimSpaceAndQuotes(cell), name) }
		at := slices.IndexFunc(t.Header.Cells, isNamed)
		if slices.ContainsFunc(t.Header.Cells[at+1:], isNamed) {
			return nil, fmt.Errorf("several columns are named %q: rename all but one", name)
		}
		l.columns[name] = at
	}

	hasClass := l.columns["class"] >= 0 || len(opts.class) > 0
	switch hasFolders := l.columns["folder"] >= 0; {
	case hasFolders && !hasClass:
		return nil, errors.New(`folders need a class that describes their data: add --class, or a column "class"`)
	case !hasFolders && (hasClass || opts.strand != ""):
		return nil, errors.New(`a class or a strand describes a folder, but no column is named "folder"`)
	case !hasFolders:
		o.Say(`no column is named "folder", so these invitations carry no existing folders`)
	}
	return l, nil
}

// readAll reads the whole list into l.index. isUTF8 reports whether the header and all cells that may be copied to the output are
// UTF-8.
func (l *accountList) readAll() (batches int, isUTF8 bool, _ error) {
	isUTF8 = allUTF8(l.table.Header.Cells...)
	for ; ; batches++ {
		batch, err := l.batch()
		if err != nil || len(batch) == 0 {
			return batches, isUTF8, err
		}
		if err := l.index.addBatch(batches, batch); err != nil {
			return 0, false, err
		}

		for _, a := range batch {
			if a.Problem == "" && !allUTF8(a.Cells...) {
				isUTF8 = false
			}
		}
	}
}

func allUTF8(cells ...string) bool { return utf8.ValidString(strings.Join(cells, " ")) }

// indexFolder adds a row's folder to the index, even if the row itself is invalid.
func (l *accountList) indexFolder(row table.Row) error {
	column := l.columns["folder"]
	if column < 0 {
		return nil
	}

	candidates := []string{row.Cell(column)}
	if len(row.Cells) != len(l.table.Header.Cells) { // the cells are shifted, so any of them may be the folder
		candidates = append(candidates, row.Cells...)
	}
	for _, cell := range candidates {
		if err := l.index.addFolder(strings.TrimSpace(cell), row.Cell(l.table.Key), row.Line); err != nil {
			return err
		}
	}
	return nil
}

// A batch ends as soon as it reaches one of these limits.
const (
	batchAccounts = 250
	batchBytes    = 256 << 10
)

// The method batch returns the next batch of accounts. At the end of the list, it returns an empty batch.
func (l *accountList) batch() (all []account, _ error) {
	if l.ahead != nil {
		all = append(all, *l.ahead)
		l.ahead = nil
	}

	for size := 0; ; {
		row, err := l.table.NextRow()
		if err == io.EOF {
			return all, nil
		}
		if err != nil {
			return nil, err
		}

		if err := l.indexFolder(row); err != nil {
			return nil, err
		}

		next := l.parse(row)
		switch label := next.Request.Profile.Label; {
		case len(all) > 0 && label != "" && label == all[len(all)-1].Request.Profile.Label:
			all[len(all)-1].merge(next)
		case len(all) == batchAccounts || size >= batchBytes:
			l.ahead = &next
			return all, nil
		default:
			all = append(all, next)
		}
		for _, cell := range row.Cells {
			size += len(cell)
		}
	}
}

func (l *accountList) parse(row table.Row) account {
	cell := func(name string) string { return row.Cell(l.columns[name]) }
	a := account{Cells: row.Cells, Line: row.Line, LastLine: row.Line}
	a.Request.Secret = strings.ToLower(rand.Text())

	profile := &a.Request.Profile
	l.opts.profile().ApplyTo(profile)
	profile.Label = row.Cell(l.table.Key)
	profile.Plan = cmp.Or(cell("plan"), profile.Plan)
	if quota := cell("quota"); quota != "" {
		size, err := input.ParseSize(quota)
		if err != nil {
			a.Problem = fmt.Sprintf("quota %.40q: %v", quota, err)
		}
		profile.QuotaBytes = int64(size)
	}

	if l.columns["folder"] >= 0 {
		folder := gate.InvitedFolder{Path: cell("folder"), Strand: cmp.Or(cell("strand"), l.opts.strand), Class: l.opts.class}
		if class := cell("class"); class != "" {
			folder.Class = strings.FieldsFunc(class, func(c rune) bool { return c == ',' || c == ';' || c == '+' })
		}
		a.Request.Folders = []gate.InvitedFolder{folder}
	}

	switch {
	case !allUTF8(profile.Label, cell("folder"), cell("class"), cell("strand"), cell("plan"), cell("quota")):
		a.Problem = "the account, folder, class, strand, plan or quota is not UTF-8: save the list as CSV UTF-8"
	case len(row.Cells) > len(l.table.Header.Cells) && strings.Join(row.Cells[len(l.table.Header.Cells):], "") != "":
		a.Problem = fmt.Sprintf("the row has more cells than the header: put quotes around a cell that contains %q",
			l.table.Separator())
	case profile.Label == "":
		a.Problem = fmt.Sprintf("the cell of the column %q is empty", l.opts.column)
	}
	return a
}

// merge adds the next row of the same account.
func (a *account) merge(next account) {
	a.LastLine = next.Line
	a.Problem = cmp.Or(a.Problem, next.Problem)

	switch {
	case a.Problem != "":
	case next.Request.Folders == nil:
		a.Problem = "the account is repeated: remove one row"
	case next.Request.Profile != a.Request.Profile:
		a.Problem = "the account's rows differ in plan or quota: give each the same"
	case len(a.Request.Folders) == gate.MaxFoldersPerInvitation:
		a.Problem = fmt.Sprintf("an account can have at most %d folders", gate.MaxFoldersPerInvitation)
	default:
		a.Request.Folders = append(a.Request.Folders, next.Request.Folders...)
	}
}
