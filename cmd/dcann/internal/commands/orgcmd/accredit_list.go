package orgcmd

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
)

// An applicant is one row of the list that "dcann org accredit" reads.
type applicant struct {
	accreditation.Outcome          // Outcome.Result is set once the row is finished
	heads                 []string // see reviewedHeads
	lostHead              bool
	asked                 *accreditation.Application
	entry                 *accreditation.Entry
}

// readApplicants reads the list, skipping duplicate identifiers. A row without an identifier fails the whole list, before
// anything is signed.
func readApplicants(s *program.Session, args []string, flags lists.Flags) (all []*applicant, _ error) {
	l, err := lists.Open(s, args, flags)
	if err != nil {
		return nil, err
	}
	defer l.Close()

	seen := map[registry.ID]bool{}
	for {
		item, err := l.Next()
		switch {
		case err == io.EOF:
			return all, nil
		case err != nil:
			return nil, errtag.Usage(err)
		case item.Err != nil:
			return nil, errtag.Usagef("line %d: %w", item.Line, item.Err)
		case slices.Contains(item.Header, accreditation.DecisionColumn): // such a sheet has undecided rows and omits ownership changes
			return nil, errtag.Usagef("the list has the column %q, so it looks like a spreadsheet from dcann org desk: "+
				"save the decisions on that page instead, and sign them with dcann sign", accreditation.DecisionColumn)
		case seen[item.ID]:
			continue
		}

		a := &applicant{Outcome: accreditation.Outcome{ID: item.ID}}
		a.heads, a.lostHead = reviewedHeads(item.Header, item.Row)
		all = append(all, a)
		seen[item.ID] = true
	}
}

// fetch loads the application, and stores any rejection in the applicant. It returns an error only if the registry does not
// respond.
func (a *applicant) fetch(ctx context.Context, x *examiner) (err error) {
	if a.asked, err = accreditation.FetchApplication(ctx, x.client, a.ID); err != nil {
		a.RecordFailure(err)
		if a.Result == accreditation.NoResponse {
			return err
		}
		return nil
	}

	a.entry = a.asked.AsQueueEntry()
	a.Name = a.entry.Name
	switch {
	case accreditation.IsApplicant(a.entry.Accreditation) && a.entry.Waits == "":
		a.RecordFailure(errors.New("the application was declined: to reverse that, accredit it individually"))
	case a.entry.Accreditation.Status == registry.OrgSuspended && a.entry.Waits == "":
		a.RecordFailure(errors.New("the organisation is suspended: to lift the suspension, accredit it individually"))
	case a.entry.Waits == "":
		a.Result = accreditation.AlreadyAccredited
	case a.lostHead:
		a.RecordFailure(errors.New("the row has lost its head cell, so the record may have changed since the list was made: " +
			"export the queue again, and keep that column"))
	case slices.ContainsFunc(a.heads, func(head string) bool { return head != string(a.entry.Head) }):
		a.RecordFailure(errors.New("the organisation's record has changed since the list was made: " +
			"review the current record before you accredit it"))
	}
	return nil
}

func accreditList(ctx context.Context, o *accreditOptions, key keyring.Signer, args []string) error {
	all, err := readApplicants(o.session, args, o.list)
	if err != nil {
		return err
	}

	work, fetching := errgroup.WithContext(ctx)
	work.SetLimit(8)
	for _, a := range all {
		work.Go(func() error { return a.fetch(fetching, &o.examiner) })
	}
	if err := work.Wait(); err != nil {
		return err
	}

	var entries []*accreditation.Entry
	for _, a := range all {
		if a.Result == "" {
			entries = append(entries, a.entry)
		}
	}
	if err := o.examiner.check(ctx, entries...); err != nil {
		return err
	}

	var decisions []accreditation.Decision
	for _, a := range all {
		if a.Result != "" {
			continue
		}
		if d, err := o.approve(a.asked, a.entry); err != nil {
			a.Result = accreditation.Refused
			a.Detail = cmp.Or(a.entry.Check.Detail, err.Error())
			o.session.Say("left out: %s", a.Detail)
		} else {
			a.Result = accreditation.AwaitingSignature
			decisions = append(decisions, d)
		}
	}

	sent, err := o.finish(ctx, key, decisions)
	if err != nil {
		return err
	}
	outcomes := make([]accreditation.Outcome, len(all))
	for i, a := range all {
		outcomes[i] = a.Outcome
		if len(sent) > 0 && sent[0].ID == a.ID {
			outcomes[i] = sent[0]
			sent = sent[1:]
		}
	}
	return signing.PrintAccreditationOutcomes(o.session, outcomes)
}

// The method finish writes the approvals to the --unsigned file. Without that flag, it prompts for confirmation, and then signs
// and sends the approvals.
func (o *accreditOptions) finish(ctx context.Context, key keyring.Signer,
	approvals []accreditation.Decision) ([]accreditation.Outcome, error) {
	s := o.session
	c := o.examiner.client
	if len(approvals) == 0 {
		s.Say("there is nothing to sign")
		return nil, nil
	}

	about, err := c.Registry(ctx)
	if err != nil {
		return nil, err
	}
	f, err := accreditation.NewDecisionFile(about.Policy, approvals)
	if err != nil {
		return nil, err
	}

	if o.unsigned != "" {
		if err := s.Write(o.unsigned, f.Bytes(), 0o600); err != nil {
			return nil, err
		}
		s.Say("nothing is changed yet. On the machine with the key: dcann sign --key FILE --out signed.json %s", o.unsigned)
		return nil, nil
	}

	if err := o.confirm(ctx, "Accredit "+text.CountWithNoun(len(approvals), "organisation", "organisations")+"?"); err != nil {
		return nil, err
	}
	if err := f.Sign(key.PrivateKey, s.Now()); err != nil {
		return nil, err
	}
	if err := proving.VerifyRegistryCheckpoint(ctx, s, c); err != nil {
		return nil, err
	}
	return f.Send(ctx, c, s.Say, func(_ int64, refusal error) error { return refusal })
}
