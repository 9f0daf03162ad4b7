package orgcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
)

type queueOptions struct {
	examiner
	wait time.Duration
}

func newQueueCommand(s *program.Session) *cobra.Command {
	opts := new(queueOptions)
	c := &cobra.Command{
		Use:   "queue",
		Short: "list pending accreditation applications, oldest first",
		Long: `Lists organisations that are new, have changed their name, LEI, jurisdiction, roles or domain, or
have added or changed a use. Each row shows the domain check's result, the contact published on the
domain, look-alike names, and special categories of data.

A domain that does not respond within --wait is listed as unchecked.`,
		Example: `  dcann org queue
  dcann org queue --wait 5m -o csv > queue.csv`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.CSVOutputAnnotation: "yes", cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(c *cobra.Command, _ []string) error { return runQueue(c.Context(), s, opts) },
	}
	opts.add(c.Flags())
	c.Flags().DurationVar(&opts.wait, "wait", time.Second, "total time to wait for domain checks; 0 skips them")
	return c
}

func runQueue(ctx context.Context, s *program.Session, o *queueOptions) error {
	if err := o.open(s); err != nil {
		return err
	}
	defer o.client.Close()

	all, err := o.list(ctx)
	if err != nil {
		return err
	}
	queue := accreditation.NewLookAlikeIndex(all).PendingEntriesWithLookAlikes(all)

	checking, cancel := context.WithTimeout(ctx, o.wait)
	defer cancel()
	o.domains.CheckAndStoreResults(checking, queue...)

	err = showEntries(s, queue, "SINCE\tTYPE\tNAME\tDOMAIN\tCHECK\tCONTACT\tLOOKS LIKE\tSPECIAL\tIDENTIFIER",
		func(e *accreditation.Entry) []string {
			var alike []string
			for _, other := range e.Alike {
				alike = append(alike, strconv.Quote(other.Name))
			}
			return []string{render.FormatTime(e.Since.Millis().Time()), e.Waits, e.Name, cmp.Or(e.Domain, "-"), e.Check.Result,
				cmp.Or(e.Check.Contact, "-"), cmp.Or(strings.Join(alike, ", "), "-"), cmp.Or(strings.Join(e.Special, ","), "-"),
				string(e.ID)}
		})

	for _, e := range queue {
		if e.Check.ContactDetail != "" {
			s.Say("%q has no contact, and %s", e.Name, e.Check.ContactDetail)
		}
	}
	if n := count(queue, accreditation.DomainUnchecked); n > 0 {
		s.Say("the domains of %d of %d organisations are still unchecked: to wait longer for the checks, add --wait 5m", n, len(queue))
	} else if len(queue) == 0 {
		s.Say("no pending applications")
	}
	return err
}

func newRecheckCommand(s *program.Session) *cobra.Command {
	x := new(examiner)
	c := &cobra.Command{
		Use:   "recheck",
		Short: "recheck the domains of all active organisations",
		Long: `Lists the active organisations whose domain no longer confirms them. It needs no key and changes
nothing, so you can run it from a timer. The exit code is 1 if a domain responds without the
identifier, or else 3 if one is unreachable. To suspend an organisation, use dcann org status.`,
		Example:     `  dcann org recheck -o csv > unconfirmed.csv`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.CSVOutputAnnotation: "yes", cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(c *cobra.Command, _ []string) error { return runRecheck(c.Context(), s, x) },
	}
	x.add(c.Flags())
	return c
}

func runRecheck(ctx context.Context, s *program.Session, x *examiner) error {
	if err := x.open(s); err != nil {
		return err
	}
	defer x.client.Close()

	active, err := x.list(ctx)
	if err != nil {
		return err
	}
	active = slices.DeleteFunc(active, func(e *accreditation.Entry) bool { return e.Accreditation.Status != registry.OrgActive })
	x.domains.CheckAndStoreResults(ctx, active...)
	if err := ctx.Err(); err != nil {
		return err
	}

	wrong := count(active, accreditation.DomainNotConfirmed)
	silent := count(active, accreditation.DomainUnreachable)
	summary := fmt.Sprintf("%s: %d confirmed, %d not confirmed, %d unreachable, %d without a domain",
		text.CountWithNoun(len(active), "active organisation", "active organisations"), count(active, accreditation.DomainConfirmed),
		wrong, silent, count(active, accreditation.NoDomain))
	failed := slices.DeleteFunc(active, func(e *accreditation.Entry) bool { return e.Check.Err() == nil })
	err = showEntries(s, failed, "CHECK\tNAME\tIDENTIFIER\tDETAIL", func(e *accreditation.Entry) []string {
		return []string{e.Check.Result, e.Name, string(e.ID), e.Check.Detail}
	})

	switch {
	case err != nil:
		return err
	case wrong > 0:
		return errors.New(summary)
	case silent > 0:
		return registry.Errorf(registry.Unavailable, "%s", summary)
	}
	s.Say("%s", summary)
	return nil
}

func showEntries(s *program.Session, entries []*accreditation.Entry, head string, row func(*accreditation.Entry) []string) error {
	if s.Output == "csv" {
		return accreditation.WriteCSV(s.Stdout, entries, nil, nil)
	}
	return render.PrintTableOrJSON(s, entries, head, row)
}

// The function count returns the number of entries whose domain check has the given result.
func count(entries []*accreditation.Entry, result string) (n int) {
	for _, e := range entries {
		if e.Check.Result == result {
			n++
		}
	}
	return n
}
