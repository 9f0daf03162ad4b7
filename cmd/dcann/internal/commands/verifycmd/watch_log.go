package verifycmd

import (
	"context"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/watch"
)

// watchLog streams one registry's log to standard output.
func watchLog(ctx context.Context, opts *watchOptions) error {
	s := opts.session
	var ids []registry.ID
	for _, arg := range opts.args {
		id, err := program.ParseID(arg)
		if err != nil {
			return err
		}
		ids = append(ids, id)
	}
	from, err := wire.ParseCursor(opts.after)
	if err != nil {
		return errtag.Usagef("--after %v", err)
	}

	reg, err := s.Network().RegistryClient()
	if err != nil {
		return err
	}
	defer reg.Close()
	if len(ids) > 0 && s.Output == "text" {
		s.Say("watching only the record's own entries in one registry: add --answers to also watch vaults, " +
			"providers and other countries")
	}

	out := logOutput{session: s, printed: from.Next}
	reader := watch.LogReader{
		Registry: reg, IDs: ids,
		Linearizable: func() (*client.Client, error) { return s.Network().ClientWithConsistency(wire.Linearizable) },
		Follow: client.Follow{
			After: from, Live: !opts.untilNow, Seals: opts.seals,
			Disconnected: func(err error) { s.Say("connection lost, trying again: %v", err) },
			Parted:       out.parted,
		},
	}
	err = reader.Read(ctx, out.event)
	if ctx.Err() != nil {
		return nil // an interrupt is the usual end of "dcann watch"
	}
	return err
}

// logOutput prints a registry's changes, and retracts any that a restore has lost.
type logOutput struct {
	session *program.Session
	// The field "printed" is the position after the last change that this run or an earlier run has printed.
	printed uint64
}

// The method parted tells the user to discard any changes printed after the given cursor, because the registry's log has lost
// them.
func (o *logOutput) parted(last wire.Cursor, why error) {
	if o.printed <= last.Next {
		return
	}
	o.printed = last.Next

	s := o.session
	s.Say("discard the changes printed after log position %s: the registry has lost them, "+
		"and the changes printed next replace them (%v)", last, why)
	if s.Output == "json" {
		_ = program.PrintLine(s.Stdout, `{"forgetAfter":"%s"}`, last) // a later write would fail too, and report the error
	}
}

// The method event prints one change as one line.
func (o *logOutput) event(e wire.Event) error {
	o.printed = e.Cursor.Next
	s := o.session
	if s.Output == "json" {
		line, err := wire.Encode(e)
		if err != nil {
			return err
		}
		_, err = s.Stdout.Write(append(line, '\n'))
		return err
	}
	return program.PrintLine(s.Stdout, "%s  %s  %-10s  %s", e.Cursor, e.Time, e.Type, program.FormatEventSubject(e))
}
