package passportcmd

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry/wire"
)

// signDecisions implements "dcann sign" for a file of accreditation decisions.
func signDecisions(ctx context.Context, opts *signOptions, text []byte) error {
	s := opts.prompt.Session
	f, err := accreditation.ParseDecisionFile(opts.file, text)
	if err != nil {
		return err
	}
	key, err := s.Keyring().LoadSigner(opts.keyFile)
	if err != nil {
		return err
	}
	// Sign once before the prompt, to detect a wrong key early.
	if err := f.Sign(key.PrivateKey, s.Now()); err != nil {
		return err
	}

	for _, line := range f.Describe() {
		s.Say("%s", line)
	}
	if !slices.ContainsFunc(f.Decisions, accreditation.Decision.NeedsSignature) {
		return errtag.Usagef("the decisions file %s approves no organisation, so there is nothing to sign", opts.file)
	}
	if slices.ContainsFunc(f.Decisions, accreditation.Decision.EndsGrants) {
		err = opts.prompt.ConfirmDestructiveChange(ctx)
	} else {
		err = opts.prompt.ConfirmIfInteractive(ctx)
	}
	if err != nil {
		return err
	}

	at := s.Now()
	agreed, lastChance, handedIn := f.SubmissionWindow()
	if !handedIn {
		at = opts.sendingAt(at)
	} else if opts.sendIn > 0 {
		s.Say("--send-in is ignored: the approval of a handed-in update gets the time of that update")
	} else if opts.sendAt != "" && !opts.agreed.Equal(agreed) {
		s.Say("--send-at is ignored: the approval of a handed-in update gets the time of that update")
	}
	if err := f.Sign(key.PrivateKey, at); err != nil { // sign again, with a timestamp from after the prompt
		return err
	}
	if opts.out != "" {
		if err := s.Write(opts.out, f.Bytes(), 0o600); err != nil {
			return err
		}
	}

	if handedIn {
		s.Say("signed. Start dcann submit %s: it waits until %s, and sends the update and the approval together. "+
			"After %s it is too late", cmp.Or(opts.out, "FILE"), agreed.Format(time.RFC3339), lastChance.Format(time.RFC3339))
	} else {
		from, until := sendingTime(at.Unix(), f.Policy)
		saySigned(s, from, until, opts.out)
	}
	if opts.out != "" && s.Output != "json" {
		return nil
	}
	return program.WriteJSON(s.Stdout, f)
}

// submitDecisions implements "dcann submit" for a file that signDecisions wrote.
func submitDecisions(ctx context.Context, s *program.Session, file string, text []byte) error {
	f, err := accreditation.ParseDecisionFile(file, text)
	if err != nil {
		return err
	}
	c, err := s.Network().ClientWithConsistency(wire.Linearizable)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := proving.VerifyRegistryCheckpoint(ctx, s, c); err != nil {
		return err
	}

	outcomes, err := f.Send(ctx, c, s.Say, func(iat int64, refusal error) error {
		from, until := sendingTime(iat, f.Policy)
		return explainTime(s, c, from, until, refusal)
	})
	if err != nil {
		return err
	}
	return signing.PrintAccreditationOutcomes(s, outcomes)
}
