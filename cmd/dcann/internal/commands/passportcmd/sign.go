package passportcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/walletdir"
)

type signOptions struct {
	prompt             signing.Prompt
	file, keyFile, out string
	sendIn             time.Duration
	sendAt             string
	agreed             time.Time // sendAt, parsed
}

// parseTime checks --send-in and --send-at.
func (o *signOptions) parseTime(now time.Time) (err error) {
	switch {
	case o.sendIn < 0:
		return errtag.Usagef("--send-in is %v: expected 0 or more", o.sendIn)
	case o.sendAt == "":
		return nil
	case o.sendIn != 0:
		return errtag.Usagef("give --send-in or --send-at, but not both")
	}

	o.agreed, err = time.Parse(time.RFC3339, strings.Replace(input.TrimSpaceAndQuotes(o.sendAt), " ", "T", 1))
	if err != nil {
		return errtag.Usagef("--send-at %q: expected a time with seconds and a time zone, such as 2030-01-31T12:00:00Z", o.sendAt)
	}
	if now.Sub(o.agreed) > 10*time.Minute { // a registry's default limit on a signature's age
		return errtag.Usagef("--send-at %s is in the past: this machine's clock says %s", o.sendAt, now.UTC().Format(time.RFC3339))
	}
	return nil
}

// sendingAt returns when the signed file will be sent.
func (o *signOptions) sendingAt(now time.Time) time.Time {
	if o.sendAt != "" {
		return o.agreed
	}
	return now.Add(o.sendIn)
}

func NewSignCommand(s *program.Session) *cobra.Command {
	opts := &signOptions{prompt: signing.NewPrompt(s)}
	c := &cobra.Command{
		Use:   "sign --key FILE [--out FILE] UNSIGNED",
		Short: "sign a prepared change or decisions offline",
		Long: `Signs a change that another command wrote with --unsigned. It works offline. It verifies the history
in the file, describes the change, and prompts in a terminal. Without a terminal, a change that
removes something needs --yes. Copy the result to an online machine, and send it with dcann submit.

It also signs all decisions in a file from dcann org desk or dcann org accredit --unsigned. --key is
then an accreditation key.

A registry accepts a signature only close to its timestamp, by default within 10 minutes, so this
machine's clock must be correct. If you will submit the file later, pass --send-in. For an
organisation's update that the registry operator will submit, set the agreed time with --send-at.
The operator's approval then gets the same time.`,
		Example: `  dcann passport rotate --unsigned change.json --rotation z6Mk…,new.pem did:dcann:xz:b…
  dcann sign --key safe.pem --send-in 30m --out signed.txt change.json
  dcann submit signed.txt`,
		Args:        cli.ExactArgs("UNSIGNED"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
		RunE: func(c *cobra.Command, args []string) error {
			opts.file = args[0]
			return runSign(c.Context(), opts)
		},
	}
	f := c.Flags()
	f.StringVar(&opts.keyFile, "key", "", signing.KeyFlagHelp+"; for decisions, an accreditation key")
	f.StringVar(&opts.out, "out", "", "new `file` for the signed output (default: standard output)")
	program.NewOrStdout.MarkFlagAsOutput(f, "out")
	f.DurationVar(&opts.sendIn, "send-in", 0, "delay until the file will be submitted")
	f.StringVar(&opts.sendAt, "send-at", "", "`time` at which the file will be submitted, such as 2030-01-31T12:00:00Z")
	cli.RequireFlags(c, "key")
	return c
}

func runSign(ctx context.Context, opts *signOptions) error {
	s := opts.prompt.Session
	if err := opts.parseTime(s.Now()); err != nil {
		return err
	}
	if opts.out == program.StdoutPath {
		opts.out = ""
	}

	text, err := program.ReadTextFile(opts.file, walletdir.MaxUnsignedChangeBytes)
	if err != nil {
		return err
	}
	if accreditation.IsDecisionFile(text) {
		return signDecisions(ctx, opts, text)
	}
	u, err := walletdir.ParseUnsignedChange(opts.file, text)
	if err != nil {
		return program.ClassifyConfigError(err)
	}

	key, err := s.Keyring().LoadSigner(opts.keyFile)
	if err != nil {
		return err
	}

	// An operation that retires a key cannot be submitted before its timestamp, so date it a little earlier than --send-in says.
	if walletdir.RetiresKeyAtIssueTime(u.Draft.Content) {
		opts.sendIn = max(0, opts.sendIn-time.Duration(u.Policy.MaxClockSkew)*time.Second/2)
	}
	// Sign once before the prompt, to detect a wrong key early.
	op, err := u.Sign(key.PrivateKey, opts.sendingAt(s.Now()))
	if err != nil {
		return err
	}

	s.Say("%s, operation %d (%s)", u.Draft.ID, u.Draft.Seq, u.Draft.Act)
	effects := u.Inventory.PreviewEffects(op.Content)
	if err := opts.prompt.ConfirmEffects(ctx, effects); err != nil {
		return err
	}
	if !effects.HasRemoval() { // the file comes from a less trusted machine, so confirm additions too
		if err := opts.prompt.ConfirmIfInteractive(ctx); err != nil {
			return err
		}
	}

	op, err = u.Sign(key.PrivateKey, opts.sendingAt(s.Now())) // sign again, with a timestamp from after the prompt
	if err != nil {
		return err
	}
	return writeSigned(s, op, u, opts.out)
}

// writeSigned writes an operation to the --out file or to standard output, and says when to send it.
func writeSigned(s *program.Session, op *registry.Operation, u walletdir.UnsignedChange, out string) error {
	from, until := operationSendingTime(op, u.Policy)
	v := struct {
		ID        registry.ID   `json:"id"`
		Op        registry.OpID `json:"op"`
		Operation string        `json:"operation"`
		From      time.Time     `json:"from"`
		Until     time.Time     `json:"until"`
	}{op.ID, op.Name, string(op.Bytes()), from, until}

	if out != "" {
		if err := s.Write(out, append(op.Bytes(), '\n'), 0o600); err != nil {
			return err
		}
	}

	if err := s.Wallet.NoteSigned(op); err != nil {
		s.Say("WARNING: this wallet will report the change as somebody else's, because it cannot note it: %v", err)
	}

	if signing.ChangesOrgIdentity(u.Inventory.History, op.Content) {
		sayHandIn(s, op, from, until, out)
	} else {
		saySigned(s, from, until, out)
	}
	return s.Show(v, func(w io.Writer) {
		if out == "" {
			fmt.Fprintln(w, v.Operation)
		}
	})
}

func saySigned(s *program.Session, from, until time.Time, out string) {
	s.Say("signed. Send it between %s and %s: dcann submit %s", from.Format(time.RFC3339), until.Format(time.RFC3339),
		cmp.Or(out, "FILE"))
}

// sayHandIn prints how to submit an update that changes an organisation's identity. The command is offline and cannot tell
// whether the organisation is accredited, so it prints advice for both cases.
func sayHandIn(s *program.Session, op *registry.Operation, from, until time.Time, out string) {
	file := cmp.Or(out, "FILE")
	s.Say("signed for %s. If the organisation is active now, this update alone makes it pending. To avoid that, hand %s "+
		"to the registry's operator, who sends it at that time together with the approval. Make no other update until then",
		time.Unix(op.Iat, 0).UTC().Format(time.RFC3339), file)
	s.Say("if the organisation is not active now, send it yourself between %s and %s: dcann submit %s",
		from.Format(time.RFC3339), until.Format(time.RFC3339), file)
}

// sendingTime returns the period in which a registry with policy p accepts an object whose timestamp is iat.
func sendingTime(iat int64, p registry.Policy) (from, until time.Time) {
	return time.Unix(iat-p.MaxClockSkew, 0).UTC(), time.Unix(iat+p.MaxClockSkew, 0).UTC()
}

// operationSendingTime returns the period in which op can be submitted. An operation that retires an organisation's key cannot be
// sent before its timestamp.
func operationSendingTime(op *registry.Operation, p registry.Policy) (from, until time.Time) {
	from, until = sendingTime(op.Iat, p)
	if walletdir.RetiresKeyAtIssueTime(op.Content) {
		from = time.Unix(op.Iat, 0).UTC()
	}
	return from, until
}
